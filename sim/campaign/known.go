package campaign

import "strings"

// Known is the set of signatures that do not count as new findings.
type Known map[string]bool

// ParseKnown parses one signature per line. A # starts a comment; no signature contains one.
func ParseKnown(text string) Known {
	known := Known{}
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line != "" {
			known[line] = true
		}
	}
	return known
}
