package records

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/net/registry/serde"
)

// recordDecoder converts the keys and values of records from a registry's wire format to JSON.
type recordDecoder struct {
	registry     *serde.Client
	options      serde.DecodeOptions
	classifier   *keyClassifier
	keys, values bool                 // which fields to decode
	failed       int                  // the number of reported records
	hasWarned    map[topicSchema]bool // of an ambiguous message type

	contextWarnings map[[2]string]bool // the subjects and texts of those that were reported
}

// topicSchema identifies a schema. The same id may name another schema in another topic's context.
type topicSchema struct {
	topic string
	id    int
	guid  string
}

// decode returns a copy of r with decoded fields. A field that cannot be decoded is reported, and
// stays as it is. An error means that the registry did not respond, so r must not be consumed.
func (d *recordDecoder) decode(ctx context.Context, r *kgo.Record, report func(problem string)) (*kgo.Record, error) {
	decoded, hasFailed := *r, false
	for _, f := range []struct {
		name, header string
		data         *[]byte
		isWanted     bool
		mayBePlain   bool // most topics with a schema have strings as keys
	}{
		{"key", serde.KeyHeader, &decoded.Key, d.keys, d.values},
		{"value", serde.ValueHeader, &decoded.Value, d.values, false},
	} {
		if !f.isWanted || *f.data == nil {
			continue
		}
		options := d.options
		options.Subject = r.Topic + "-" + f.name
		result, err := d.registry.Decode(ctx, *f.data, lastHeader(r, f.header), options)
		if f.mayBePlain && d.classifier.isPlain(ctx, r, result, err) {
			continue
		}
		if !errors.Is(err, serde.ErrUnavailable) {
			warning := d.registry.AmbiguityWarning(ctx, *f.data, lastHeader(r, f.header), options)
			d.warnOfContexts(options.Subject, warning, report)
		}
		if err == nil {
			*f.data = result.JSON
			d.warnIfAmbiguous(r, f.name, result, report)
			continue
		}
		problem := fmt.Sprintf("%s[%d]@%d: cannot decode the %s: %s", r.Topic, r.Partition, r.Offset, f.name, printable(err))
		if errors.Is(err, serde.ErrUnavailable) {
			return nil, errors.New(problem)
		}
		report(problem)
		hasFailed = true
	}
	if hasFailed {
		d.failed++
	}
	return &decoded, nil
}

// warnOfContexts reports each warning once per subject.
func (d *recordDecoder) warnOfContexts(subject, warning string, report func(string)) {
	if key := [2]string{subject, warning}; warning != "" && !d.contextWarnings[key] {
		d.contextWarnings[key] = true
		report(fmt.Sprintf("warning: %s: %s; choose with --schema-context", subject, cli.EscapeControls(warning)))
	}
}

// warnIfAmbiguous reports the first record of each schema that fits two Protobuf message types.
func (d *recordDecoder) warnIfAmbiguous(r *kgo.Record, field string, result serde.Decoded, report func(string)) {
	schema := topicSchema{r.Topic, result.ID, result.GUID}
	if result.OtherMessage == "" || d.hasWarned[schema] {
		return
	}
	d.hasWarned[schema] = true
	report(fmt.Sprintf("warning: %s[%d]@%d: the %s was decoded as %s, but also fits %s, which a serializer other than "+
		"Java's may have meant; later records of this schema are not reported",
		r.Topic, r.Partition, r.Offset, field, result.Message, result.OtherMessage))
}

func lastHeader(r *kgo.Record, name string) (value []byte) {
	for _, h := range r.Headers {
		if h.Key == name {
			value = h.Value
		}
	}
	return value
}

func (c *consumer) reportDecodeProblem(problem string) { c.notify("%s", problem) }

// decodeError returns the command's error for the records that were not decoded, if there are any.
func (c *consumer) decodeError() error {
	if c.decoder == nil || c.decoder.failed == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d records could not be decoded, and were printed as stored", c.decoder.failed, c.printed)
}
