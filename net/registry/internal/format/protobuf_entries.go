package format

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// mapEntries says how a schema's stored text spells its maps.
type mapEntries struct {
	impliedEntries map[protoreflect.FullName]bool // the entry types that the text does not declare
	withMapFields  string                         // see Schema.TextWithMapFields
}

// noteDeclaredEntries records the entry types of maps that a client has declared as messages. A
// descriptor declares all of them, and a text those with "option map_entry". It gives them the names
// that the libraries require, because Java derives other ones.
func (c *protoCompiler) noteDeclaredEntries(messages []*descriptorpb.DescriptorProto, isDescriptor bool) {
	if c.declaredEntries == nil {
		c.declaredEntries = map[*descriptorpb.DescriptorProto]bool{}
	}
	for _, m := range messages {
		c.noteDeclaredEntries(m.NestedType, isDescriptor)
		byName := map[string]*descriptorpb.DescriptorProto{}
		for _, nested := range m.NestedType {
			hasOption := slices.ContainsFunc(nested.GetOptions().GetUninterpretedOption(), isMapEntryOption)
			if hasOption || isDescriptor && nested.GetOptions().GetMapEntry() {
				c.declaredEntries[nested], byName[nested.GetName()] = true, nested
			}
		}
		for _, f := range m.Field {
			name := string(protoreflect.FullName(f.GetTypeName()).Name())
			scope := strings.TrimSuffix(f.GetTypeName(), name)
			isNested := scope == "" || strings.HasSuffix("."+scope, "."+m.GetName()+".")
			if entry := byName[name]; entry != nil && isNested {
				entry.Name = new(entryName(f.GetName()))
				f.TypeName = new(scope + entry.GetName())
			}
		}
	}
}

var mapEntryOption = &descriptorpb.UninterpretedOption{
	Name:            []*descriptorpb.UninterpretedOption_NamePart{{NamePart: new("map_entry"), IsExtension: new(false)}},
	IdentifierValue: new("true"),
}

func isMapEntryOption(o *descriptorpb.UninterpretedOption) bool {
	return proto.Equal(o, mapEntryOption)
}

// entryName returns protoc's name for the entry type of a map field.
func entryName(field string) string {
	var name strings.Builder
	for word := range strings.FieldsFuncSeq(field, func(r rune) bool { return r == '_' }) {
		name.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	return name.String() + "Entry"
}

// keepDeclaredEntries reprints the stored text with the declared entry types that precede another
// nested message, because map<> fields in their place would change its index for Java. It modifies
// the submitted descriptor.
func (c *protoCompiler) keepDeclaredEntries(s *protoSchema, submitted *descriptorpb.FileDescriptorProto) (err error) {
	s.impliedEntries = map[protoreflect.FullName]bool{}
	var visit func([]*descriptorpb.DescriptorProto, protoreflect.MessageDescriptors)
	visit = func(messages []*descriptorpb.DescriptorProto, printed protoreflect.MessageDescriptors) {
		isFollowed := false
		for i, m := range slices.Backward(messages) {
			switch {
			case i >= printed.Len(): // an entry type that no field uses
			case !m.GetOptions().GetMapEntry():
				isFollowed = true
				visit(m.NestedType, printed.Get(i).Messages())
			case isFollowed && c.declaredEntries[m]:
				m.Options = &descriptorpb.MessageOptions{UninterpretedOption: []*descriptorpb.UninterpretedOption{mapEntryOption}}
				s.withMapFields = s.stored
			default:
				s.impliedEntries[printed.Get(i).FullName()] = true
			}
		}
	}
	if visit(submitted.MessageType, s.file.Messages()); s.withMapFields != "" {
		s.stored, err = printProto(submitted, &c.files, false)
	}
	return err
}

// TextWithMapFields returns Text(false) with map<> fields in place of the entry types that it
// declares, or "" if it declares none. Release 0.5 stored every Protobuf schema in that form.
func (s *Schema) TextWithMapFields() string {
	if p, ok := s.parsed.(*protoSchema); ok {
		return p.withMapFields
	}
	return ""
}
