package main

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// writeJSON appends row as one line of JSON.
func writeJSON(b *strings.Builder, row any) {
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(row)
}

// plainWord is a name that a client chose, safe to show on a terminal: quoted if it has anything but letters, digits and signs.
func plainWord(name string) string {
	quoted := fmt.Sprintf("%q", name)
	if quoted == `"`+name+`"` && !strings.ContainsAny(name, " \t") {
		return name
	}
	return quoted
}

func plainWords(names []string) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = plainWord(name)
	}
	return strings.Join(words, ", ")
}

// quoted protects a path from the shell, when it needs it.
func quoted(path string) string {
	for _, r := range path {
		plain := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("/._-+~", r)
		if !plain {
			return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
		}
	}
	return path
}

// quote makes one word of the text in any of the shells.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// numberOr is the number, or otherwise when it is negative.
func numberOr(n int64, otherwise string) string {
	if n < 0 {
		return otherwise
	}
	return strconv.FormatInt(n, 10)
}

// join formats broker IDs as a comma-separated list.
func join(ids []int32) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return strings.Join(words, ",")
}

// amount writes a number of things.
func amount(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}
