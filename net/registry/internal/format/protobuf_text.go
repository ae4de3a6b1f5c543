package format

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/jhump/protoreflect/v2/protoprint"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
)

// printProto formats a linked descriptor without comments. As in Confluent's text, oneofs follow the
// other fields and public imports the other imports. With normalize, imports, fields, enum values
// and reservations are sorted. Messages always keep their order, because records refer to them by
// index.
func printProto(d *descriptorpb.FileDescriptorProto, imports protodesc.Resolver, normalize bool) (string, error) {
	d = proto.CloneOf(d)
	l := protoLayout{normalize: normalize}
	l.arrangeImports(d)
	l.arrangeEnums(d.EnumType)
	for i, m := range d.MessageType {
		l.arrangeMessage(m, []int32{fileMessagesTag, int32(i)})
	}
	d.SourceCodeInfo = &descriptorpb.SourceCodeInfo{Location: l.locations}
	file, err := protodesc.NewFile(d, imports)
	if err != nil {
		return "", invalidf("%v", err)
	}
	var text strings.Builder
	printer := protoprint.Printer{Compact: true, ForceFullyQualifiedNames: true}
	if err := printer.PrintProtoFile(file, &text); err != nil {
		return "", invalidf("%v", err)
	}
	return unqualifyExtensions(text.String()), nil
}

var stringOrExtension = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\[\.`)

// unqualifyExtensions removes the leading dot that the printer gives to an extension in a message
// literal, as in "features = { [.pb.java]: ... }". It is a syntax error there.
func unqualifyExtensions(text string) string {
	if !strings.Contains(text, "[.") {
		return text
	}
	return stringOrExtension.ReplaceAllStringFunc(text, func(token string) string { return strings.TrimSuffix(token, ".") })
}

// The field numbers in descriptor.proto that make up the paths of source locations.
const (
	fileMessagesTag  = 4
	messageFieldsTag = 2
	messageNestedTag = 3
)

// protoLayout orders the elements of a descriptor. The printer follows source locations, so those
// say how fields and nested messages alternate.
type protoLayout struct {
	normalize bool
	locations []*descriptorpb.SourceCodeInfo_Location
}

// place prints the element after all that were placed before it.
func (l *protoLayout) place(parent []int32, tag int32, index int) {
	l.locations = append(l.locations, &descriptorpb.SourceCodeInfo_Location{
		Path: slices.Concat(parent, []int32{tag, int32(index)}), Span: []int32{int32(len(l.locations) + 1), 0, 1},
	})
}

func (l *protoLayout) arrangeImports(d *descriptorpb.FileDescriptorProto) {
	public := map[string]int{}
	for _, i := range d.PublicDependency {
		public[d.Dependency[i]] = 1
	}
	if l.normalize {
		slices.Sort(d.Dependency)
	}
	slices.SortStableFunc(d.Dependency, func(a, b string) int { return public[a] - public[b] })
	d.PublicDependency, d.WeakDependency = nil, nil // every import is resolved, so none is weak
	for i, path := range d.Dependency {
		if public[path] == 1 {
			d.PublicDependency = append(d.PublicDependency, int32(i))
		}
	}
}

func (l *protoLayout) arrangeEnums(enums []*descriptorpb.EnumDescriptorProto) {
	if !l.normalize {
		return
	}
	for _, e := range enums {
		if len(e.Value) > 0 { // the first value is the default, so it stays
			sortBy(e.Value[1:], (*descriptorpb.EnumValueDescriptorProto).GetNumber)
		}
		sortBy(e.ReservedRange, (*descriptorpb.EnumDescriptorProto_EnumReservedRange).GetStart)
		slices.Sort(e.ReservedName)
	}
}

func (l *protoLayout) arrangeMessage(m *descriptorpb.DescriptorProto, path []int32) {
	l.arrangeEnums(m.EnumType)
	if l.normalize {
		sortBy(m.Field, (*descriptorpb.FieldDescriptorProto).GetNumber)
		sortBy(m.ReservedRange, (*descriptorpb.DescriptorProto_ReservedRange).GetStart)
		sortBy(m.ExtensionRange, (*descriptorpb.DescriptorProto_ExtensionRange).GetStart)
		slices.Sort(m.ReservedName)
	}
	oneofRank := map[int32]int{}
	sortKey := map[*descriptorpb.FieldDescriptorProto]int{}
	for _, f := range m.Field {
		if f.OneofIndex != nil && !f.GetProto3Optional() {
			oneofRank[*f.OneofIndex] = cmp.Or(oneofRank[*f.OneofIndex], len(oneofRank)+1)
			sortKey[f] = oneofRank[*f.OneofIndex]
		}
	}
	sortBy(m.Field, func(f *descriptorpb.FieldDescriptorProto) int { return sortKey[f] })

	// A map field declares a nested message too. The other nested messages keep their indexes if they
	// are printed between the same numbers of map fields.
	isEntry := map[string]bool{}
	for i, nested := range m.NestedType {
		isEntry[nested.GetName()] = nested.GetOptions().GetMapEntry()
		l.arrangeMessage(nested, slices.Concat(path, []int32{messageNestedTag, int32(i)}))
	}
	next := 0
	for i, f := range m.Field {
		if name := f.GetTypeName(); isEntry[name[strings.LastIndexByte(name, '.')+1:]] {
			for found := false; !found && next < len(m.NestedType); next++ {
				found = m.NestedType[next].GetOptions().GetMapEntry()
				l.place(path, messageNestedTag, next)
			}
		}
		l.place(path, messageFieldsTag, i)
	}
	for ; next < len(m.NestedType); next++ {
		l.place(path, messageNestedTag, next)
	}
}

func sortBy[T any, K cmp.Ordered](list []T, key func(T) K) {
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
}
