package format

import (
	"cmp"
	"encoding/base64"
	"math"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// protoDirect writes the wire format from a parsed document, which saves protojson's second parse
// and a dynamic message. It handles only the usual spellings of ordinary fields, and must write the
// same bytes as the library. It reports no errors: the library encodes or rejects whatever is left.
type protoDirect struct {
	root       *directMessage
	viaLibrary protoEncodeFunc // for single members, such as a map or a well-known type
}

func newProtoDirect(d protoreflect.MessageDescriptor, viaLibrary protoEncodeFunc) protoDirect {
	return protoDirect{newDirectMessage(d, map[protoreflect.FullName]*directMessage{}), viaLibrary}
}

// directMessage and directField cache their descriptors' properties, which are computed on each call.
type directMessage struct {
	descriptor protoreflect.MessageDescriptor
	fields     map[string]*directField // by JSON and text name; nil if the library must encode the message
}

type directField struct {
	number                        protowire.Number
	kind                          protoreflect.Kind
	oneof                         int // the index of the oneof, or -1
	isList, isPacked, hasPresence bool
	enum                          protoreflect.EnumValueDescriptors
	message                       *directMessage
}

// maxDirectDepth is far below maxDataDepth, which the library enforces.
const maxDirectDepth = 100

func newDirectMessage(d protoreflect.MessageDescriptor, known map[protoreflect.FullName]*directMessage) *directMessage {
	if m := known[d.FullName()]; m != nil {
		return m
	}
	m := &directMessage{descriptor: d}
	known[d.FullName()] = m
	at := protoSlot{message: d}
	if at.isLogical() || at.wellKnownName() != "" || d.IsMapEntry() {
		return m
	}
	fields := make(map[string]*directField)
	for _, f := range elements(d.Fields()) {
		hasAmbiguousName := fields[f.JSONName()] != nil || fields[f.TextName()] != nil
		if hasAmbiguousName || f.Cardinality() == protoreflect.Required {
			return m
		}
		field := &directField{
			number: f.Number(), kind: f.Kind(), oneof: -1, isList: f.IsList(), isPacked: f.IsPacked(), hasPresence: f.HasPresence(),
		}
		if oneof := f.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
			field.oneof = oneof.Index()
		}
		switch field.kind {
		case protoreflect.EnumKind:
			field.enum = f.Enum().Values()
		case protoreflect.MessageKind:
			field.message = newDirectMessage(f.Message(), known)
		}
		fields[f.JSONName()], fields[f.TextName()] = field, field
	}
	m.fields = fields
	return m
}

// encode appends the message, or reports false.
func (e protoDirect) encode(dst []byte, document datum) (_ []byte, ok bool) {
	if e.root.fields == nil {
		return nil, false
	}
	return e.appendMessage(dst, e.root, document, 0)
}

func (e protoDirect) appendMessage(dst []byte, m *directMessage, d datum, depth int) (_ []byte, ok bool) {
	if !d.isObject() || depth > maxDirectDepth {
		return nil, false
	}
	type member struct {
		*directField
		value *datum
	}
	members := make([]member, 0, 16)
	for i := range d.children {
		f := m.fields[d.children[i].name]
		if f == nil {
			return nil, false
		}
		members = append(members, member{f, &d.children[i]})
	}
	// The library writes the fields by number, and then the oneofs.
	slices.SortFunc(members, func(a, b member) int { return cmp.Or(a.oneof-b.oneof, int(a.number-b.number)) })
	for i, f := range members {
		isRepeated := i > 0 && (members[i-1].number == f.number || f.oneof >= 0 && members[i-1].oneof == f.oneof)
		if isRepeated {
			return nil, false
		}
		if dst, ok = e.appendMember(dst, m, f.directField, *f.value, depth); !ok {
			return nil, false
		}
	}
	return dst, true
}

func (e protoDirect) appendMember(dst []byte, parent *directMessage, f *directField, d datum, depth int) (_ []byte, ok bool) {
	values := []datum{d}
	if f.isList && d.isArray() {
		values = d.children
	}
	switch {
	case d.isNull() || f.isList != d.isArray():
	case f.message != nil && f.message.fields != nil:
		for _, value := range values {
			nested, ok := e.appendMessage(nil, f.message, value, depth+1)
			if !ok {
				return nil, false
			}
			dst = protowire.AppendBytes(protowire.AppendTag(dst, f.number, protowire.BytesType), nested)
		}
		return dst, true
	default:
		if out, ok := f.appendScalars(dst, values); ok {
			return out, true
		}
	}
	if d.depth() > maxDirectDepth { // the library would not count the levels above the member
		return nil, false
	}
	dst, err := e.viaLibrary(dst, parent.descriptor, datum{raw: "{}", children: []datum{d}}) // of an object, only the braces of raw are read
	return dst, err == nil
}

func (f *directField) appendScalars(dst []byte, values []datum) (_ []byte, ok bool) {
	var packed []byte
	for _, d := range values {
		var buffer [64]byte
		value, wireType := f.appendScalar(buffer[:0], d)
		isZero := !slices.ContainsFunc(value, func(c byte) bool { return c != 0 })
		switch {
		case value == nil:
			return nil, false
		case f.isList && f.isPacked:
			packed = append(packed, value...)
		case f.isList || f.hasPresence || !isZero:
			dst = append(protowire.AppendTag(dst, f.number, wireType), value...)
		}
	}
	if len(packed) > 0 {
		dst = protowire.AppendBytes(protowire.AppendTag(dst, f.number, protowire.BytesType), packed)
	}
	return dst, true
}

// appendScalar appends a value without its tag, or returns nil.
func (f *directField) appendScalar(dst []byte, d datum) ([]byte, protowire.Type) {
	switch f.kind {
	case protoreflect.StringKind:
		if d.isString() {
			return protowire.AppendString(dst, d.text()), protowire.BytesType
		}
	case protoreflect.BytesKind:
		if data, err := base64.StdEncoding.DecodeString(d.text()); err == nil && d.raw == `"`+base64.StdEncoding.EncodeToString(data)+`"` {
			return protowire.AppendBytes(dst, data), protowire.BytesType
		}
	case protoreflect.BoolKind:
		if d.raw == "true" || d.raw == "false" {
			return protowire.AppendVarint(dst, protowire.EncodeBool(d.raw == "true")), protowire.VarintType
		}
	case protoreflect.EnumKind:
		if value := f.enum.ByName(protoreflect.Name(d.text())); value != nil && d.isString() {
			return protowire.AppendVarint(dst, uint64(value.Number())), protowire.VarintType
		}
	case protoreflect.DoubleKind:
		if d.isNumber() && checkFloat("double", d) == nil {
			v, _ := strconv.ParseFloat(d.raw, 64)
			return protowire.AppendFixed64(dst, math.Float64bits(v)), protowire.Fixed64Type
		}
	case protoreflect.FloatKind:
		if d.isNumber() && checkFloat("float", d) == nil {
			v, _ := strconv.ParseFloat(d.raw, 32)
			return protowire.AppendFixed32(dst, math.Float32bits(float32(v))), protowire.Fixed32Type
		}
	default:
		return appendInteger(dst, f.kind, d)
	}
	return nil, 0
}

// appendInteger is appendScalar for a decimal integer, quoted or not, that fits an int64.
func appendInteger(dst []byte, kind protoreflect.Kind, d datum) ([]byte, protowire.Type) {
	n, err := strconv.ParseInt(d.text(), 10, 64)
	if err != nil || string(strconv.AppendInt(make([]byte, 0, 20), n, 10)) != d.text() {
		return nil, 0
	}
	isInt32, isUint32 := n == int64(int32(n)), n == int64(uint32(n))
	switch {
	case kind == protoreflect.Int64Kind, kind == protoreflect.Int32Kind && isInt32,
		kind == protoreflect.Uint64Kind && n >= 0, kind == protoreflect.Uint32Kind && isUint32:
		return protowire.AppendVarint(dst, uint64(n)), protowire.VarintType
	case kind == protoreflect.Sint64Kind, kind == protoreflect.Sint32Kind && isInt32:
		return protowire.AppendVarint(dst, protowire.EncodeZigZag(n)), protowire.VarintType
	case kind == protoreflect.Sfixed64Kind, kind == protoreflect.Fixed64Kind && n >= 0:
		return protowire.AppendFixed64(dst, uint64(n)), protowire.Fixed64Type
	case kind == protoreflect.Sfixed32Kind && isInt32, kind == protoreflect.Fixed32Kind && isUint32:
		return protowire.AppendFixed32(dst, uint32(n)), protowire.Fixed32Type
	}
	return nil, 0
}
