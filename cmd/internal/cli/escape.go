package cli

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// EscapeControls writes line ends, escape codes and other unprintable characters as Go does in a
// string literal, so that text from clients cannot forge a line or control a terminal.
func EscapeControls(text string) string {
	if IsPrintable(text) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if IsUnprintable(r) {
			quoted := strconv.Quote(text[:size])
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

// IsPrintable reports whether text has no unprintable rune.
func IsPrintable(text string) bool {
	for i := range len(text) {
		if text[i] < ' ' || text[i] > '~' {
			return !strings.ContainsFunc(text[i:], IsUnprintable)
		}
	}
	return true
}

// IsUnprintable reports whether r is a control character, other unprintable rune, or invalid UTF-8.
func IsUnprintable(r rune) bool { return !strconv.IsPrint(r) || r == utf8.RuneError }
