package records

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/text"
	"barnabas/net/registry/serde"
)

// recordEncoder converts the keys and values of records from JSON to a registry's wire format.
type recordEncoder struct {
	url, logicalTypes string
	key, value        fieldEncoder
}

// fieldEncoder encodes either keys or values.
type fieldEncoder struct {
	name, header    string
	schema, message string          // the flags
	topicSubject    string          // the subject that consumers send with the id
	selector        *serde.Selector // nil if the field is not encoded
	encoder         *serde.Encoder
	warnOnce        func() // prints the encoder's warning
}

func (e *recordEncoder) register(flags *pflag.FlagSet) {
	e.key = fieldEncoder{name: "key", header: serde.KeyHeader}
	e.value = fieldEncoder{name: "value", header: serde.ValueHeader}
	registerSchemaRegistry(flags, &e.url, "encode JSON")
	flags.StringVar(&e.key.schema, "key-schema", "none", "`SCHEMA` of the keys: none, topic, an id or SUBJECT[:VERSION]")
	flags.StringVar(&e.value.schema, "value-schema", "topic", "`SCHEMA` of the values, as for --key-schema")
	flags.StringVar(&e.key.message, "key-message", "", "Protobuf message `TYPE` of the keys (default: the first)")
	flags.StringVar(&e.value.message, "value-message", "", "Protobuf message `TYPE` of the values (default: the first)")
	flags.StringVar(&e.logicalTypes, "logical-types", "auto", "`form` of decimals, dates, times and UUIDs: auto, text or raw")
}

// parseFlags validates the flags, and sets the selectors.
func (e *recordEncoder) parseFlags(flags *pflag.FlagSet, topic string) error {
	err := checkSchemaRegistry(flags, e.url, "key-schema", "value-schema", "key-message", "value-message", "logical-types")
	if err != nil || e.url == "" {
		return err
	}
	errLogical := cli.OneOf("logical-types", e.logicalTypes, "auto", "text", "raw")
	if err := errors.Join(errLogical, e.key.parseFlags(topic), e.value.parseFlags(topic)); err != nil {
		return err
	}
	if e.key.selector == nil && e.value.selector == nil {
		return cli.Usagef("--schema-registry has no effect when --key-schema and --value-schema are both none")
	}
	return nil
}

func (f *fieldEncoder) parseFlags(topic string) (err error) {
	f.topicSubject = topic + "-" + f.name
	f.selector, err = text.ParseSchema(f.schema, f.topicSubject)
	switch {
	case err != nil:
		return cli.Usagef("--%s-schema %q: %v", f.name, f.schema, err)
	case f.selector != nil:
		f.selector.Message = f.message
	case f.message != "":
		return cli.Usagef("--%s-message needs a --%[1]s-schema", f.name)
	}
	return nil
}

// fetchSchemas prepares the encoders. All records of a run get the same version.
func (e *recordEncoder) fetchSchemas(ctx context.Context, p *cli.Program, registry *serde.Client) (err error) {
	for _, f := range []*fieldEncoder{&e.key, &e.value} {
		if f.selector == nil {
			continue
		}
		f.selector.LogicalTypes = e.logicalTypes
		if f.encoder, err = registry.Encoder(ctx, *f.selector); err != nil {
			return fmt.Errorf("%s schema: %w", f.name, err)
		}
		f.warnOnce = sync.OnceFunc(func() { p.Logf("%s: warning: in a %s, %s", producePath, f.name, f.encoder.Warning()) })
		if warning := registry.ContextWarning(ctx, f.encoder, f.topicSubject); warning != "" {
			p.Logf("%s: warning: %s", producePath, warning)
		}
	}
	return nil
}

// encode changes r in place. Without --schema-registry it does nothing.
func (e *recordEncoder) encode(r *kgo.Record) error {
	if err := e.key.encode(r, &r.Key); err != nil {
		return err
	}
	return e.value.encode(r, &r.Value)
}

func (f *fieldEncoder) encode(r *kgo.Record, data *[]byte) error {
	if f.encoder == nil {
		return nil
	}
	if err := text.EncodeField(f.encoder, r, data, f.header); err != nil {
		return fmt.Errorf("the %s %s", f.name, printable(err))
	}
	if f.encoder.Warning() != "" {
		f.warnOnce()
	}
	return nil
}
