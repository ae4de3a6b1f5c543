package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// candidates returns the completions of a command line, as a shell's script requests them.
// .ci/parts/42-completion runs the scripts, and the story completion.txt covers topics.
func candidates(line string) []string {
	p := newTestProgram()
	p.Run(append([]string{"__completeNoDesc"}, strings.Split(line, " ")...))
	words := strings.Fields(p.Out.String())
	return words[:len(words)-1] // the last is a directive for the script
}

func TestCompletion(t *testing.T) {
	for line, want := range map[string]string{
		"to":                           "topic",
		"he":                           "health help",
		"topic de":                     "delete describe",
		"topic describe orders --o":    "--output",
		"topic list --output ":         "table json",
		"dump-log --output ":           "table json records",
		"chaos --output ":              "",
		"produce orders -z ":           "none gzip snappy lz4 zstd",
		"produce orders --acks ":       "all 1 0",
		"topic describe o":             "", // no broker is reachable
		"frobnicate --output ":         "",
		"--output json topic list --x": "",
	} {
		if got := strings.Join(candidates(line), " "); got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestCompletionKnowsEveryCommand(t *testing.T) {
	for _, node := range allCommands() {
		if node.Path == "" {
			continue
		}
		if !slices.Contains(candidates(node.Path), node.Command.Name) {
			t.Errorf("%s is not completed", node.Path)
		}
		flags := candidates(node.Path + " --")
		node.Flags.VisitAll(func(f *pflag.Flag) {
			if slices.Contains(flags, "--"+f.Name) == f.Hidden {
				t.Errorf("%s --%s: hidden is %t, and the candidates are %q", node.Path, f.Name, f.Hidden, flags)
			}
		})
	}
}
