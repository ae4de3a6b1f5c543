package format

import (
	"bytes"
	"encoding/binary"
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
func (s *protoSchema) decode(payload []byte) ([]byte, error) {
	descriptor, payload, err := s.readIndexes(payload)
	if err != nil {
		return nil, err
	}
	d := protoDecoder{types: s.types}
	message, err := d.unmarshal(descriptor, payload, 0)
	if err != nil {
		return nil, err
	}
	spaced, err := protojson.MarshalOptions{Resolver: s.types}.Marshal(message)
	if err != nil {
		return nil, protoError(err)
	}
	var compact bytes.Buffer // protojson varies its whitespace between builds
	err = json.Compact(&compact, spaced)
	return compact.Bytes(), err
}

// readIndexes reads the path of the message type: a count, and that many indexes into the nested
// lists of messages. A count of zero stands for the file's first message.
func (s *protoSchema) readIndexes(payload []byte) (m protoreflect.MessageDescriptor, rest []byte, err error) {
	d := avroDecoder{in: payload} // the indexes are zigzag varints, like Avro's integers
	count := d.long()
	for i, list := int64(0), s.file.Messages(); i < max(count, 1); i, list = i+1, m.Messages() {
		var index int64
		if count != 0 {
			index = d.long()
		}
		if d.err != nil || count < 0 || index < 0 || index >= int64(list.Len()) {
			return nil, nil, errors.New("the message indexes name no message type")
		}
		m = list.Get(int(index))
	}
	return m, d.in, nil
}

func appendIndexes(dst []byte, m protoreflect.MessageDescriptor) []byte {
	var path []int
	for ok := true; ok; m, ok = m.Parent().(protoreflect.MessageDescriptor) {
		path = append(path, m.Index())
	}
	if slices.Equal(path, []int{0}) {
		return append(dst, 0)
	}
	dst = binary.AppendVarint(dst, int64(len(path)))
	for _, index := range slices.Backward(path) {
		dst = binary.AppendVarint(dst, int64(index))
	}
	return dst
}

// maxAnyDepth bounds nested Any values. Each level holds another copy of the data, and the library's
// recursion limit starts again in each.
const maxAnyDepth = 16

// protoDecoder unmarshals a message, and checks that converting it to JSON has a bounded cost.
type protoDecoder struct {
	types *dynamicpb.Types
	names int // bytes of the field and enum value names that the JSON repeats
}

func (d *protoDecoder) unmarshal(descriptor protoreflect.MessageDescriptor, data []byte, anyDepth int) (proto.Message, error) {
	message := dynamicpb.NewMessage(descriptor)
	if err := (proto.UnmarshalOptions{Resolver: d.types, RecursionLimit: maxDataDepth}).Unmarshal(data, message); err != nil {
		return nil, protoError(err)
	}
	var err error
	anyMessage(message, func(m protoreflect.Message) bool {
		err = d.check(m, anyDepth)
		return err != nil
	})
	return message, err
}

func (d *protoDecoder) check(m protoreflect.Message, anyDepth int) error {
	for field, value := range m.Range {
		d.names += len(field.JSONName())
		switch {
		case field.IsList() && field.Enum() != nil:
			for _, item := range elements(value.List()) {
				d.countEnumName(field, item)
			}
		case field.IsMap() && field.MapValue().Enum() != nil:
			for _, item := range value.Map().Range {
				d.countEnumName(field.MapValue(), item)
			}
		case field.Enum() != nil:
			d.countEnumName(field, value)
		}
	}
	if d.names > maxDecodedBytes {
		return fmt.Errorf("the value has more than %d bytes as JSON", maxDecodedBytes)
	}
	if m.Descriptor().FullName() != "google.protobuf.Any" {
		return nil
	}
	if anyDepth == maxAnyDepth {
		return fmt.Errorf("the value has more than %d nested Any messages", maxAnyDepth)
	}
	fields := m.Descriptor().Fields()
	inner, err := d.types.FindMessageByURL(m.Get(fields.ByNumber(1)).String())
	if err != nil {
		return nil // protojson reports an unknown type, unless the message is empty
	}
	_, err = d.unmarshal(inner.Descriptor(), m.Get(fields.ByNumber(2)).Bytes(), anyDepth+1)
	return err
}

func (d *protoDecoder) countEnumName(field protoreflect.FieldDescriptor, value protoreflect.Value) {
	if known := field.Enum().Values().ByNumber(value.Enum()); known != nil {
		d.names += len(known.Name())
	}
}

func (s *protoSchema) encoder(name string) (EncodeFunc, error) {
	descriptor, err := s.findMessage(strings.TrimPrefix(name, "."))
	if err != nil {
		return nil, err
	}
	return func(dst, document []byte) ([]byte, error) {
		message := dynamicpb.NewMessage(descriptor)
		err := protojson.UnmarshalOptions{Resolver: s.types, RecursionLimit: maxDataDepth}.Unmarshal(document, message)
		if err != nil {
			return nil, protoError(err)
		}
		// Equal keys must have equal bytes, to reach the same partition.
		return proto.MarshalOptions{Deterministic: true}.MarshalAppend(appendIndexes(dst, descriptor), message)
	}, nil
}

// findMessage returns the file's message of the given name, which may omit the package.
func (s *protoSchema) findMessage(name string) (protoreflect.MessageDescriptor, error) {
	var names []string
	for queue := elements(s.file.Messages()); len(queue) > 0; queue = queue[1:] {
		if m := queue[0]; name == "" || name == string(m.FullName()) || name == localName(m) {
			return m, nil
		} else if !m.IsMapEntry() {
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
