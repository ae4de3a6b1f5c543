package text

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// jsonRecord is the JSON form of a record. A key or value that is not valid UTF-8 goes into its
// _base64 field instead, so that no byte is lost.
type jsonRecord struct {
	Topic         string       `json:"topic"`
	Partition     int32        `json:"partition"`
	Offset        int64        `json:"offset"`
	Timestamp     int64        `json:"timestamp"`
	TimestampType string       `json:"timestamp_type"`
	Key           *string      `json:"key"`
	KeyBase64     string       `json:"key_base64,omitempty"`
	Value         *string      `json:"value"`
	ValueBase64   string       `json:"value_base64,omitempty"`
	Headers       []jsonHeader `json:"headers"`
}

type jsonHeader struct {
	Key         string  `json:"key"`
	KeyBase64   []byte  `json:"key_base64,omitempty"` // replaces Key, which then only approximates it
	Value       *string `json:"value"`
	ValueBase64 string  `json:"value_base64,omitempty"`
}

// AppendJSON appends the record as one line of JSON.
func AppendJSON(b []byte, r *kgo.Record) []byte {
	o := jsonRecord{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Timestamp: r.Timestamp.UnixMilli(),
		TimestampType: "CreateTime", Headers: []jsonHeader{},
	}
	if r.Attrs.TimestampType() == 1 {
		o.TimestampType = "LogAppendTime"
	}
	o.Key, o.KeyBase64 = encodeField(r.Key)
	o.Value, o.ValueBase64 = encodeField(r.Value)
	for _, h := range r.Headers {
		to := jsonHeader{Key: h.Key}
		if !utf8.ValidString(h.Key) {
			to.KeyBase64 = []byte(h.Key)
		}
		to.Value, to.ValueBase64 = encodeField(h.Value)
		o.Headers = append(o.Headers, to)
	}
	var w bytes.Buffer
	encoder := json.NewEncoder(&w)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(o)
	return append(b, w.Bytes()...)
}

func encodeField(bytes []byte) (text *string, encoded string) {
	switch {
	case bytes == nil:
		return nil, ""
	case utf8.Valid(bytes):
		s := string(bytes)
		return &s, ""
	}
	return nil, base64.StdEncoding.EncodeToString(bytes)
}
