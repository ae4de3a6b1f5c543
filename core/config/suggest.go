package config

import (
	"slices"
	"strings"
)

// maxCompareBytes is how much of a name is compared: it takes long, and a stranger may have sent the name.
const maxCompareBytes = 64

// Nearest returns the name that takes the fewest edits (a letter added, left out, replaced, or two swapped) to reach
// from name, the first of several. If some begin with name, it is one of them: who writes key means key-separator, not help.
// Requires: names is not empty.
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

// Near returns the nearest name if it is near enough that it was probably meant: it begins with what was written, or one letter in
// four has to change at most. A farther name would lead away from the right one.
func Near(name string, names []string) (nearest string, found bool) {
	if name == "" || len(names) == 0 || len(name) > maxCompareBytes {
		return "", false
	}
	nearest = Nearest(name, names)
	begins := len(name) >= 3 && strings.HasPrefix(nearest, name)
	return nearest, begins || editDistance(name, nearest) <= max(1, len(name)/4)
}

// Hint is the end of an error about a name that is not there: the nearest one, or nothing.
func Hint(name string, names []string) string {
	if nearest, found := Near(name, names); found {
		return "; the nearest is " + nearest
	}
	return ""
}

// editDistance is the number of edits between a and b, by bytes: names are ASCII.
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
