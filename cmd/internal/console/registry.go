package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/client"
	"barnabas/net/registry/serde"
)

// decodeRecord decodes the key and the value of the record that was read last, if they name a schema.
func (b *browser) decodeRecord(topic string) {
	b.decode(&b.record.key, topic+"-key", b.record.keySchema, false)
	b.decode(&b.record.value, topic+"-value", b.record.valueSchema, false)
}

// decode with isAsDeclared writes Avro's unions without their types, and Protobuf's fields with the
// names in their schema.
func (b *browser) decode(f *field, subject string, header []byte, isAsDeclared bool) {
	registry := b.console.options.Registry
	if registry == nil || b.isRegistryDown || f.data == nil || len(header) == 0 && schemaID(f.data) == 0 {
		return
	}
	if len(f.data) < f.size {
		f.decodeErr = errors.New("too large to decode here")
		return
	}
	ctx, cancel := context.WithTimeout(b.console.brokers.ctx, probeTimeout)
	defer cancel()
	options := serde.DecodeOptions{
		Subject: subject, Context: b.schemaContext,
		LogicalTypes: b.logicalTypes, MaxMemory: b.console.limits.decodeBytes,
		ProtoDefaults: true, ProtoNames: isAsDeclared, BareUnions: isAsDeclared,
	}
	f.decoded, f.decodeErr = registry.Decode(ctx, f.data, header, options)
	if b.isRegistryDown = errors.Is(f.decodeErr, serde.ErrUnavailable); b.isRegistryDown {
		b.warnings.addf("records are not decoded: %v", f.decodeErr)
		return
	}
	if warning := registry.AmbiguityWarning(ctx, f.data, header, options); warning != "" {
		b.warnings.addf("%s: %s; choose under Schema context", subject, warning)
	}
}

// withRegistry adapts a view of the schema registry, which does not need the cluster.
func (c *console) withRegistry(
	serve func(context.Context, *sr.Client, *http.Request) (any, error),
) func(*http.Request) (view, error) {
	return func(r *http.Request) (view, error) {
		if c.options.Registry == nil {
			return view{data: map[string]any{"registry": false}, refresh: idleAfter}, nil
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		data, err := serve(ctx, c.options.Registry.Registry(), r)
		if response, isResponse := errors.AsType[*sr.ResponseError](err); isResponse {
			return view{}, fmt.Errorf("the schema registry responded with HTTP %d: %.500s", response.StatusCode, response.Error())
		} else if err != nil {
			return view{}, fmt.Errorf("cannot read the schema registry: %s", client.DescribeNetError(err))
		}
		return view{data: data, refresh: 5 * c.interval}, nil
	}
}

type subjectsView struct {
	HasRegistry bool     `json:"registry"`
	Subjects    []string `json:"subjects"`
}

func listSubjects(ctx context.Context, registry *sr.Client, _ *http.Request) (any, error) {
	subjects, err := registry.Subjects(ctx)
	slices.Sort(subjects)
	return subjectsView{true, subjects}, err
}

// subjectView is one version of a subject.
type subjectView struct {
	HasRegistry   bool                 `json:"registry"`
	Versions      []int                `json:"versions"`
	Compatibility string               `json:"compatibility"` // "" if unknown
	Version       int                  `json:"version"`
	ID            int                  `json:"id"`
	Type          string               `json:"type"`
	Schema        string               `json:"schema"`
	References    []sr.SchemaReference `json:"references"`
}

// qualifyReferences adds a subject's context to those of its references that name none, so that their
// links stay in that context.
func qualifyReferences(subject string, references []sr.SchemaReference) {
	rest, hasContext := strings.CutPrefix(subject, ":.")
	name, _, _ := strings.Cut(rest, ":")
	for i, r := range references {
		if hasContext && !strings.HasPrefix(r.Subject, ":.") {
			references[i].Subject = ":." + name + ":" + r.Subject
		}
	}
}

// describeSubject returns the version in the query, or else the latest.
func describeSubject(ctx context.Context, registry *sr.Client, r *http.Request) (any, error) {
	name, word := r.URL.Query().Get("name"), r.URL.Query().Get("version")
	versions, err := registry.SubjectVersions(ctx, name)
	if err != nil {
		return nil, err
	}
	version, err := strconv.Atoi(word)
	if word == "" {
		version = -1
	} else if err != nil {
		return nil, fmt.Errorf("version %q is not a number", word)
	}
	s, err := registry.SchemaByVersion(ctx, name, version)
	if err != nil {
		return nil, err
	}
	qualifyReferences(s.Subject, s.References)
	v := subjectView{true, versions, "", s.Version, s.ID, s.Type.String(), s.Schema.Schema, s.References}
	if results := registry.Compatibility(sr.WithParams(ctx, sr.DefaultToGlobal), name); len(results) == 1 && results[0].Err == nil {
		v.Compatibility = results[0].Level.String()
	}
	return v, nil
}
