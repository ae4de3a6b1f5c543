package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/schemaregistry"
	"barnabas/net/registry/serde"
)

// startRegistry serves a schema registry on the run's cluster, if one is wanted.
func (r *seedRun) startRegistry(cluster *client.ClusterFlags, warn func(string)) (err error) {
	if !r.hasRegistry {
		return nil
	}
	options := schemaregistry.Options{Cluster: cluster, Listen: "127.0.0.1:0"}
	options.Registry.Warn = warn
	if r.registry, err = schemaregistry.Start(options); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, max(r.timeout, client.RetryTimeout))
	defer cancel()
	if err := r.registry.Ready(ctx); err != nil {
		return fmt.Errorf("the schema registry has not started: %w", err)
	}
	r.schemas, err = serde.New(serde.Config{URL: r.registry.URL})
	return err
}

func (r *seedRun) closeRegistry() {
	if r.schemas != nil {
		r.schemas.Close()
	}
	r.registry.Close()
}

// encoders holds the encoder of each subject that belongs to an input topic.
type encoders map[string]*serde.Encoder

func (r *seedRun) loadEncoders() (encoders, error) {
	if r.schemas == nil {
		return nil, nil
	}
	subjects, err := r.schemas.Registry().Subjects(r.ctx)
	for i, subject := range subjects {
		if rest, hasContext := strings.CutPrefix(subject, ":."); hasContext { // the registry searches all contexts
			_, subjects[i], _ = strings.Cut(rest, ":")
		}
	}
	all := encoders{}
	for _, topic := range r.inputs {
		for _, subject := range []string{topic + "-key", topic + "-value"} {
			if err == nil && slices.Contains(subjects, subject) {
				all[subject], err = r.schemas.Encoder(r.ctx, serde.Selector{Subject: subject})
			}
		}
	}
	return all, err
}

// encode converts a record from JSON to the schemas of its topic.
func (e encoders) encode(r *kgo.Record) error {
	for subject, data := range map[string]*[]byte{r.Topic + "-key": &r.Key, r.Topic + "-value": &r.Value} {
		if e[subject] == nil || *data == nil {
			continue
		}
		encoded, err := e[subject].Encode(*data)
		if err != nil {
			return fmt.Errorf("subject %q: the input %.100q %s; --file feeds your own", subject, *data, cli.EscapeControls(err.Error()))
		}
		*data = encoded
	}
	return nil
}

// decodeSchemas converts a key and a value that are in a registry's wire format to JSON. A string
// loses its quotes, so that it matches the same text without a schema.
func decodeSchemas(ctx context.Context, schemas *serde.Client, topic string, r *kgo.Record) error {
	for header, data := range map[string]*[]byte{serde.KeyHeader: &r.Key, serde.ValueHeader: &r.Value} {
		if *data == nil {
			continue
		}
		subject := topic + "-value"
		if header == serde.KeyHeader {
			subject = topic + "-key"
		}
		decoded, err := schemas.Decode(ctx, *data, lastHeader(r, header), serde.DecodeOptions{Subject: subject})
		isBinaryKey := header == serde.KeyHeader && !errors.Is(err, serde.ErrUnavailable) // an integer also starts with a zero
		switch {
		case err == nil:
			*data = []byte(unquote(decoded.JSON))
		case !errors.Is(err, serde.ErrNotEncoded) && !isBinaryKey:
			return fmt.Errorf("cannot be decoded: %s", cli.EscapeControls(err.Error()))
		}
	}
	return nil
}
