package state

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"barnabas/net/registry/internal/format"
)

// Reference names a version of a subject that a schema uses.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// Schema is what an id names. It is immutable.
type Schema struct {
	Type       format.Type
	Text       string
	References []Reference
	GUID       string
	Contract

	context    Context // of the id, and of the references that name no other
	parseBytes int64
	identities atomic.Pointer[identities] // nil until parsed
}

func newSchema(context Context, kind format.Type, text string, references []Reference, contract Contract) *Schema {
	hash := md5.New() // as Confluent computes it; deduplication does not rely on it
	hash.Write([]byte(text))
	for _, r := range references {
		hash.Write(binary.BigEndian.AppendUint32([]byte(r.Name+r.Subject), uint32(r.Version)))
	}
	contract.hash(hash)
	sum := hex.EncodeToString(hash.Sum(nil))
	guid := sum[:8] + "-" + sum[8:12] + "-" + sum[12:16] + "-" + sum[16:20] + "-" + sum[20:]
	return &Schema{
		Type: kind, Text: text, References: references, GUID: guid, Contract: contract,
		context: context, parseBytes: format.ParseBytes(kind, text),
	}
}

func (s *Schema) equal(other *Schema) bool {
	return s.Type == other.Type && s.Text == other.Text && slices.Equal(s.References, other.References) &&
		s.Contract.equal(other.Contract)
}

// digest identifies the schema after its text is gone.
func (s *Schema) digest() string {
	encoded := marshal([]any{s.Type, s.Text, append([]Reference{}, s.References...)})
	if !s.Contract.isZero() {
		encoded = append(encoded, s.Contract.encoded()...)
	}
	return fmt.Sprintf("%x", sha256.Sum256(encoded))
}

// bytes estimates the memory of the schema and its identities.
func (s *Schema) bytes() int {
	bytes := 320 + len(s.Text) + len(s.Metadata) + len(s.RuleSet)
	for _, r := range s.References {
		bytes += 64 + len(r.Name) + len(r.Subject)
	}
	return bytes
}

// Version is a schema's registration under a subject. It is immutable.
type Version struct {
	*Schema
	Subject   string
	Number    int32
	ID        int32
	IsDeleted bool // soft-deleted

	otherFields []byte   // of the stored value as a JSON object, preserved when it is rewritten; may be nil
	otherKeys   []string // the keys of its records that differ from the key that this package writes
}

func (v *Version) fullID() ID { return ID{ContextOf(v.Subject), v.ID} }

// bytes estimates the memory of the version, without its schema.
func (v *Version) bytes() int {
	return 128 + len(v.otherFields) + len(v.Subject) + len(v.otherKeys)*(96+len(v.Subject))
}

// IsEmpty reports whether a JSON value has no content, such as null or {"tags":{}}.
func IsEmpty(value json.RawMessage) bool {
	var decoded any
	return len(value) == 0 || json.Unmarshal(value, &decoded) == nil && isEmpty(decoded)
}

func isEmpty(value any) bool {
	switch v := value.(type) {
	case map[string]any:
		for _, field := range v {
			if !isEmpty(field) {
				return false
			}
		}
		return true
	case []any:
		return len(v) == 0
	}
	return value == nil || value == ""
}
