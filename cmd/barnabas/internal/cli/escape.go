package main

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// escapeControls writes line ends, escape codes and other unprintable characters as Go does in a
// string literal, so that text from clients cannot forge a line or control a terminal.
func escapeControls(text string) string {
	if !strings.ContainsFunc(text, notPrinted) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		if notPrinted(r) {
			quoted := strconv.Quote(text[:size])
			b.WriteString(quoted[1 : len(quoted)-1])
		} else {
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

func notPrinted(r rune) bool { return !strconv.IsPrint(r) || r == utf8.RuneError }
