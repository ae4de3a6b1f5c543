package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"barnabas/net/registry/internal/format"
)

// Record is a record of the schemas topic. A nil Value is a tombstone.
type Record struct{ Key, Value []byte }

// The key types.
const (
	keySchema        = "SCHEMA"
	keyConfig        = "CONFIG"
	keyMode          = "MODE"
	keyDeleteSubject = "DELETE_SUBJECT"
	keyClearSubject  = "CLEAR_SUBJECT"
	keyContext       = "CONTEXT"
	keyNoop          = "NOOP"
)

// NoopKey is the key of a record that changes nothing.
const NoopKey = `{"keytype":"NOOP","magic":0}`

// retiredPrefix follows the context in the subject of the NOOP key of a retired id.
const retiredPrefix = "__barnabas_retired_id_"

// key is a record's key. Compaction compares bytes, so the order of the fields is Confluent's.
type key struct {
	Type    string  `json:"keytype"`
	Subject *string `json:"subject"`
	Version int32   `json:"version,omitempty"`
	Magic   int     `json:"magic"`
	Context string  `json:"context,omitempty"`
	// Sequence is Redpanda's. Its writer has lost a race unless this is the record's offset.
	Sequence *int64 `json:"seq,omitempty"`
}

func (k key) subject() string {
	if k.Subject == nil {
		return Global
	}
	return *k.Subject
}

func schemaKey(subject string, version int32) []byte {
	return marshal(key{Type: keySchema, Subject: &subject, Version: version, Magic: 1})
}

func subjectKey(keyType, subject string) []byte {
	if subject == Global {
		return marshal(key{Type: keyType})
	}
	return marshal(key{Type: keyType, Subject: &subject})
}

// withKey returns the other keys of an entry that has a further record.
func withKey(otherKeys []string, recordKey, ownKey []byte) []string {
	if bytes.Equal(recordKey, ownKey) || slices.Contains(otherKeys, string(recordKey)) {
		return otherKeys
	}
	return append(slices.Clip(otherKeys), string(recordKey))
}

// tombstones deletes an entry under each of its keys.
func tombstones(ownKey []byte, otherKeys []string) []Record {
	all := []Record{{Key: ownKey}}
	for _, k := range otherKeys {
		all = append(all, Record{Key: []byte(k)})
	}
	return all
}

// marshal encodes a value that cannot fail to encode. Like Confluent, it does not escape HTML.
func marshal(value any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic(err)
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// fields are the fields of a JSON object.
type fields map[string]json.RawMessage

// take decodes and removes a field, if it exists.
func (f fields) take(name string, into any) error {
	value, found := f[name]
	if !found {
		return nil
	}
	delete(f, name)
	if err := json.Unmarshal(value, into); err != nil {
		return fmt.Errorf("field %s: %w", name, err)
	}
	return nil
}

// text returns a string field, or "" if it is missing.
func (f fields) text(name string) (text string) {
	_ = json.Unmarshal(f[name], &text) // a missing field has no value
	return text
}

// nonEmpty returns a field, or nil if it has no content.
func (f fields) nonEmpty(name string) json.RawMessage {
	if IsEmpty(f[name]) {
		return nil
	}
	return f[name]
}

func (v *Version) record() Record {
	value := struct {
		Subject    string          `json:"subject"`
		Version    int32           `json:"version"`
		ID         int32           `json:"id"`
		GUID       string          `json:"guid,omitempty"`
		Type       format.Type     `json:"schemaType,omitempty"`
		References []Reference     `json:"references,omitempty"`
		Metadata   json.RawMessage `json:"metadata,omitempty"`
		RuleSet    json.RawMessage `json:"ruleSet,omitempty"`
		Schema     string          `json:"schema"`
		Deleted    bool            `json:"deleted"`
	}{v.Subject, v.Number, v.ID, "", v.Type, v.References, v.Metadata, v.RuleSet, v.Text, v.IsDeleted}
	if v.Type == format.Avro {
		value.Type = ""
	}
	if !v.Contract.isZero() { // release 0.5 would compute the GUID without the contract
		value.GUID = v.GUID
	}
	encoded := marshal(value)
	if v.otherFields != nil {
		encoded = slices.Concat(encoded[:len(encoded)-1], []byte(","), v.otherFields[1:])
	}
	return Record{schemaKey(v.Subject, v.Number), encoded}
}

// decodeVersion returns the id, if that is readable, also with an error.
func decodeVersion(k key, value []byte) (*Version, error) {
	v := &Version{Subject: k.subject(), Number: k.Version}
	var f fields
	if err := json.Unmarshal(value, &f); err != nil {
		return v, err
	}
	var kind format.Type
	var text string
	var references []Reference
	err := errors.Join(f.take("id", &v.ID), f.take("schemaType", &kind), f.take("schema", &text),
		f.take("references", &references), f.take("deleted", &v.IsDeleted))
	if err == nil && (v.Subject == Global || v.Number < 1 || v.ID < 0 || text == "") {
		err = errors.New("the subject, version, id or schema is missing")
	}
	if err != nil {
		return v, err
	}
	delete(f, "subject")
	delete(f, "version")
	var contract Contract
	if m, err := decodeMetadata(f["metadata"]); err != nil || len(m.words()) > 0 {
		contract.Metadata = f["metadata"]
		delete(f, "metadata")
	}
	if !IsEmpty(f["ruleSet"]) {
		contract.RuleSet = f["ruleSet"]
		delete(f, "ruleSet")
	}
	v.Schema = newSchema(ContextOf(v.Subject), cmp.Or(kind, format.Avro), text, references, contract)
	v.GUID = cmp.Or(f.text("guid"), v.GUID)
	if !contract.isZero() {
		delete(f, "guid")
	}
	if len(f) > 0 {
		v.otherFields = marshal(f)
	}
	return v, nil
}

// retirement is what remains of an id that has no version.
type retirement struct {
	ID     int32  `json:"id"`
	Digest string `json:"sha256,omitempty"` // "" if the schema is unknown

	isRecorded bool
}

func (r retirement) record(c Context) Record {
	return Record{subjectKey(keyNoop, string(c)+retiredPrefix+strconv.Itoa(int(r.ID))), marshal(r)}
}
