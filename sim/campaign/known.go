package campaign

import (
	"strings"

	"barnabas/net/textfile"
)

// Known is the set of signatures that do not count as new findings.
type Known map[string]bool

// ParseKnown parses one signature per line. A # starts a comment; no signature contains one.
func ParseKnown(text string) (Known, error) {
	known, number := Known{}, 0
	for line := range strings.Lines(text) {
		number++
		line, _, _ = strings.Cut(line, "#")
		if err := textfile.CheckLine(number, line); err != nil {
			return nil, err
		}
		if line = strings.TrimSpace(line); line != "" {
			known[line] = true
		}
	}
	return known, nil
}
