package main

import (
	"os/exec"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
)

// TestCompletionBash runs the script in bash, if bash is installed. .ci/parts/42-completion does
// the same for zsh and fish.
func TestCompletionBash(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip("this machine has no bash")
	}
	p := newTestProgram()
	p.Run([]string{"completion", "bash"})
	script := p.Out.String() + `
enable -n mapfile readarray 2>/dev/null # as in the bash 3.2 of macOS
barnabas() { printf 'TOPIC ID\norders x\nother y\n'; }
try() { COMP_WORDS=("$@"); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _barnabas; echo "${COMPREPLY[*]}"; }
try barnabas ''
try barnabas to
try barnabas topic de
try barnabas topic describe o
try barnabas topic describe --output json orders --o
try barnabas topic list --output ''
try barnabas -x produce
`
	command := exec.Command(bash, "--norc", "-c", script)
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	want := []string{
		strings.Join(cli.CompletionNodes(newTestProgram().Root, "")[0].Candidates(), " "), "topic", "describe delete", "orders other", "--output", "table json", "produce",
	}
	if got := strings.Split(strings.TrimSpace(string(out)), "\n"); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestCompletionKnowsEveryCommand checks that all three scripts contain every command and flag.
func TestCompletionKnowsEveryCommand(t *testing.T) {
	all := cli.CompletionNodes(newTestProgram().Root, "")
	for _, name := range []string{"bash", "zsh", "fish"} {
		p := newTestProgram()
		p.Run([]string{"completion", name})
		script := p.Out.String()
		for _, x := range all {
			if x.Path != "" && !strings.Contains(script, x.Path) {
				t.Errorf("%s does not know %s", name, x.Path)
			}
			for _, flag := range x.Flags {
				if long, found := strings.CutPrefix(flag, "--"); found && !strings.Contains(script, long) {
					t.Errorf("%s does not know %s of %s", name, flag, x.Path)
				}
			}
		}
	}
}
