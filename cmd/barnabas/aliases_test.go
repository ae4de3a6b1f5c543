package main

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

// TestWordsOfOtherTools checks that flags and commands of other tools get a suggestion for the
// equivalent here.
func TestWordsOfOtherTools(t *testing.T) {
	for _, c := range []struct{ words, want string }{
		{"topic list --json", "topic list: unknown flag --json; use --output json"},
		{"topic list --format json", "topic list: unknown flag --format; use --output json"},
		{"topic list -J", "topic list: unknown flag -J; use --output json"},
		{"consume a --format json", "consume: --format json would print the word json for every record; use --output json"},
		{"consume a --from-beginning", "consume: unknown flag --from-beginning; use --offset start (the default)"},
		{"consume a --brokers h:1", "consume: unknown flag --brokers; use --bootstrap-server HOST:PORT"},
		{"consume a --max-messages 1", "consume: unknown flag --max-messages; use --count N"},
		{"consume -r a.*", "consume: unknown flag -r; use --pattern"},
		{"consume a --property print.key=true", `consume: unknown flag --property; use --format, as in --format '%k %s\n'`},
		{"produce a --property parse.key=true", "produce: unknown flag --property; use --key-separator TEXT"},
		{"topic create a --replicas 3", "topic create: unknown flag --replicas; use --replication-factor N"},
		{"start --port 9092", "start: unknown flag --port; use --listen HOST:PORT"},
		{"topic rm a", `topic: unknown command "rm"; use barnabas topic delete`},
		{"topic --list", `topic: unknown command "--list"; use barnabas topic list`},
		{"topic consume a", `topic: unknown command "consume"; use barnabas consume`},
		{"ls", `unknown command "ls"; use barnabas topic list`},
		{"describe a", `unknown command "describe"; use barnabas topic describe`},
		{"-C -t a", `unknown command "-C"; use barnabas consume`},
		{"-b h:1 topic list", `flag "-b" must come after the command: barnabas COMMAND [flags]`},
		{"help topics", `help: unknown command "topics"; use barnabas topic list`},
		// A word that no tool uses gets no suggestion.
		{"frobnicate", `unknown command "frobnicate"`},
		{"topic list --frobnicate", "topic list: unknown flag --frobnicate; --help lists the flags"},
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
	for _, x := range allCommands() {
		existing[x.Path] = true
		x.Flags.VisitAll(func(f *pflag.Flag) { existing["--"+f.Name] = true })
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
