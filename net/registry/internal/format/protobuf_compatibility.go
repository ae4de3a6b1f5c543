package format

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// checkReads applies Confluent's rules. Fields are matched by number and messages by name, so
// renaming a field or moving a message is compatible. Two changes that Confluent accepts are
// rejected, because the reader would lose data or fail: a repeated numeric field that becomes
// singular, and any field that becomes required.
func (s *protoSchema) checkReads(writer parsed, b *budget) []incompatibility {
	c := protoChecker{budget: b, queued: map[messagePair]bool{}}
	reader, written := s.file, writer.(*protoSchema).file
	if reader.Package() != written.Package() {
		c.report("PACKAGE_CHANGED", nil, "the reader's package is %q, and the writer's is %q", reader.Package(), written.Package())
	}
	c.matchMessages(reader.Messages(), written.Messages())
	for i := 0; i < len(c.queue) && !b.exhausted; i++ {
		c.checkMessage(c.queue[i].reader, c.queue[i].writer)
	}
	return c.found
}

type messagePair struct {
	reader, writer protoreflect.MessageDescriptor
}

type protoChecker struct {
	*budget
	queue  []messagePair
	queued map[messagePair]bool
	found  []incompatibility
}

func (c *protoChecker) report(code string, at protoreflect.Descriptor, format string, args ...any) {
	where := ""
	if at != nil {
		where = string(at.FullName())
	}
	c.found = merge(c.found, incompatible(code, where, format, args...))
}

func (c *protoChecker) enqueue(reader, writer protoreflect.MessageDescriptor) {
	if pair := (messagePair{reader, writer}); !c.queued[pair] {
		c.queued[pair], c.queue = true, append(c.queue, pair)
	}
}

func (c *protoChecker) matchMessages(reader, writer protoreflect.MessageDescriptors) {
	byName := indexBy(reader, protoreflect.MessageDescriptor.Name)
	for _, w := range elements(writer) {
		if w.IsMapEntry() {
			continue
		}
		if r := byName[w.Name()]; r != nil {
			c.enqueue(r, w)
		} else {
			c.report("MESSAGE_REMOVED", w, "the reader lacks the message")
		}
	}
}

func (c *protoChecker) checkMessage(reader, writer protoreflect.MessageDescriptor) {
	if !c.spend(1 + reader.Fields().Len() + writer.Fields().Len() + writer.Messages().Len()) {
		return
	}
	c.matchMessages(reader.Messages(), writer.Messages())
	readerFields := indexBy(reader.Fields(), protoreflect.FieldDescriptor.Number)
	writerFields := indexBy(writer.Fields(), protoreflect.FieldDescriptor.Number)
	for _, w := range elements(writer.Fields()) {
		if r := readerFields[w.Number()]; r != nil {
			c.checkField(r, w, r)
		} else if isRequired(w) {
			c.report("REQUIRED_FIELD_REMOVED", w, "the reader lacks required field %d", w.Number())
		}
	}
	for _, r := range elements(reader.Fields()) {
		if w := writerFields[r.Number()]; isRequired(r) && (w == nil || !isRequired(w)) {
			c.report("REQUIRED_FIELD_ADDED", r, "the reader requires field %d, and the writer does not", r.Number())
		}
	}
	readerOneofs := indexBy(reader.Oneofs(), protoreflect.OneofDescriptor.Name)
	for _, oneof := range elements(writer.Oneofs()) {
		c.checkOneofMembers(oneof, readerFields, readerOneofs[oneof.Name()] != nil)
	}
	for _, oneof := range elements(reader.Oneofs()) {
		c.checkExclusion(oneof, writerFields)
	}
}

type fieldsByNumber = map[protoreflect.FieldNumber]protoreflect.FieldDescriptor

// checkOneofMembers allows the reader to drop a writer's whole oneof, but not a part of it: the
// reader could not tell a dropped member from none.
func (c *protoChecker) checkOneofMembers(oneof protoreflect.OneofDescriptor, reader fieldsByNumber, nameRemains bool) {
	members := elements(oneof.Fields())
	isDropped := func(f protoreflect.FieldDescriptor) bool { return reader[f.Number()] == nil }
	if oneof.IsSynthetic() || !nameRemains && all(members, isDropped) {
		return
	}
	for _, f := range members {
		if isDropped(f) {
			c.report("ONEOF_FIELD_REMOVED", f, "the reader lacks field %d of oneof %s", f.Number(), oneof.Name())
		}
	}
}

// checkExclusion rejects a reader's oneof if the writer can set two of its members together.
func (c *protoChecker) checkExclusion(oneof protoreflect.OneofDescriptor, writer fieldsByNumber) {
	independent, oneofs := 0, map[protoreflect.Name]bool{}
	for _, f := range elements(oneof.Fields()) {
		switch w := writer[f.Number()]; {
		case w == nil:
		case w.ContainingOneof() == nil || w.ContainingOneof().IsSynthetic():
			independent++
		default:
			oneofs[w.ContainingOneof().Name()] = true
		}
	}
	const detail = "the writer can set several fields of the reader's oneof together"
	if independent > 1 {
		c.report("MULTIPLE_FIELDS_MOVED_TO_ONEOF", oneof, detail)
	} else if independent+len(oneofs) > 1 {
		c.report("FIELD_MOVED_TO_EXISTING_ONEOF", oneof, detail)
	}
}

// checkField compares two fields, or the keys or values of the map field at.
func (c *protoChecker) checkField(reader, writer, at protoreflect.FieldDescriptor) {
	const changed = "the reader has %s, and the writer has %s"
	switch r, w := wireClass(reader), wireClass(writer); {
	case r != w && reader.Message() == nil && writer.Message() == nil:
		c.report("FIELD_SCALAR_KIND_CHANGED", at, changed, reader.Kind(), writer.Kind())
	case r != w:
		c.report("FIELD_KIND_CHANGED", at, changed, r, w)
	case reader.IsMap():
		c.checkField(reader.MapKey(), writer.MapKey(), at)
		c.checkField(reader.MapValue(), writer.MapValue(), at)
	case reader.Message() != nil && localName(reader.Message()) != localName(writer.Message()):
		c.report("FIELD_NAMED_TYPE_CHANGED", at, changed, reader.Message().FullName(), writer.Message().FullName())
	case reader.Message() != nil:
		c.enqueue(reader.Message(), writer.Message())
	case r != "string" && reader.Cardinality() != writer.Cardinality() && (hasLabel(writer) && hasLabel(reader) || writer.IsList()):
		c.report("FIELD_NUMERIC_LABEL_CHANGED", at, changed, reader.Cardinality(), writer.Cardinality())
	}
}

// wireClass is the same for the types that can read each other's values.
func wireClass(f protoreflect.FieldDescriptor) string {
	if f.IsMap() {
		return "map"
	}
	switch f.Kind() {
	case protoreflect.BoolKind, protoreflect.EnumKind, protoreflect.Int32Kind, protoreflect.Int64Kind,
		protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		return "varint"
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		return "zigzag"
	case protoreflect.Sfixed32Kind:
		return "fixed32"
	case protoreflect.Sfixed64Kind:
		return "fixed64"
	case protoreflect.BytesKind:
		return "string"
	}
	return f.Kind().String()
}

func isRequired(f protoreflect.FieldDescriptor) bool { return f.Cardinality() == protoreflect.Required }

func hasLabel(f protoreflect.FieldDescriptor) bool {
	return f.HasOptionalKeyword() || f.Cardinality() != protoreflect.Optional
}

// localName returns a message's name without its package.
func localName(m protoreflect.MessageDescriptor) string {
	return strings.TrimPrefix(string(m.FullName()), string(m.ParentFile().Package())+".")
}

// descriptorList is what protoreflect's lists have in common.
type descriptorList[T any] interface {
	Len() int
	Get(int) T
}

func elements[T any](list descriptorList[T]) []T {
	result := make([]T, list.Len())
	for i := range result {
		result[i] = list.Get(i)
	}
	return result
}

// indexBy replaces the lookup methods of the lists, which protocompile implements as linear searches.
func indexBy[T any, K comparable](list descriptorList[T], key func(T) K) map[K]T {
	index := make(map[K]T, list.Len())
	for _, item := range elements(list) {
		index[key(item)] = item
	}
	return index
}
