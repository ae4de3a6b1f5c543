package console

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode"
	"unicode/utf8"

	"barnabas/cmd/barnabas/internal/batches"
	"barnabas/cmd/barnabas/internal/cli"
)

// The limits on what is shown of a record.
const (
	maxValueBytes  = 16 << 10
	maxKeyBytes    = 1 << 10 // also of a header's key and value
	maxBinaryBytes = 256
	maxHeaders     = 32
	maxFieldBytes  = 1 << 20 // how much of a key or value is read to tell whether it is JSON
)

type recordView struct {
	Partition       int32         `json:"partition"`
	Offset          int64         `json:"offset"`
	Timestamp       int64         `json:"timestamp"`
	Key             *payload      `json:"key"`
	Value           *payload      `json:"value"` // nil for a tombstone
	Headers         [][2]*payload `json:"headers"`
	HeaderCount     int           `json:"header_count"`
	IsTransactional bool          `json:"transactional"`
}

// payload is the displayable beginning of a key, value or header.
type payload struct {
	Format string `json:"format"` // text, json, or binary, whose Text is hexadecimal
	Text   string `json:"text"`
	Bytes  int    `json:"bytes"`
	Shown  int    `json:"shown"` // the number of bytes that Text represents
	// Escaped is a binary payload that is mostly text, with escapes for the other bytes.
	Escaped string `json:"escaped,omitempty"`
	// SchemaID is set if a binary payload starts with the header of a schema registry serializer.
	SchemaID uint32 `json:"schema_id,omitempty"`
}

// newRecordView reads what is shown of a record.
func newRecordView(partition int32, r *batches.Record) recordView {
	field := func(limit int) *payload {
		data, size := r.Field(maxFieldBytes)
		return newPayload(data, size, limit)
	}
	v := recordView{
		Partition: partition, Offset: r.Offset, Timestamp: r.Timestamp, IsTransactional: r.IsTransactional,
		Key: field(maxKeyBytes), Value: field(maxValueBytes), HeaderCount: r.HeaderCount(),
	}
	for range min(v.HeaderCount, maxHeaders) {
		v.Headers = append(v.Headers, [2]*payload{field(maxKeyBytes), field(maxKeyBytes)})
	}
	return v
}

// newPayload returns the payload of a field of size bytes that starts with data, or nil for null.
func newPayload(data []byte, size, limit int) *payload {
	if data == nil {
		return nil
	}
	shown := data
	if len(data) > limit {
		shown = trimPartialRune(data[:limit])
	}
	isControl := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if !utf8.Valid(shown) || bytes.ContainsFunc(shown, isControl) {
		return newBinaryPayload(data, shown, size)
	}
	p := &payload{Format: "text", Text: string(shown), Bytes: size, Shown: len(shown)}
	if start := bytes.TrimSpace(shown); len(start) > 0 && (start[0] == '{' || start[0] == '[') && isJSON(data, size) {
		p.Format = "json"
	}
	return p
}

// isJSON reports whether data is JSON or, if the field is larger, the start of JSON.
func isJSON(data []byte, size int) bool {
	if len(data) < size && errors.Is(json.NewDecoder(bytes.NewReader(data)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF) {
		return true
	}
	return json.Valid(data)
}

// schemaHeaderBytes is the size of a schema registry header: a zero byte and the schema ID.
const schemaHeaderBytes = 5

// newBinaryPayload returns the payload of data that is not text. start is data up to its limit.
func newBinaryPayload(data, start []byte, size int) *payload {
	shown := data[:min(len(data), maxBinaryBytes)]
	p := &payload{Format: "binary", Text: fmt.Sprintf("% x", shown), Bytes: size, Shown: len(shown)}
	// Registries count IDs from 1, so a large number is more likely other data.
	if len(start) > schemaHeaderBytes && start[0] == 0 && start[1] == 0 {
		if p.SchemaID = binary.BigEndian.Uint32(start[1:]); p.SchemaID > 0 {
			start = start[schemaHeaderBytes:]
		}
	}
	// An escape takes about four bytes, so this admits one unprintable byte in three.
	if escaped := cli.EscapeControls(string(start)); len(escaped) <= 2*len(start) {
		p.Escaped = escaped
	}
	return p
}

// trimPartialRune removes a UTF-8 sequence that truncation has split.
func trimPartialRune(text []byte) []byte {
	for i := len(text) - 1; i >= max(0, len(text)-utf8.UTFMax); i-- {
		if utf8.RuneStart(text[i]) && !utf8.FullRune(text[i:]) {
			return text[:i]
		}
	}
	return text
}
