package backup

import (
	"fmt"

	"barnabas/cmd/internal/cli"
)

// describe returns the parsed flags, as the end of a sentence.
func (o *pruning) describe() (text string) {
	if o.point != "" {
		return ", " + cli.SafeName(o.point)
	}
	if o.olderThan > 0 {
		text = " older than " + cli.FormatDuration(o.olderThan)
	}
	return fmt.Sprintf("%s, and keep the newest %d", text, max(o.keep, 1))
}
