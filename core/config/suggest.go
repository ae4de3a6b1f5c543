package config

import (
	"slices"
	"strings"
)

// maxCompareBytes bounds the compared prefix, because the comparison is slow and the name may come
// from a client.
const maxCompareBytes = 64

// Nearest returns the candidate with the smallest edit distance (insertion, deletion, substitution
// or transposition) to name; ties go to the first. Candidates that start with name take priority,
// so that "key" suggests key-separator rather than help. Requires: names is not empty.
func Nearest(name string, names []string) string {
	name = name[:min(len(name), maxCompareBytes)]
	longer := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !strings.HasPrefix(n, name) })
	if len(longer) > 0 {
		names = longer
	}
	best, least := names[0], editDistance(name, names[0])
	for _, candidate := range names[1:] {
		if d := editDistance(name, candidate); d < least {
			best, least = candidate, d
		}
	}
	return best
}

// Near returns the nearest candidate if it is a plausible correction: it starts with name, or
// differs in at most one letter out of four. A more distant suggestion would mislead.
func Near(name string, names []string) (nearest string, found bool) {
	if name == "" || len(names) == 0 || len(name) > maxCompareBytes {
		return "", false
	}
	nearest = Nearest(name, names)
	begins := len(name) >= 3 && strings.HasPrefix(nearest, name)
	return nearest, begins || editDistance(name, nearest) <= max(1, len(name)/4)
}

// Hint returns a spelling suggestion to append to an error message, or "".
func Hint(name string, names []string) string {
	if nearest, found := Near(name, names); found {
		return "; the nearest is " + nearest
	}
	return ""
}

// editDistance returns the edit distance between a and b in bytes. Names are ASCII.
func editDistance(a, b string) int {
	before, above, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range above {
		above[j] = j
	}
	for i := range len(a) {
		row[0] = i + 1
		for j := range len(b) {
			replaced := above[j]
			if a[i] != b[j] {
				replaced++
			}
			row[j+1] = min(replaced, above[j+1]+1, row[j]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, above, row = above, row, before
	}
	return above[len(b)]
}
