package page

import (
	"regexp"
	"strings"
)

// comparison is the observed and the expected value of a violation.
type comparison struct{ Got, Want []word }

// word is a part of a compared value.
type word struct {
	Text    string
	Differs bool
}

// comparisonPattern matches "WHAT: got X, want Y" and "WHAT: X, want Y". A scenario appends its
// last step.
var comparisonPattern = regexp.MustCompile(`(?s)^(?:.*?\bgot |.*: |)(.+?)[,;] want (.+?)(?: \(last step: .*)?$`)

// maxComparedBytes limits each side of a comparison.
const maxComparedBytes = 8000

// compare returns the values in a violation's text, or nil if it has none. If they have as many
// words, the words are compared one by one. Otherwise everything between their common beginning and
// their common end differs.
func compare(text string) *comparison {
	match := comparisonPattern.FindStringSubmatch(text)
	if match == nil {
		return nil
	}
	got, want := strings.Split(match[1], " "), strings.Split(match[2], " ")
	shorter, prefix, suffix := min(len(got), len(want)), 0, 0
	for prefix < shorter && got[prefix] == want[prefix] {
		prefix++
	}
	for prefix+suffix < shorter && got[len(got)-1-suffix] == want[len(want)-1-suffix] {
		suffix++
	}
	side := func(own, other []string) (words []word) {
		room := maxComparedBytes
		for i, text := range own {
			if room <= 0 {
				return append(words, word{Text: "…"})
			}
			differs := i >= prefix && i < len(own)-suffix && (len(own) != len(other) || text != other[i])
			words, room = append(words, word{truncate(text, room), differs}), room-len(text)-1
		}
		return words
	}
	return &comparison{side(got, want), side(want, got)}
}
