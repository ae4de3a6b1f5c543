package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// decode converts a payload to Protobuf's JSON mapping.
func (s *protoSchema) decode(payload []byte, opts DecodeOptions) ([]byte, error) {
	types, payload, err := s.readIndexes(payload)
	if err != nil {
		return nil, err
	}
	descriptor, meter := types[0], s.measure(types[0], payload, opts)
	if len(types) > 1 {
		other := s.measure(types[1], payload, opts)
		switch {
		case other.hasMismatch:
		case meter.hasMismatch:
			descriptor, meter = types[1], other
		case opts.OnAmbiguity != nil:
			opts.OnAmbiguity(string(types[0].FullName()), string(types[1].FullName()))
		}
	}
	message, err := meter.unmarshal(descriptor, payload, 0)
	if err != nil {
		return nil, err
	}
	options := protojson.MarshalOptions{Resolver: s.types, EmitDefaultValues: opts.ProtoDefaults, UseProtoNames: opts.ProtoNames}
	spaced, err := options.Marshal(message)
	if err != nil {
		return nil, protoError(err)
	}
	var compact bytes.Buffer // protojson varies its whitespace between builds
	if err := json.Compact(&compact, spaced); err != nil || opts.LogicalTypes != LogicalText || !s.hasLogicalTypes() {
		return compact.Bytes(), err
	}
	return protoRewriter{s, logicalToText}.rewrite(descriptor, compact.Bytes())
}

func (s *protoSchema) encoder(name string, logical LogicalTypes, _ func(string)) (EncodeFunc, error) {
	descriptor, err := s.findMessage(strings.TrimPrefix(name, "."))
	if err != nil {
		return nil, err
	}
	indexes, viaLibrary := s.indexesOf(descriptor), s.libraryEncoder(logical)
	direct := newProtoDirect(descriptor, viaLibrary)
	return func(dst, document []byte) ([]byte, error) {
		root, err := parseDocument(document)
		if err != nil {
			return nil, errors.New(abbreviate(err.Error()))
		}
		dst = append(slices.Grow(dst, len(document)), indexes...)
		if encoded, ok := direct.encode(dst, root); ok {
			return encoded, nil
		}
		return viaLibrary(dst, descriptor, root)
	}, nil
}

// protoEncodeFunc appends a message of the given type.
type protoEncodeFunc func(dst []byte, descriptor protoreflect.MessageDescriptor, document datum) ([]byte, error)

// libraryEncoder returns an encoder that checks the scalars, and leaves the rest to protojson.
func (s *protoSchema) libraryEncoder(logical LogicalTypes) protoEncodeFunc {
	rewriter := protoRewriter{s, func(at protoSlot, d datum) ([]byte, error) {
		if at.isLogical() && logical != LogicalRaw {
			return logicalFromText(at, d)
		}
		return []byte(d.raw), at.checkScalar(d)
	}}
	return func(dst []byte, descriptor protoreflect.MessageDescriptor, root datum) ([]byte, error) {
		document, err := rewriter.append(nil, protoSlot{message: descriptor}, root, 0)
		if err != nil {
			return nil, errors.New(abbreviate(err.Error()))
		}
		message := dynamicpb.NewMessage(descriptor)
		err = protojson.UnmarshalOptions{Resolver: s.types, RecursionLimit: maxDataDepth}.Unmarshal(document, message)
		if err != nil {
			return nil, protoError(err)
		}
		// Equal keys must have equal bytes, to reach the same partition.
		return proto.MarshalOptions{Deterministic: true}.MarshalAppend(dst, message)
	}
}

// findMessage returns the file's message of the given name, which may omit the package.
func (s *protoSchema) findMessage(name string) (protoreflect.MessageDescriptor, error) {
	var names []string
	for queue := elements(s.file.Messages()); len(queue) > 0; queue = queue[1:] {
		switch m := queue[0]; {
		case m.IsMapEntry():
		case name == "" || name == string(m.FullName()) || name == localName(m):
			return m, nil
		default:
			names, queue = append(names, string(m.FullName())), append(queue, elements(m.Messages())...)
		}
	}
	if len(names) == 0 {
		return nil, errors.New("the schema has no message type")
	}
	return nil, fmt.Errorf("the schema has no message type %q, only %s", name, abbreviate(strings.Join(names, ", ")))
}

// protoError removes the library's prefix, whose space it varies between builds, and the position
// in the document, which reads like a line number of the user's input.
func protoError(err error) error {
	text := strings.TrimPrefix(strings.ReplaceAll(err.Error(), "\u00a0", " "), "proto: ")
	if before, rest, ok := strings.Cut(text, "(line "); ok && (before == "" || before == "syntax error ") {
		_, text, _ = strings.Cut(rest, "): ")
	}
	return errors.New(abbreviate(text))
}
