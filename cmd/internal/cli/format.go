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

// NonNil returns a slice that is encoded as [] instead of null if it is empty.
func NonNil[T any](all []T) []T { return append([]T{}, all...) }

// SafeName makes a client-chosen name safe to print: it quotes the name if it contains spaces,
// quotes or unprintable characters.
func SafeName(name string) string {
	quoted := fmt.Sprintf("%q", name)
	if quoted == `"`+name+`"` && !strings.ContainsAny(name, " \t") {
		return name
	}
	return quoted
}

// SafeNames applies SafeName to each name and joins them with commas.
func SafeNames(names []string) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = SafeName(name)
	}
	return strings.Join(words, ", ")
}

// ShellQuoteIfNeeded quotes a word if a shell would otherwise expand, split or drop it.
func ShellQuoteIfNeeded(word string) string {
	isSpecial := func(r rune) bool {
		isPlain := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("/._-+~", r)
		return !isPlain
	}
	if word == "" || word[0] == '~' || strings.ContainsFunc(word, isSpecial) {
		return ShellQuote(word)
	}
	return word
}

// ShellQuote quotes text as one word for a POSIX shell.
func ShellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// NumberOr formats n, or returns otherwise if n is negative.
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

// Pluralize formats a count with its noun, as in "1 topic" or "2 topics".
func Pluralize(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
