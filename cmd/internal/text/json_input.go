package text

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// jsonInput reads the fields of one line of JSON input.
type jsonInput struct {
	*jsonScanner
	jsonPair
	record  *kgo.Record
	headers []jsonPair
	err     error // the first error other than of syntax

	// These two identify a line of "quarantine export --output json", whose keys and values are base64.
	hasProducerID, hasTransactional bool
}

// jsonPair has the fields that a record and a header share. They are nil if absent or null.
type jsonPair struct {
	key, keyBase64, value, valueBase64 []byte
	hasKey, hasValue                   bool
}

// resolveEmptyBase64 makes an empty base64 field stand for zero bytes, unless the plain field is present.
func (p *jsonPair) resolveEmptyBase64() {
	if !p.hasKey && len(p.keyBase64) == 0 {
		p.key = p.keyBase64
	}
	if !p.hasValue && len(p.valueBase64) == 0 {
		p.value = p.valueBase64
	}
}

// ParseJSON is the inverse of AppendJSON, except that it ignores the topic, the offset and the
// timestamp type. Only the value is required. The partition is -1 if the line has none. A key
// or value that is neither a string nor null stands for its own JSON text. The record may share
// memory with the line.
func ParseJSON(line []byte) (*kgo.Record, error) {
	if !utf8.Valid(line) {
		return nil, errors.New("invalid UTF-8; put binary data in key_base64 or value_base64")
	}
	in := jsonInput{jsonScanner: newJSONScanner(line), record: &kgo.Record{Partition: -1}}
	defer in.release()
	if in.peek() != '{' {
		return nil, errors.New(`want a JSON object, such as {"key":"teapot","value":"10"}`)
	}
	in.elements(in.readField)
	switch {
	case in.syntaxErr != nil:
		return nil, fmt.Errorf("invalid JSON record: %w", in.syntaxErr)
	case in.err != nil:
		return nil, in.err
	case !in.isAtEnd():
		return nil, errors.New("text follows the JSON object; want one object per line")
	case in.hasLoneSurrogate:
		return nil, errors.New("a string has half of a surrogate pair; put binary data in key_base64 or value_base64")
	case in.hasProducerID != in.hasTransactional:
		return nil, errors.New(`want both "producer_id" and "transactional", as from quarantine export, or neither`)
	case !in.hasValue && in.valueBase64 == nil:
		return nil, errors.New(`the field "value" is missing; a tombstone has "value":null`)
	}
	r := in.record
	in.resolveEmptyBase64()
	r.Key, r.Value = in.decode("key", in.key, in.keyBase64), in.decode("value", in.value, in.valueBase64)
	for _, h := range in.headers {
		h.resolveEmptyBase64()
		if len(h.keyBase64) > 0 {
			h.key = in.decode("headers.key", nil, h.keyBase64)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(h.key), Value: in.decode("headers.value", h.value, h.valueBase64)})
	}
	if in.err != nil {
		return nil, in.err
	}
	return r, nil
}

// readField reads a member of the record's object. Names match in any case.
func (in *jsonInput) readField(member []byte) bool {
	switch name := strings.ToLower(string(member)); name {
	case "key":
		in.key, in.hasKey = in.readAny(), true
	case "value":
		in.value, in.hasValue = in.readAny(), true
	case "key_base64":
		in.keyBase64 = in.readString("key_base64")
	case "value_base64":
		in.valueBase64 = in.readString("value_base64")
	case "topic":
		in.readString("topic")
	case "timestamp_type":
		in.readString("timestamp_type")
	case "offset":
		in.readInteger("offset", 64)
	case "producer_id":
		_, in.hasProducerID = in.readInteger("producer_id", 64)
	case "transactional":
		in.hasTransactional = in.nextIs("boolean", "transactional") && in.skip() != nil
	case "partition":
		if n, isSet := in.readInteger("partition", 32); isSet {
			in.record.Partition = int32(n)
		}
	case "timestamp":
		if ms, isSet := in.readInteger("timestamp", 64); isSet {
			in.record.Timestamp = time.UnixMilli(ms)
			if in.record.Timestamp.IsZero() { // it would mean that the line has no timestamp
				in.record.Timestamp = in.record.Timestamp.Add(time.Nanosecond)
			}
		}
	case "headers":
		in.headers = nil
		if in.nextIs("array", "headers") {
			in.elements(in.readHeader)
		}
	default:
		in.err = fmt.Errorf("invalid JSON record: unknown field %.100q", member)
	}
	return in.err == nil
}

func (in *jsonInput) readHeader([]byte) bool {
	var h jsonPair
	if in.nextIs("object", "headers") {
		in.elements(func(member []byte) bool {
			switch strings.ToLower(string(member)) {
			case "key":
				h.key, h.hasKey = in.readString("headers.key"), true
			case "key_base64":
				h.keyBase64 = in.readString("headers.key_base64")
			case "value":
				h.value, h.hasValue = in.readString("headers.value"), true
			case "value_base64":
				h.valueBase64 = in.readString("headers.value_base64")
			default:
				in.err = fmt.Errorf("invalid JSON record: unknown field %.100q in a header", member)
			}
			return in.err == nil
		})
	}
	in.headers = append(in.headers, h)
	return in.err == nil
}

// nextType returns the JSON type of the next value.
func (in *jsonInput) nextType() string {
	switch in.peek() {
	case '"':
		return "string"
	case '{':
		return "object"
	case '[':
		return "array"
	case 't', 'f':
		return "boolean"
	case 'n':
		return "null"
	}
	return "number"
}

// nextIs reports whether the next value has the wanted type. If not, it reads the value, which is
// an error unless it is null.
func (in *jsonInput) nextIs(want, field string) bool {
	got := in.nextType()
	if got == want {
		return true
	}
	in.skip()
	if got != "null" {
		in.err = fmt.Errorf("the field %q cannot be a JSON %s", field, got)
	}
	return false
}

func (in *jsonInput) readAny() []byte {
	if in.peek() == 'n' {
		in.skip()
		return nil
	}
	return in.text()
}

func (in *jsonInput) readString(field string) []byte {
	if !in.nextIs("string", field) {
		return nil
	}
	return in.text()
}

func (in *jsonInput) readInteger(field string, bits int) (n int64, isSet bool) {
	if !in.nextIs("number", field) {
		return 0, false
	}
	digits := in.skip()
	n, err := strconv.ParseInt(string(digits), 10, bits)
	if err != nil {
		in.err = fmt.Errorf("the field %q is %.40s; want an integer of %d bits", field, digits, bits)
	}
	return n, err == nil
}

// decode is the inverse of encodeField.
func (in *jsonInput) decode(field string, text, encoded []byte) []byte {
	if in.hasProducerID && len(text) > 0 && len(encoded) == 0 {
		text, encoded = nil, text
	}
	if len(encoded) == 0 {
		return text
	}
	b, err := base64.StdEncoding.Strict().AppendDecode([]byte{}, encoded)
	switch {
	case text != nil:
		in.err = cmp.Or(in.err, fmt.Errorf("both %s and %[1]s_base64 are set", field))
	case err != nil:
		in.err = cmp.Or(in.err, fmt.Errorf("%s_base64: %w", field, err))
	}
	return b
}
