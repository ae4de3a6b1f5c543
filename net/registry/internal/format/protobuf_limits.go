package format

import (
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
			return tooLargef("a name has more than %d bytes", maxNameBytes)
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

// hasLongName reports whether a part of a descriptor has a name beyond maxNameBytes.
func hasLongName(m protoreflect.Message) bool {
	switch d := m.Interface().(type) {
	case *descriptorpb.FileDescriptorProto:
		return len(d.GetPackage()) > maxNameBytes
	case interface{ GetName() string }:
		return len(d.GetName()) > maxNameBytes
	}
	return false
}
