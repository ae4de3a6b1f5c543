package main

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"barnabas/cmd/internal/cli"
)

// TestHelpIsReadable checks every help page for long lines and for leftovers of the flag library:
// Go type names as placeholders, sentinel defaults, and two defaults for one flag.
func TestHelpIsReadable(t *testing.T) {
	leftover := regexp.MustCompile(`\(default [^:]|\(default: (\[|-1\))|\(default:[^)]*\)\s+\(default:|\[="|` +
		`(?m:^ +(-\w, )?--[\w-]+ (?i:(strings?|stringArray|u?int\w*|float\w*|long)) )`)
	for _, node := range allCommands() {
		p := newTestProgram()
		if code := p.Run(strings.Fields("help " + node.Path)); code != cli.ExitOK {
			t.Errorf("help %s: exit %d: %s", node.Path, code, p.Err.String())
		}
		for _, line := range strings.Split(p.Out.String(), "\n") {
			if n := utf8.RuneCountInString(line); n > cli.HelpWidth {
				t.Errorf("help %s: line of %d columns: %s", node.Path, n, line)
			}
		}
		if found := leftover.FindString(p.Out.String()); found != "" {
			t.Errorf("help %s contains %q", node.Path, found)
		}
	}
}
