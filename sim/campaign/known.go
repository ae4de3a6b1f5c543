package campaign

import "strings"

// Known is the set of signatures that do not count as new findings.
type Known map[string]bool

// ParseKnown parses one signature per line. It ignores empty lines and those that begin with #.
func ParseKnown(text string) Known {
	known := Known{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			known[line] = true
		}
	}
	return known
}
