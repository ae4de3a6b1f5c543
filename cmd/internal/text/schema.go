package text

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/serde"
)

// ParseSchema parses the name of a schema: none, topic, an id or SUBJECT[:VERSION]. topicSubject is
// TOPIC-key or TOPIC-value. The selector is nil for none.
func ParseSchema(word, topicSubject string) (*serde.Selector, error) {
	colon := strings.LastIndexByte(word, ':')
	suffix := word[colon+1:]
	number, err := strconv.ParseInt(suffix, 10, 32)
	isNumber := err == nil || errors.Is(err, strconv.ErrRange)
	switch {
	case word == "none":
		return nil, nil
	case word == "topic":
		return &serde.Selector{Subject: topicSubject}, nil
	case word == "" || isNumber && (err != nil || number < 1 || colon == 0):
		return nil, errors.New("want none, topic, an id or SUBJECT[:VERSION]; ids and versions start at 1")
	case isNumber && colon < 0:
		return &serde.Selector{ID: int(number), Subject: topicSubject}, nil
	case colon > 0 && (isNumber || suffix == "latest"):
		return &serde.Selector{Subject: word[:colon], Version: int(number)}, nil
	}
	return &serde.Selector{Subject: word}, nil
}

// EncodeField converts r's key or value in place, from JSON to a registry's wire format. header is
// serde.KeyHeader or serde.ValueHeader. Null stays null, since a tombstone has no schema.
func EncodeField(encoder *serde.Encoder, r *kgo.Record, field *[]byte, header string) error {
	if *field == nil {
		return nil
	}
	encoded, err := encoder.Encode(*field)
	if err != nil {
		return err
	}
	*field = encoded
	// Consumers prefer a schema in the header, which reloaded input may still have.
	r.Headers = slices.DeleteFunc(r.Headers, func(h kgo.RecordHeader) bool { return h.Key == header })
	return nil
}
