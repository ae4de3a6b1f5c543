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
	Value     json.RawMessage `json:"value"`
}

// maxTimestamp is the largest timestamp that franz-go can produce, which converts to nanoseconds.
const maxTimestamp = (1<<63 - 1) / int64(time.Millisecond)

// ParseJSON is the inverse of AppendJSON, except that it ignores the topic, the offset and the
// timestamp type. Only the value is required. The partition is -1 if the line has none.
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
	var value *string
	switch {
	case in.Value == nil && in.ValueBase64 == "":
		return nil, errors.New(`the field "value" is missing; a tombstone has "value":null`)
	case in.Value != nil && json.Unmarshal(in.Value, &value) != nil:
		return nil, errors.New(`the field "value" must be a string or null`)
	}
	decode := func(name string, text *string, encoded string) []byte {
		b, errField := decodeField(name, text, encoded)
		if err == nil {
			err = errField
		}
		return b
	}
	r.Key, r.Value = decode("key", in.Key, in.KeyBase64), decode("value", value, in.ValueBase64)
	for _, h := range in.Headers {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: h.Key, Value: decode("headers.value", h.Value, h.ValueBase64)})
	}
	return r, err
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
	b, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, fmt.Errorf("%s_base64: %w", name, err)
	}
	return b, nil
}
