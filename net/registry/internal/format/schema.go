// Package format parses Avro, Protobuf and JSON Schema, checks their compatibility, and converts
// record data between each format and JSON.
//
// The package does no I/O: the caller resolves references, and a schema can name no file or URL that
// is then read. All functions and methods are safe for concurrent use, and their cost is bounded.
package format

import (
	"crypto/sha256"
	"errors"
	"fmt"
)

// Type is a schema format, spelled as in the REST API's schemaType.
type Type string

// The supported formats.
const (
	Avro     Type = "AVRO"
	Protobuf Type = "PROTOBUF"
	JSON     Type = "JSON"
)

// Source is an unparsed schema with its resolved references.
type Source struct {
	Type       Type   // empty means Avro
	Text       string // for Protobuf, a .proto file or a base64 FileDescriptorProto
	References []Reference
}

// Reference is a schema that another one uses. A schema that is referenced along several paths
// should be the same *Source on each, so that it is parsed and counted once.
type Reference struct {
	Name   string // an Avro type name, a Protobuf import path, or a JSON Schema URL
	Source *Source
}

// Options control Parse.
type Options struct {
	// Lenient is for schemas that a registry has already accepted: stored, imported or fetched ones.
	// It skips the checks that other registries may not make, and raises the limits.
	Lenient bool
	// SkipValidation skips the same checks, but keeps the limits.
	SkipValidation bool
}

// Every error of Parse matches one of these with errors.Is. Its text is only the reason.
var (
	ErrInvalid  = errors.New("invalid schema")
	ErrTooLarge = errors.New("schema exceeds a limit")
)

type parseError struct {
	kind   error
	reason string
}

func (e *parseError) Error() string { return e.reason }
func (e *parseError) Unwrap() error { return e.kind }

func invalidf(format string, args ...any) error {
	return &parseError{ErrInvalid, abbreviate(fmt.Sprintf(format, args...))}
}

func tooLargef(format string, args ...any) error {
	return &parseError{ErrTooLarge, abbreviate(fmt.Sprintf(format, args...))}
}

// Schema is a parsed schema. It is immutable.
type Schema struct {
	typ    Type
	size   int
	parsed parsed
}

// parsed is what each format implements.
type parsed interface {
	text(normalize bool) string
	// checkReads compares the receiver, as the reader, with a writer of the same format.
	checkReads(writer parsed, b *budget) []incompatibility
	decode(payload []byte, opts DecodeOptions) ([]byte, error)
	encoder(message string, logical LogicalTypes, warn func(string)) (EncodeFunc, error)
}

// Parse parses and validates a schema and all that it references.
func Parse(src Source, opts Options) (_ *Schema, err error) {
	defer recoverAs(&err, invalidf)
	if src.Type == "" {
		src.Type = Avro
	}
	lim := limitsFor(opts)
	refs, size, err := transitiveReferences(&src, lim)
	if err != nil {
		return nil, err
	}
	s := &Schema{typ: src.Type, size: size}
	switch src.Type {
	case Avro:
		s.parsed, err = parseAvro(src.Text, refs, lim)
	case Protobuf:
		s.parsed, err = parseProtobuf(&src, refs, lim)
	case JSON:
		s.parsed, err = parseJSONSchema(&src, refs, lim)
	default:
		err = invalidf("unsupported schema type %q", src.Type)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// Type returns the schema's format.
func (s *Schema) Type() Type { return s.typ }

// Size returns the length of the source texts, including references. A parsed schema occupies
// roughly 10 to 50 times as much memory.
func (s *Schema) Size() int { return s.size }

// Text returns the text to store and to serve: the schema without insignificant formatting. With
// normalize, whatever has no significant order is also sorted. Parsing the result with the same
// references gives the same Text again.
func (s *Schema) Text(normalize bool) string {
	if p, ok := s.parsed.(*protoSchema); ok && p.droppedOptions != "" {
		return p.submitted // the printed text would lack those options
	}
	return s.parsed.text(normalize)
}

// Identity is a hash of a schema's type and Text.
type Identity [sha256.Size]byte

// Identity returns the key for deduplication and lookup. It does not cover the references: two
// registrations are the same schema if their identities and their reference lists are equal.
func (s *Schema) Identity(normalize bool) Identity {
	text := s.Text(normalize)
	if p, ok := s.parsed.(*protoSchema); ok && p.droppedOptions != "" {
		text = p.text(normalize) + p.droppedOptions
	}
	return sha256.Sum256([]byte(string(s.typ) + "\x00" + text))
}

// HasField reports whether the top-level record, object or first message has a field of this name.
func (s *Schema) HasField(name string) bool {
	switch p := s.parsed.(type) {
	case *avroSchema:
		return p.root.fieldByName[name] != nil
	case *jsonSchema:
		return p.root != nil && p.root.properties[name] != nil
	case *protoSchema:
		messages := p.file.Messages()
		return messages.Len() > 0 && messages.Get(0).Fields().ByTextName(name) != nil
	}
	return false
}

// Serialized returns the response to format=serialized: a base64 FileDescriptorProto for Protobuf,
// and Text(false) for the other formats.
func (s *Schema) Serialized() string {
	if p, ok := s.parsed.(*protoSchema); ok {
		return p.serialized
	}
	return s.Text(false)
}

// recoverAs turns a panic into an error. Parsing libraries see untrusted input here, and a bug in
// one must not end the broker that shares the process.
func recoverAs(err *error, errorf func(string, ...any) error) {
	if p := recover(); p != nil {
		*err = errorf("%s: %v", internalError, p)
	}
}

const internalError = "internal error"
