package format

import (
	"strings"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// WithoutExtensions returns the response to format=ignore_extensions: a Protobuf schema without its
// extensions, extension ranges and custom options, except for Confluent's options. For the other
// formats, and for a schema that is invalid without them, it returns Text(false).
func (s *Schema) WithoutExtensions() string {
	p, ok := s.parsed.(*protoSchema)
	if !ok {
		return s.Text(false)
	}
	d := protodesc.ToFileDescriptorProto(p.file)
	d.Extension = nil
	_ = protorange.Range(d.ProtoReflect(), func(v protopath.Values) error { // it returns no error
		if m, isMessage := v.Index(-1).Value.Interface().(protoreflect.Message); isMessage {
			clearExtensions(m)
		}
		return nil
	})
	text, err := printProto(d, p.imports, false)
	if err != nil {
		return p.stored
	}
	return text
}

// clearExtensions changes one element of a descriptor. Custom options are extensions of its options.
func clearExtensions(m protoreflect.Message) {
	if message, ok := m.Interface().(*descriptorpb.DescriptorProto); ok {
		message.Extension, message.ExtensionRange = nil, nil
	}
	if !strings.HasSuffix(string(m.Descriptor().Name()), "Options") {
		return
	}
	for field := range m.Range {
		if field.IsExtension() && !strings.HasPrefix(string(field.FullName()), "confluent.") {
			m.Clear(field)
		}
	}
}
