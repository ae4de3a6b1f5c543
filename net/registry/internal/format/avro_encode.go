package format

import (
	"encoding/binary"

	"github.com/twmb/avro"
)

func (s *avroSchema) encoder(string) (EncodeFunc, error) {
	// The library gets one text that also defines the types of the references.
	standalone := avroSchema{root: s.root}
	codec, err := avro.Parse(standalone.text(false), avro.WithLaxNames(nil))
	if err != nil {
		return nil, err
	}
	return func(dst, document []byte) ([]byte, error) {
		var value any
		if err := codec.DecodeJSON(document, &value, avro.TaggedUnions(), avro.RejectUnknownKeys()); err != nil {
			return nil, err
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
