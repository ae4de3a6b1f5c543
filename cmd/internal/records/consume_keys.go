package records

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/serde"
)

// keyClassifier tells keys that have a schema from those that merely start with a zero byte, as
// big-endian numbers do. It asks the registry once per topic and schema.
type keyClassifier struct {
	registry        *sr.Client
	lacksKeySubject map[string]bool // by topic
	isValueSchema   map[topicSchema]bool
}

func newKeyClassifier(registry *serde.Client) *keyClassifier {
	return &keyClassifier{registry.Registry(), map[string]bool{}, map[topicSchema]bool{}}
}

// longBytes is the size of a key of Java's LongSerializer. Keys from 2^24 on start with the id 1,
// and their last three bytes can be valid for that schema by chance.
const longBytes = 8

// isPlain reports whether a key has no schema, given the result of decoding it.
func (k *keyClassifier) isPlain(ctx context.Context, r *kgo.Record, result serde.Decoded, err error) bool {
	switch {
	case errors.Is(err, serde.ErrNotEncoded):
		return true
	case errors.Is(err, serde.ErrUnavailable), lastHeader(r, serde.KeyHeader) != nil:
		return false
	case err == nil:
		return len(r.Key) == longBytes && k.hasOnlyValueSubjects(ctx, topicSchema{topic: r.Topic, id: result.ID})
	}
	if _, isKnown := k.lacksKeySubject[r.Topic]; !isKnown {
		_, err := k.registry.SubjectVersions(sr.WithParams(ctx, sr.ShowDeleted), r.Topic+"-key")
		if isNotFound(err) { // only a request for one version searches the other contexts
			_, err = k.registry.SchemaByVersion(ctx, r.Topic+"-key", -1)
		}
		k.lacksKeySubject[r.Topic] = isNotFound(err)
	}
	return k.lacksKeySubject[r.Topic]
}

func isNotFound(err error) bool {
	response, ok := errors.AsType[*sr.ResponseError](err)
	return ok && response.StatusCode == http.StatusNotFound
}

func (k *keyClassifier) hasOnlyValueSubjects(ctx context.Context, schema topicSchema) bool {
	if _, isKnown := k.isValueSchema[schema]; !isKnown {
		ctx = sr.WithParams(ctx, sr.ShowDeleted)
		subjects, err := k.registry.SubjectsByID(sr.WithParams(ctx, sr.Subject(schema.topic+"-key")), schema.id)
		if len(subjects) == 0 { // some registries require that the subject has the id
			subjects, err = k.registry.SubjectsByID(ctx, schema.id)
		}
		mayBeForKeys := func(subject string) bool { return !strings.HasSuffix(subject, "-value") }
		k.isValueSchema[schema] = err == nil && len(subjects) > 0 && !slices.ContainsFunc(subjects, mayBeForKeys)
	}
	return k.isValueSchema[schema]
}
