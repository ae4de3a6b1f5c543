package format

import (
	"encoding/binary"
	"errors"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// A record names its message type by a path of indexes into the nested lists of messages. Clients
// count in two ways. Java counts the messages that the schema's text declares. Clients that work from
// descriptors also count the entry type that each map<> field implies. The two agree if the text
// declares its entry types, which is why the registry keeps them (see protobuf_entries.go).

// readIndexes reads a count, and that many indexes. A count of zero stands for the file's first
// message. It returns the types that the path can mean, with Java's first.
func (s *protoSchema) readIndexes(payload []byte) (types []protoreflect.MessageDescriptor, rest []byte, err error) {
	for _, skipped := range []map[protoreflect.FullName]bool{s.impliedEntries, nil} {
		d := avroDecoder{in: payload} // the indexes are zigzag varints, like Avro's integers
		if m := s.followIndexes(&d, skipped); m != nil && !m.IsMapEntry() && !slices.Contains(types, m) {
			types, rest = append(types, m), d.in
		}
	}
	if types == nil {
		return nil, nil, errors.New("the message indexes name no message type")
	}
	return types, rest, nil
}

func (s *protoSchema) followIndexes(d *avroDecoder, skipped map[protoreflect.FullName]bool) (m protoreflect.MessageDescriptor) {
	count := d.long()
	for i, list := int64(0), s.file.Messages(); i < max(count, 1); i, list = i+1, m.Messages() {
		var index int64
		if count != 0 {
			index = d.long()
		}
		for at := 0; at < list.Len() && int64(at) <= index; at++ {
			if skipped[list.Get(at).FullName()] {
				index++
			}
		}
		if d.err != nil || count < 0 || index < 0 || index >= int64(list.Len()) {
			return nil
		}
		m = list.Get(int(index))
	}
	return m
}

// indexesOf returns the encoded path of a message type, as Java counts it.
func (s *protoSchema) indexesOf(m protoreflect.MessageDescriptor) []byte {
	var path []int
	for m != nil {
		index := m.Index()
		parent, _ := m.Parent().(protoreflect.MessageDescriptor)
		for i := 0; parent != nil && i < m.Index(); i++ {
			if s.impliedEntries[parent.Messages().Get(i).FullName()] {
				index--
			}
		}
		path, m = append(path, index), parent
	}
	if slices.Equal(path, []int{0}) {
		return []byte{0}
	}
	encoded := binary.AppendVarint(nil, int64(len(path)))
	for _, index := range slices.Backward(path) {
		encoded = binary.AppendVarint(encoded, int64(index))
	}
	return encoded
}
