package reach

import (
	"regexp"
	"slices"
	"strings"
)

var (
	blankOrComment = regexp.MustCompile(`^\s*(//.*)?$`)
	opensBlock     = regexp.MustCompile(`[{:]\s*(//.*)?$`)
)

// withCondition extends the first branch of a block or case to the end of the line that opens it.
// That line says when the branch runs, but Go's coverage begins at the first statement.
func withCondition(b Branch, lines []string) Branch {
	if strings.TrimSpace(lines[b.Start.Line-1][:b.Start.Column-1]) != "" {
		return b
	}
	for i, line := range slices.Backward(lines[:b.Start.Line-1]) {
		if blankOrComment.MatchString(line) {
			continue
		}
		if opensBlock.MatchString(line) {
			b.Start = Position{i + 1, len(line) + 1}
		}
		break
	}
	return b
}

// continues reports whether only blank lines and comments lie between two branches. Go's coverage
// splits a sequence of statements at those, and numbers the parts consecutively.
func continues(before, b Branch, lines []string) bool {
	if before.File != b.File || before.End.Column != 1 || before.End.Line >= b.Start.Line {
		return false
	}
	isCode := func(line string) bool { return !blankOrComment.MatchString(line) }
	return !slices.ContainsFunc(lines[before.End.Line-1:b.Start.Line-1], isCode)
}

// extents returns the source that each branch stands for. A branch that continues the one before it
// becomes a part of that one, and has no statements of its own.
func (c *Checkout) extents(branches []Branch) ([]Branch, error) {
	extents, first := make([]Branch, len(branches)), 0
	for i, b := range branches {
		lines, err := c.source(b)
		if err != nil {
			return nil, err
		}
		if i > 0 && continues(branches[i-1], b, lines) {
			extents[first].End = b.End
			extents[first].Statements += b.Statements
			continue
		}
		extents[i], first = withCondition(b, lines), i
	}
	return extents, nil
}
