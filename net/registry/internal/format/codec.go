package format

import (
	"cmp"
	"errors"
	"fmt"
)

// LogicalTypes says how JSON spells decimals, dates, times and UUIDs.
type LogicalTypes string

// With any other value, a decoder writes the raw form, and an encoder accepts both.
const (
	LogicalRaw  LogicalTypes = "raw"  // as their underlying types
	LogicalText LogicalTypes = "text" // as people write them
)

// DecodeOptions control Decode.
type DecodeOptions struct {
	LogicalTypes LogicalTypes
	BareUnions   bool // the value of an Avro union does not name its branch
	MaxMemory    int  // roughly bounds the working memory in bytes; 0 means 1 GiB

	ProtoDefaults bool // write the fields that have their default value and no presence
	ProtoNames    bool // name fields as the schema does

	// OnAmbiguity, if set, is called if a Protobuf payload fits both types that its indexes can name.
	OnAmbiguity func(chosen, other string)
}

func (o DecodeOptions) memory() int { return cmp.Or(o.MaxMemory, 1<<30) }

// maxJSONBytes leaves room for the copies that a growing buffer makes.
func (o DecodeOptions) maxJSONBytes() int { return min(maxDecodedBytes, o.memory()/4) }

func (o DecodeOptions) jsonTooLarge() error {
	return fmt.Errorf("%w: it has more than %d bytes as JSON", ErrValueTooLarge, o.maxJSONBytes())
}

// ErrValueTooLarge matches the errors for a value that may be valid, but exceeds a limit.
var ErrValueTooLarge = errors.New("the value is too large to decode")

var errDataDepth = fmt.Errorf("the value is nested more than %d levels deep", maxDataDepth)

// Decode converts a record's payload, which is what follows the schema id in Confluent's wire
// format, to one line of JSON. A Protobuf payload starts with the message indexes.
func (s *Schema) Decode(payload []byte, opts DecodeOptions) (_ []byte, err error) {
	defer recoverAs(&err, fmt.Errorf)
	return s.parsed.decode(payload, opts)
}

// EncodeFunc validates a JSON document, and appends it to dst as a payload that Decode accepts.
type EncodeFunc func(dst, document []byte) ([]byte, error)

// Encoder returns the schema's encoder. For Protobuf, message names the message type, and
// defaults to the first of the file. For the other formats it must be empty.
func (s *Schema) Encoder(message string, logical LogicalTypes) (EncodeFunc, error) {
	return s.WarningEncoder(message, logical, func(string) {})
}

// WarningEncoder is Encoder, and calls warn for a valid document that is probably a mistake.
func (s *Schema) WarningEncoder(message string, logical LogicalTypes, warn func(string)) (_ EncodeFunc, err error) {
	defer recoverAs(&err, fmt.Errorf)
	if message != "" && s.typ != Protobuf {
		return nil, fmt.Errorf("a message type applies only to Protobuf, and the schema is %s", s.typ)
	}
	encode, err := s.parsed.encoder(message, logical, warn)
	if err != nil {
		return nil, err
	}
	return func(dst, document []byte) (_ []byte, err error) {
		defer recoverAs(&err, fmt.Errorf)
		return encode(dst, document)
	}, nil
}
