package console

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"unicode"
	"unicode/utf8"
	"unsafe"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
	"barnabas/net/registry/serde"
)

// The limits on what a list shows of a record.
const (
	maxValueBytes  = 16 << 10
	maxKeyBytes    = 1 << 10 // also of a header's key and value
	maxBinaryBytes = 256
	maxHeaders     = 32
	maxFieldBytes  = 1 << 20 // how much of a key or value is read to decode it, or to tell whether it is JSON
)

// shownLimits bound the bytes of a record's parts, and the number of its headers.
type shownLimits struct{ key, value, binary, headers int }

var (
	listLimits = shownLimits{maxKeyBytes, maxValueBytes, maxBinaryBytes, maxHeaders}
	// wholeLimits cover any record within the default max.message.bytes, unless it is compressed or has
	// more headers. A download has no limit.
	wholeLimits = shownLimits{maxWholeBytes, maxWholeBytes, maxWholeBytes, 10_000}
)

const maxWholeBytes = 1<<20 + 12

type recordView struct {
	Partition   int32         `json:"partition"`
	Offset      int64         `json:"offset"`
	Timestamp   int64         `json:"timestamp"`
	Key         *payload      `json:"key"`
	Value       *payload      `json:"value"` // nil for a tombstone
	Headers     [][2]*payload `json:"headers"`
	HeaderCount int           `json:"header_count"`
	Outcome     outcome       `json:"outcome,omitempty"`
	Producer    int64         `json:"producer,string"`   // set if there is an outcome
	Excerpt     string        `json:"excerpt,omitempty"` // the text around a search's match in the value
}

// payload is the displayable beginning of a key, value or header.
type payload struct {
	Format string `json:"format"` // text, json, or binary, whose Text is hexadecimal
	Text   string `json:"text"`
	Bytes  int    `json:"bytes"`
	Shown  int    `json:"shown"` // the number of bytes that Text represents
	// Escaped is a binary payload that is mostly text, with escapes for the other bytes.
	Escaped string `json:"escaped,omitempty"`
	// SchemaID is set if the payload starts with the header of a schema registry serializer.
	SchemaID uint32 `json:"schema_id,omitempty"`
	// SchemaType is set if Text was decoded with a schema. Shown then counts toward DecodedBytes.
	SchemaType   string `json:"schema_type,omitempty"`
	DecodedBytes int    `json:"decoded_bytes,omitempty"`
	DecodeError  string `json:"decode_error,omitempty"`
}

// field is the start of a key, value or header.
type field struct {
	data []byte // nil for null
	size int

	decoded   serde.Decoded // zero unless a schema has decoded data
	decodeErr error
}

// recordBuffer holds the fields of one record at a time, because a scan can read them only once.
type recordBuffer struct {
	isWhole bool // selects wholeLimits

	key, value  field
	headers     [][2]field // the first ones
	headerCount int

	keySchema, valueSchema []byte // the headers that identify a schema
	bytes                  []byte // backs all of the above
	headerKey              []byte
}

func (b *recordBuffer) limits() shownLimits {
	if b.isWhole {
		return wholeLimits
	}
	return listLimits
}

// read keeps up to limit bytes of the key and of the value. It passes all headers to visit, unless
// that is nil.
func (b *recordBuffer) read(r *batches.Record, limit int, visit func(key, value []byte)) {
	*b = recordBuffer{isWhole: b.isWhole, bytes: b.bytes[:0], headers: b.headers[:0], headerKey: b.headerKey}
	b.key = b.keep(r.Field(limit))
	b.value = b.keep(r.Field(limit))
	b.headerCount = r.HeaderCount()
	limits, headersAt := b.limits(), len(b.bytes)
	hasRoom := func() bool { return len(b.headers) < limits.headers && len(b.bytes)-headersAt < maxWholeBytes }
	for i := 0; i < b.headerCount && r.IsValid() && (hasRoom() || visit != nil); i++ {
		key, keySize := r.Field(limit)
		b.headerKey = append(b.headerKey[:0], key...)
		value, valueSize := r.Field(limit)
		if visit != nil {
			visit(b.headerKey, value)
		}
		if !hasRoom() {
			continue
		}
		// One byte more than is shown tells newPayload that the last character may be split.
		start := func(p []byte) []byte { return p[:min(len(p), limits.key+1)] }
		b.headers = append(b.headers, [2]field{b.keep(start(b.headerKey), keySize), b.keep(start(value), valueSize)})
		switch string(b.headerKey) {
		case serde.KeyHeader:
			b.keySchema = b.headers[i][1].data
		case serde.ValueHeader:
			b.valueSchema = b.headers[i][1].data
		}
	}
}

func (b *recordBuffer) keep(data []byte, size int) field {
	if len(data) == 0 {
		return field{data: slices.Clip(data), size: size}
	}
	b.bytes = append(b.bytes, data...)
	return field{data: b.bytes[len(b.bytes)-len(data):], size: size}
}

// view returns what is shown of the record that was read last, in about maxBytes.
func (b *recordBuffer) view(partition int32, r *batches.Record, isUnstable bool, maxBytes int) recordView {
	limits := b.limits()
	v := recordView{
		Partition: partition, Offset: r.Offset, Timestamp: r.Timestamp, HeaderCount: b.headerCount,
		Key: b.key.payload(limits.key, limits.binary), Value: b.value.payload(min(limits.value, maxBytes/5*4), limits.binary),
		Outcome: outcomeOf(r, isUnstable), Producer: r.ProducerID,
	}
	left := maxBytes - v.Key.memory() - v.Value.memory()
	for i := 0; i < len(b.headers) && left > 0; i++ {
		key := cmp.Or(b.headers[i][0].payload(limits.key, limits.binary), &payload{})
		value := b.headers[i][1].payload(limits.key, limits.binary)
		v.Headers, left = append(v.Headers, [2]*payload{key, value}), left-key.memory()-value.memory()
	}
	return v
}

func (p *payload) memory() int {
	if p == nil {
		return 0
	}
	return int(unsafe.Sizeof(*p)) + len(p.Text) + len(p.Escaped)
}

func (f *field) payload(limit, binaryLimit int) *payload {
	if text := f.decoded.JSON; text != nil {
		shown := trimPartialRune(text[:min(len(text), limit)])
		return &payload{
			Format: "json", Text: string(shown), Bytes: f.size, Shown: len(shown),
			SchemaID: uint32(f.decoded.ID), SchemaType: f.decoded.Type, DecodedBytes: len(text),
		}
	}
	p := newPayload(f.data[:min(len(f.data), max(maxFieldBytes, limit+1))], f.size, limit, binaryLimit)
	if p != nil && f.decodeErr != nil {
		p.DecodeError = f.decodeErr.Error()
	}
	return p
}

// newPayload returns the payload of a field of size bytes that starts with data, or nil for null.
func newPayload(data []byte, size, limit, binaryLimit int) *payload {
	if data == nil {
		return nil
	}
	shown := data
	if len(data) > limit {
		shown = trimPartialRune(data[:limit])
	}
	isControl := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if !utf8.Valid(shown) || bytes.ContainsFunc(shown, isControl) {
		return newBinaryPayload(data, shown, size, binaryLimit)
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

// schemaID returns the ID in a schema registry header, or 0. An ID is any positive int32, because a
// registry skips far ahead after an unclean stop.
func schemaID(data []byte) uint32 {
	if len(data) < schemaHeaderBytes || data[0] != 0 || data[1] > math.MaxInt8 {
		return 0
	}
	return binary.BigEndian.Uint32(data[1:])
}

// newBinaryPayload returns the payload of data that is not text. start is data up to its limit.
func newBinaryPayload(data, start []byte, size, limit int) *payload {
	shown := data[:min(len(data), limit)]
	p := &payload{Format: "binary", Text: fmt.Sprintf("% x", shown), Bytes: size, Shown: len(shown)}
	if p.SchemaID = schemaID(start); p.SchemaID > 0 {
		start = start[schemaHeaderBytes:]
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
