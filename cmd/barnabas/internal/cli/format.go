package cli

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// WriteJSON appends row as one line of JSON.
func WriteJSON(b *strings.Builder, row any) {
	encoder := json.NewEncoder(b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(row)
}

// SafeName is a name that a client chose, safe to show on a terminal: quoted if it has anything but letters, digits and signs.
func SafeName(name string) string {
	quoted := fmt.Sprintf("%q", name)
	if quoted == `"`+name+`"` && !strings.ContainsAny(name, " \t") {
		return name
	}
	return quoted
}

func SafeNames(names []string) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = SafeName(name)
	}
	return strings.Join(words, ", ")
}

// ShellQuoteIfNeeded protects a path from the shell, when it needs it.
func ShellQuoteIfNeeded(path string) string {
	for _, r := range path {
		plain := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("/._-+~", r)
		if !plain {
			return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
		}
	}
	return path
}

// ShellQuote makes one word of the text in any of the shells.
func ShellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// NumberOr is the number, or otherwise when it is negative.
func NumberOr(n int64, otherwise string) string {
	if n < 0 {
		return otherwise
	}
	return strconv.FormatInt(n, 10)
}

// JoinIDs formats broker IDs as a comma-separated list.
func JoinIDs(ids []int32) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return strings.Join(words, ",")
}

// Pluralize writes a number of things.
func Pluralize(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
