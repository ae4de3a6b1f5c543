package chaos

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/cli"
)

// matcher selects the part of a record that is its ID.
type matcher struct {
	part string // key, value, header or json
	name string // of the header, or the path of the JSON field
}

func parseMatcher(flag, text string) (matcher, error) {
	part, name, hasName := strings.Cut(text, ":")
	if (part == "key" || part == "value") && !hasName || (part == "header" || part == "json") && name != "" {
		return matcher{part, name}, nil
	}
	return matcher{}, cli.Usagef("invalid --%s %q; want key, value, header:NAME or json:FIELD", flag, text)
}

// String names the ID in a message.
func (m matcher) String() string {
	switch m.part {
	case "header":
		return fmt.Sprintf("header %q", m.name)
	case "json":
		return fmt.Sprintf("JSON field %q", m.name)
	}
	return m.part
}

// id returns a record's ID, and whether it has one. Of repeated headers, the last one applies.
func (m matcher) id(r *kgo.Record) (string, bool) {
	var id []byte
	switch m.part {
	case "key":
		id = r.Key
	case "value":
		id = r.Value
	case "header":
		id = lastHeader(r, m.name)
	case "json":
		return jsonField(r.Value, m.name)
	}
	return string(id), id != nil
}

func lastHeader(r *kgo.Record, name string) (value []byte) {
	for _, h := range r.Headers {
		if h.Key == name {
			value = h.Value
		}
	}
	return value
}

// jsonField returns a string's content, or the text of any other value, so that the number 17
// matches the key "17". Dots in the path select nested fields.
func jsonField(value json.RawMessage, path string) (string, bool) {
	const schemaPrefixBytes = 5 // a JSON Schema serializer writes a zero byte and the schema's id first
	if len(value) > schemaPrefixBytes && value[0] == 0 {
		value = value[schemaPrefixBytes:]
	}
	for name := range strings.SplitSeq(path, ".") {
		var fields map[string]json.RawMessage
		if json.Unmarshal(value, &fields) != nil || fields[name] == nil || string(fields[name]) == "null" {
			return "", false
		}
		value = fields[name]
	}
	return unquote(value), true
}

func unquote(value json.RawMessage) (text string) {
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}

// maxRecordBytes bounds the memory for one record.
const maxRecordBytes = 64 << 20

// decode reads the key, value and headers of a scanned record.
func decode(scanned *batches.Record) (r *kgo.Record, err error) {
	const headerOverhead = 64 // so that empty headers count too
	left := maxRecordBytes
	field := func() []byte {
		start, size := scanned.Field(max(left, 0))
		left -= size
		return bytes.Clone(start)
	}
	r = &kgo.Record{Key: field(), Value: field(), Timestamp: time.UnixMilli(scanned.Timestamp)}
	for n := scanned.HeaderCount(); n > 0 && left >= 0; n, left = n-1, left-headerOverhead {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: string(field()), Value: field()})
	}
	if left < 0 {
		return nil, fmt.Errorf("is larger than the limit of %d MiB", maxRecordBytes>>20)
	}
	return r, nil
}
