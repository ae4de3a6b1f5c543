package main

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
)

// TestWordsOfOtherTools checks that flags and commands of other tools get a suggestion for the
// equivalent here.
func TestWordsOfOtherTools(t *testing.T) {
	for _, c := range []struct{ words, want string }{
		{"topic list --json", "topic list: there is no flag --json; write --output json"},
		{"topic list --format json", "topic list: there is no flag --format; write --output json"},
		{"topic list -J", "topic list: there is no flag -J; write --output json"},
		{"consume a --format json", "consume: --format json would print that word for every record; for JSON write --output json"},
		{"consume a --from-beginning", "consume: there is no flag --from-beginning; write --offset start (it is the default)"},
		{"consume a --brokers h:1", "consume: there is no flag --brokers; write --bootstrap-server HOST:PORT"},
		{"consume a --max-messages 1", "consume: there is no flag --max-messages; write --count N"},
		{"consume -r a.*", "consume: there is no flag -r; write --pattern"},
		{"consume a --property print.key=true", `consume: there is no flag --property; write --format, as in --format '%k %s\n'`},
		{"produce a --property parse.key=true", "produce: there is no flag --property; write --key-separator TEXT"},
		{"topic create a --replicas 3", "topic create: there is no flag --replicas; write --replication-factor N"},
		{"start --port 9092", "start: there is no flag --port; write --listen HOST:PORT"},
		{"topic rm a", `topic: there is no command "rm"; write barnabas topic delete`},
		{"topic --list", `topic: there is no command "--list"; write barnabas topic list`},
		{"topic consume a", `topic: there is no command "consume"; write barnabas consume`},
		{"ls", `there is no command "ls"; write barnabas topic list`},
		{"describe a", `there is no command "describe"; write barnabas topic describe`},
		{"-C -t a", `there is no command "-C"; write barnabas consume`},
		{"-b h:1 topic list", `"-b" stands before the command; write barnabas COMMAND [flags]`},
		{"help topics", `help: there is no command "topics"; write barnabas topic list`},
		// A word that no tool uses gets no suggestion.
		{"frobnicate", `there is no command "frobnicate"`},
		{"topic list --frobnicate", "topic list: there is no flag --frobnicate; the nearest is --help, which lists them all"},
	} {
		p := newTestProgram()
		code := p.Run(strings.Fields(c.words))
		got, _, _ := strings.Cut(p.Err.String(), "\n")
		if got = strings.TrimLeft(strings.TrimPrefix(got, "barnabas"), ": "); code != cli.ExitUsage || got != c.want {
			t.Errorf("%s: exit %d\n got %s\nwant %s", c.words, code, got, c.want)
		}
	}
}

// TestWordsNameWhatIsThere checks that every suggested flag and command exists, and that no alias
// collides with a real command.
func TestWordsNameWhatIsThere(t *testing.T) {
	existing := make(map[string]bool)
	for _, x := range cli.CompletionNodes(newTestProgram().Root, "") {
		existing[x.Path] = true
		for _, flag := range x.Flags {
			existing[flag] = true
		}
	}
	for _, row := range cli.FlagAliases {
		if write, _, _ := strings.Cut(strings.TrimRight(strings.Fields(row.Suggestion)[0], ","), " "); !existing["--"+row.Flag] || write != "--"+row.Flag {
			t.Errorf("%q: %s", row.Aliases, row.Suggestion)
		}
	}
	for _, row := range cli.CommandAliases {
		command, _, _ := strings.Cut(row.Command, " GROUP") // the rest is the command's arguments
		if !existing[command] || !existing[row.Parent] {
			t.Errorf("%q: %s", row.Aliases, row.Command)
		}
		for _, word := range strings.Fields(row.Aliases) {
			if existing[strings.TrimSpace(row.Parent+" "+word)] {
				t.Errorf("%s %s is a command of ours", row.Parent, word)
			}
		}
	}
	if cli.SuggestFlag("json", pflag.NewFlagSet("", pflag.ContinueOnError)) != "" {
		t.Error("a flag is named that the command does not have")
	}
}
