package format

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// checkProtoText bounds what the compiler recurses on without a limit of its own: brackets, and
// the parts of an option's name. It also bounds the length of identifiers.
func checkProtoText(text string, lim limits) error {
	var depth, dots, word int
	for i := 0; i < len(text); i++ {
		c := text[i]
		if word++; c != '_' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') {
			word = 0
		}
		switch {
		case c == '"' || c == '\'':
			for i++; i < len(text) && text[i] != c; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case strings.HasPrefix(text[i:], "//"):
			i = endOf(text, i+2, "\n")
		case strings.HasPrefix(text[i:], "/*"):
			i = endOf(text, i+2, "*/")
		case c == '{' || c == '[' || c == '<':
			depth, dots = depth+1, 0
		case c == '}' || c == ']' || c == '>':
			depth--
		case c == '.':
			dots++
		case c == ';' || c == '=' || c == ',' || c == ':':
			dots = 0
		}
		if depth > lim.depth || dots > lim.depth {
			return lim.tooDeep()
		}
		if word > maxNameBytes {
			return errLongName
		}
	}
	return nil
}

// endOf returns the index of the last byte of the first terminator at or after from.
func endOf(text string, from int, terminator string) int {
	i := strings.Index(text[from:], terminator)
	if i < 0 {
		return len(text)
	}
	return from + i + len(terminator) - 1
}

// countDeclarations returns the number of declarations in a file, and applies the limits on their
// number and their names.
func countDeclarations(d *descriptorpb.FileDescriptorProto, lim limits) (count int, err error) {
	hasLongName := len(d.GetPackage()) > maxNameBytes || hasLongScope(d.MessageType, 0)
	anyMessage(d, func(m protoreflect.Message) bool {
		switch element := m.Interface().(type) {
		case interface{ GetName() string }:
			count, hasLongName = count+1, hasLongName || len(element.GetName()) > maxNameBytes
		case interface{ GetStart() int32 }: // a reserved or extension range
			count++
		}
		if scope, ok := m.Interface().(interface{ GetReservedName() []string }); ok {
			count += len(scope.GetReservedName())
		}
		return count > lim.elements
	})
	switch {
	case hasLongName:
		return 0, errLongName
	case count > lim.elements:
		return 0, tooLargef("%s: more than %d declarations", d.GetName(), lim.elements)
	}
	return count, nil
}

// hasLongScope reports whether a message's name is too long together with those around it.
func hasLongScope(messages []*descriptorpb.DescriptorProto, outer int) bool {
	return slices.ContainsFunc(messages, func(m *descriptorpb.DescriptorProto) bool {
		length := outer + len(m.GetName())
		return length > maxNameBytes || hasLongScope(m.NestedType, length)
	})
}
