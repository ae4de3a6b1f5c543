package state

import (
	"bytes"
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
	// Metadata and RuleSet are a data contract, or nil. Only another registry can have written one.
	Metadata, RuleSet json.RawMessage

	identities atomic.Pointer[[2]format.Identity] // without and with normalization; nil until parsed
}

func newSchema(kind format.Type, text string, references []Reference) *Schema {
	hash := md5.New() // as Confluent computes it; deduplication does not rely on it
	hash.Write([]byte(text))
	for _, r := range references {
		hash.Write(binary.BigEndian.AppendUint32([]byte(r.Name+r.Subject), uint32(r.Version)))
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	guid := sum[:8] + "-" + sum[8:12] + "-" + sum[12:16] + "-" + sum[16:20] + "-" + sum[20:]
	return &Schema{Type: kind, Text: text, References: references, GUID: guid}
}

func (s *Schema) equal(other *Schema) bool {
	return s.Type == other.Type && s.Text == other.Text && slices.Equal(s.References, other.References) &&
		bytes.Equal(s.Metadata, other.Metadata) && bytes.Equal(s.RuleSet, other.RuleSet)
}

// digest identifies the schema after its text is gone.
func (s *Schema) digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(marshal([]any{s.Type, s.Text, append([]Reference{}, s.References...)})))
}

func (s *Schema) hasContract() bool { return s.Metadata != nil || s.RuleSet != nil }

// Version is a schema's registration under a subject. It is immutable.
type Version struct {
	*Schema
	Subject   string
	Number    int32
	ID        int32
	IsDeleted bool // soft-deleted

	otherFields fields   // of the stored value, preserved when it is rewritten
	otherKeys   []string // the keys of its records that differ from the key that this package writes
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
