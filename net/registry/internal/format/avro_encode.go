package format

import (
	"encoding/binary"
	"errors"
	"strings"

	"github.com/twmb/avro"
)

func (s *avroSchema) encoder(string) (EncodeFunc, error) {
	// The library gets one text that also defines the imported types. Without properties it has no
	// logical types, so the encoder reads what decode writes. It rejects some aliases and defaults
	// that Apache Avro accepts. Without defaults, documents must have all fields.
	p := avroPrinter{omitProperties: true, omitAliases: true, omitDefaults: checkDefaults(s.root, nil) != nil}
	codec, err := avro.Parse(p.print(s.root, nil), avro.WithLaxNames(nil))
	if err != nil && !p.omitDefaults {
		p.omitDefaults = true
		codec, err = avro.Parse(p.print(s.root, nil), avro.WithLaxNames(nil))
	}
	if err != nil {
		return nil, err
	}
	return func(dst, document []byte) ([]byte, error) {
		var value any
		if err := codec.DecodeJSON(document, &value, avro.TaggedUnions(), avro.RejectUnknownKeys()); err != nil {
			return nil, errors.New(abbreviate(strings.TrimPrefix(strings.TrimPrefix(err.Error(), "avro json: "), "avro: ")))
		}
		payload, err := codec.Encode(value)
		if err != nil {
			return nil, err
		}
		if s.root.kind == "bytes" {
			_, n := binary.Varint(payload)
			payload = payload[n:]
		}
		return append(dst, payload...), nil
	}, nil
}
