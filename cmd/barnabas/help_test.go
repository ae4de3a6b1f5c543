package main

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"barnabas/cmd/barnabas/internal/cli"
)

// TestHelpIsReadable checks every help page for long lines and for leftovers of the flag library:
// Go type names as placeholders, sentinel defaults, and two defaults for one flag.
func TestHelpIsReadable(t *testing.T) {
	leftover := regexp.MustCompile(`\(default [^:]|\(default: (\[|-1\))|\(default:[^)]*\)\s+\(default:|\[="|` +
		`(?m:^ +(-\w, )?--[\w-]+ (?i:(strings?|stringArray|u?int\w*|float\w*|long)) )`)
	for _, node := range cli.CompletionNodes(newTestProgram().Root, "") {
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

// TestFormerNamesStillWork checks that each former name behaves like its replacement and appears
// neither in help nor in completion.
func TestFormerNamesStillWork(t *testing.T) {
	for _, c := range []struct{ line, former, current string }{
		{"config show --set num.partitions=3 NAME", "--given", "--overrides"},
		{"config describe NAME", "--given", "--overrides"},
		{"user create ann NAME", "--ask", "--prompt"},
		{"user password ann NAME", "--ask", "--prompt"},
		{"check missing.history NAME none", "--picture", "--report"},
		{"sim run --seeds 0 NAME none", "--picture", "--report"},
		{"sim replay NAME none", "--picture", "--report"},
		{"sim run NAME unknown", "--plant", "--nondeterminism"},
		{"sim replay NAME unknown", "--plant", "--nondeterminism"},
		{"sim diverge NAME unknown", "--plant", "--nondeterminism"},
		{"sim run --seeds 0 NAME", "--ledger=false", "--black-box"},
		{"sim replay NAME", "--ledger=false", "--black-box"},
		{"sim mutation NAME -1", "--off-trials", "--black-box-trials"},
		{"sim mutation --seeds 1 --trials 1 NAME", "--judges", "--checkers"},
		{"sim NAME --trials 0", "museum", "mutation"},
		{"help sim NAME", "museum", "mutation"},
		{"help NAME", "settings", "configs"},
	} {
		run := func(line string) (output string, code int) {
			p := newTestProgram()
			code = p.Run(strings.Fields(line))
			return p.Out.String() + p.Err.String(), code
		}
		got, gotCode := run(strings.Replace(c.line, "NAME", c.former, 1))
		want, wantCode := run(strings.Replace(c.line, "NAME", c.current, 1))
		if got != want || gotCode != wantCode || strings.Contains(got, "unknown flag") {
			t.Errorf("%s with %s: got exit %d, %s\nwant exit %d, %s", c.line, c.former, gotCode, got, wantCode, want)
		}
		if flag, _, _ := strings.Cut(c.former, "="); strings.HasPrefix(flag, "--") {
			help, _ := run(strings.Replace(c.line, "NAME", "--help", 1))
			script, _ := run("completion bash")
			if strings.Contains(help+script, flag) {
				t.Errorf("%s: help or completion shows %s", c.line, flag)
			}
		}
	}
}
