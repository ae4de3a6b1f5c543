package text

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// jsonInput is a jsonRecord in which absent fields can be told from zero and null.
type jsonInput struct {
	jsonRecord
	Partition *int32          `json:"partition"`
	Timestamp *int64          `json:"timestamp"`
	Key       json.RawMessage `json:"key"`
	Value     json.RawMessage `json:"value"`

	// These two identify a line of "quarantine export --output json", whose keys and values are base64.
	ProducerID    *int64 `json:"producer_id"`
	Transactional *bool  `json:"transactional"`
}

// maxTimestamp is the largest timestamp that franz-go can produce, which converts to nanoseconds.
const maxTimestamp = (1<<63 - 1) / int64(time.Millisecond)

// ParseJSON is the inverse of AppendJSON, except that it ignores the topic, the offset and the
// timestamp type. Only the value is required. The partition is -1 if the line has none. A key
// or value that is neither a string nor null stands for its own JSON text.
func ParseJSON(line []byte) (*kgo.Record, error) {
	in, err := decodeJSON(line)
	if err != nil {
		return nil, err
	}
	r := &kgo.Record{Partition: -1}
	if in.Partition != nil {
		r.Partition = *in.Partition
	}
	if ms := in.Timestamp; ms != nil {
		if *ms < -1 || *ms > maxTimestamp {
			return nil, fmt.Errorf("timestamp %d is out of range; want Unix milliseconds", *ms)
		}
		r.Timestamp = time.UnixMilli(*ms)
	}
	if in.Value == nil && in.ValueBase64 == "" {
		return nil, errors.New(`the field "value" is missing; a tombstone has "value":null`)
	}
	decode := func(name string, text *string, encoded string) []byte {
		if in.ProducerID != nil && text != nil && *text != "" && encoded == "" {
			text, encoded = nil, *text
		}
		b, errField := decodeField(name, text, encoded)
		if err == nil {
			err = errField
		}
		return b
	}
	r.Key, r.Value = decode("key", textOf(in.Key), in.KeyBase64), decode("value", textOf(in.Value), in.ValueBase64)
	for _, h := range in.Headers {
		if h.KeyBase64 != nil {
			h.Key = string(h.KeyBase64)
		}
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: h.Key, Value: decode("headers.value", h.Value, h.ValueBase64)})
	}
	return r, err
}

// textOf returns a string's content, nil for null or an absent field, and any other value as it is.
func textOf(value json.RawMessage) (text *string) {
	if value != nil && json.Unmarshal(value, &text) != nil {
		return new(string(value))
	}
	return text
}

// decodeJSON decodes a line that holds exactly one object without unknown fields.
func decodeJSON(line []byte) (in jsonInput, err error) {
	if !utf8.Valid(line) { // the decoder would replace the invalid bytes
		return in, errors.New("invalid UTF-8; put binary data in key_base64 or value_base64")
	}
	line = bytes.TrimSpace(line)
	if !bytes.HasPrefix(line, []byte("{")) {
		return in, errors.New(`want a JSON object, such as {"key":"teapot","value":"10"}`)
	}
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	var wrongType *json.UnmarshalTypeError
	switch err := decoder.Decode(&in); {
	case errors.As(err, &wrongType):
		return in, fmt.Errorf("the field %q cannot be a JSON %s", strings.TrimPrefix(wrongType.Field, "jsonRecord."), wrongType.Value)
	case err != nil:
		return in, fmt.Errorf("invalid JSON record: %s", strings.TrimPrefix(err.Error(), "json: "))
	case decoder.InputOffset() < int64(len(line)):
		return in, errors.New("text follows the JSON object; want one object per line")
	case (in.ProducerID == nil) != (in.Transactional == nil):
		return in, errors.New(`want both "producer_id" and "transactional", as from quarantine export, or neither`)
	}
	if bytes.Contains(line, []byte(`\u`)) {
		if _, isValid := AppendUnescapedJSON(nil, line); !isValid { // the decoder has replaced it
			return in, errors.New("a string has half of a surrogate pair; put binary data in key_base64 or value_base64")
		}
	}
	return in, nil
}

// decodeField is the inverse of encodeField.
func decodeField(name string, text *string, encoded string) ([]byte, error) {
	switch {
	case text != nil && encoded != "":
		return nil, fmt.Errorf("both %s and %s_base64 are set", name, name)
	case text != nil:
		return []byte(*text), nil
	case encoded == "":
		return nil, nil
	}
	b, err := base64.StdEncoding.Strict().DecodeString(encoded)
	if err != nil {
		return nil, fmt.Errorf("%s_base64: %w", name, err)
	}
	return b, nil
}
