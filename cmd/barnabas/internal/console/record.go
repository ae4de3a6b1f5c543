package console

import (
	"bytes"
	"encoding/json"
	"fmt"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The limits on what is shown of a record.
const (
	maxValueBytes  = 16 << 10
	maxKeyBytes    = 1 << 10 // also of a header's key and value
	maxBinaryBytes = 256
	maxHeaders     = 32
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
}

func newRecordView(r *kgo.Record) recordView {
	v := recordView{
		Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(), Key: newPayload(r.Key, maxKeyBytes),
		Value: newPayload(r.Value, maxValueBytes), HeaderCount: len(r.Headers), IsTransactional: r.Attrs.IsTransactional(),
	}
	for _, h := range r.Headers[:min(len(r.Headers), maxHeaders)] {
		v.Headers = append(v.Headers, [2]*payload{newPayload([]byte(h.Key), maxKeyBytes), newPayload(h.Value, maxKeyBytes)})
	}
	return v
}

// newPayload returns nil for null.
func newPayload(data []byte, limit int) *payload {
	if data == nil {
		return nil
	}
	shown := data
	if len(data) > limit {
		shown = trimPartialRune(data[:limit])
	}
	isControl := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if !utf8.Valid(shown) || bytes.ContainsFunc(shown, isControl) {
		shown = data[:min(len(data), maxBinaryBytes)]
		return &payload{"binary", fmt.Sprintf("% x", shown), len(data), len(shown)}
	}
	p := &payload{"text", string(shown), len(data), len(shown)}
	if start := bytes.TrimSpace(shown); len(start) > 0 && (start[0] == '{' || start[0] == '[') && json.Valid(data) {
		p.Format = "json"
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
