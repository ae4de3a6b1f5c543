package format

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// The memory that the library needs to hold a part of a message and convert it to JSON.
const (
	bytesPerMessage = 700
	bytesPerField   = 150
	bytesPerElement = 100 // of a packed field
	bytesPerJSON    = 4   // for each byte of the output
)

// maxAnyDepth bounds nested Any values. Each level holds another copy of the data, and the library's
// recursion limit starts again in each.
const maxAnyDepth = 16

const anyTypeName = "google.protobuf.Any"

// protoMeter estimates the cost of decoding from the wire format, before the library builds anything:
// two bytes of input can be a whole message.
type protoMeter struct {
	types *dynamicpb.Types
	opts  DecodeOptions

	memory, jsonBytes int
	hasMismatch       bool // the data is malformed, or has a field that its type does not
	hasAny            bool
	err               error
}

func (s *protoSchema) measure(m protoreflect.MessageDescriptor, data []byte, opts DecodeOptions) *protoMeter {
	p := &protoMeter{types: s.types, opts: opts}
	p.message(m, data, 0)
	return p
}

func (p *protoMeter) charge(memory, jsonBytes int) {
	p.memory, p.jsonBytes = p.memory+memory+bytesPerJSON*jsonBytes, p.jsonBytes+jsonBytes
	if p.jsonBytes > p.opts.maxJSONBytes() {
		p.err = p.opts.jsonTooLarge()
	} else if p.memory > p.opts.memory() {
		p.err = fmt.Errorf("%w: it needs more than %d bytes of memory", ErrValueTooLarge, p.opts.memory())
	}
}

// message measures fields up to the end of data or of a group, and returns the data that follows.
func (p *protoMeter) message(m protoreflect.MessageDescriptor, data []byte, depth int) []byte {
	if p.charge(bytesPerMessage, 0); depth > maxDataDepth {
		p.err = fmt.Errorf("the value exceeds the recursion depth of %d", maxDataDepth)
	}
	for i := 0; p.opts.ProtoDefaults && i < m.Fields().Len(); i++ {
		p.charge(0, len(m.Fields().Get(i).Name())+len(`"":false,`))
	}
	p.hasAny = p.hasAny || m.FullName() == anyTypeName
	for len(data) > 0 && p.err == nil {
		number, wire, n := protowire.ConsumeTag(data)
		if n < 0 {
			p.hasMismatch = true
			return nil
		}
		if data = data[n:]; wire == protowire.EndGroupType {
			break
		}
		f := p.field(m, number, wire)
		if f != nil {
			p.charge(bytesPerField, len(f.JSONName()))
		}
		if f != nil && wire == protowire.StartGroupType {
			data = p.message(f.Message(), data, depth+1)
			continue
		}
		if n = protowire.ConsumeFieldValue(number, wire, data); n < 0 {
			p.hasMismatch = true
			return nil
		}
		value := data[:n]
		if data = data[n:]; wire == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		switch {
		case f == nil:
			p.hasMismatch = true
			p.charge(2*(protowire.SizeTag(number)+n), 0)
		case f.Message() != nil:
			p.message(f.Message(), value, depth+1)
		default:
			p.scalars(f, value)
		}
	}
	return data
}

// unmarshal builds a message that has been measured. It then measures the values of its Any
// messages, whose types are known only once the library has merged repeated occurrences.
func (p *protoMeter) unmarshal(m protoreflect.MessageDescriptor, data []byte, anyDepth int) (proto.Message, error) {
	if p.err != nil {
		return nil, p.err
	}
	message := dynamicpb.NewMessage(m)
	if err := (proto.UnmarshalOptions{Resolver: p.types, RecursionLimit: maxDataDepth}).Unmarshal(data, message); err != nil {
		return nil, protoError(err)
	}
	var err error
	if p.hasAny {
		anyMessage(message, func(inner protoreflect.Message) bool {
			err = p.checkAny(inner, anyDepth)
			return err != nil
		})
	}
	return message, err
}

func (p *protoMeter) checkAny(m protoreflect.Message, anyDepth int) error {
	if m.Descriptor().FullName() != anyTypeName {
		return nil
	}
	if anyDepth == maxAnyDepth {
		return fmt.Errorf("the value has more than %d nested Any messages", maxAnyDepth)
	}
	fields := m.Descriptor().Fields()
	inner, err := p.types.FindMessageByURL(m.Get(fields.ByNumber(1)).String())
	if err != nil {
		return nil // protojson reports an unknown type, unless the message is empty
	}
	value := m.Get(fields.ByNumber(2)).Bytes()
	p.message(inner.Descriptor(), value, 0)
	_, err = p.unmarshal(inner.Descriptor(), value, anyDepth+1)
	return err
}

// field returns nil for what the library keeps as an unknown field.
func (p *protoMeter) field(m protoreflect.MessageDescriptor, n protowire.Number, wire protowire.Type) protoreflect.FieldDescriptor {
	f := m.Fields().ByNumber(n)
	if f == nil {
		extension, err := p.types.FindExtensionByNumber(m.FullName(), n)
		if err != nil {
			return nil
		}
		f = extension.TypeDescriptor()
	}
	isPacked := wire == protowire.BytesType && f.IsList() && f.Message() == nil
	if wire != wireTypeOf(f.Kind()) && !isPacked {
		return nil
	}
	return f
}

// scalars measures one value, or all of a packed field.
func (p *protoMeter) scalars(f protoreflect.FieldDescriptor, data []byte) {
	wire := wireTypeOf(f.Kind())
	switch f.Kind() {
	case protoreflect.BytesKind:
		p.charge(len(data), len(data)*4/3)
		return
	case protoreflect.StringKind:
		p.charge(len(data), escapedSize(data))
		return
	}
	for len(data) > 0 && p.err == nil {
		n := protowire.ConsumeFieldValue(f.Number(), wire, data)
		if n < 0 {
			p.hasMismatch = true
			return
		}
		if p.charge(bytesPerElement, 3*n); f.Enum() != nil {
			number, _ := protowire.ConsumeVarint(data)
			if known := f.Enum().Values().ByNumber(protoreflect.EnumNumber(number)); known != nil {
				p.charge(0, len(known.Name()))
			}
		}
		data = data[n:]
	}
}

func wireTypeOf(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.MessageKind, protoreflect.StringKind, protoreflect.BytesKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	}
	return protowire.VarintType
}
