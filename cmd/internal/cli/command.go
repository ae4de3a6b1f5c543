package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/config"
)

// Command is a node of the command tree. It has either Subcommands or Prepare.
type Command struct {
	Name        string
	Short       string // one-line summary for the list of commands
	Usage       string // synopsis after the command's name
	Long        string // help text after the flags
	Subcommands []*Command
	Default     string // the subcommand that runs if the first argument is a flag
	Heading     string // precedes this command in the list of commands; see Section

	// Prepare declares the flags and returns the function that runs the command.
	Prepare PrepareFunc
	// AcceptsArgs allows positional arguments.
	AcceptsArgs bool
	// AcceptsNegativeArgs allows negative numbers as arguments. No flag of the command can then
	// take one as its value.
	AcceptsNegativeArgs bool
}

// PrepareFunc declares the flags of a command. It returns the function that runs the command once
// the flags are parsed and that returns the exit code.
type PrepareFunc func(p *Program, flags *pflag.FlagSet) func() int

// UsageError is an error in the command line. Its message states the correct usage.
type UsageError struct{ message string }

func (e UsageError) Error() string { return e.message }

// Usagef returns a UsageError with a formatted message.
func Usagef(format string, args ...any) error {
	return UsageError{fmt.Sprintf(format, args...)}
}

// Find returns the subcommand with this name, or nil.
func (c *Command) Find(name string) *Command {
	for _, sub := range c.Subcommands {
		if sub.Name == name {
			return sub
		}
	}
	return nil
}

// NewFlagSet returns an empty flag set for c that prints nothing and keeps declaration order.
func NewFlagSet(c *Command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(c.Name, pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.SortFlags = false
	return flags
}

// FailUsage prints a usage error and returns ExitUsage.
func (p *Program) FailUsage(path string, err error) int {
	p.Logf("%s: %v", path, err)
	p.Logf("see: %s help%s", p.Invocation, strings.TrimPrefix(path, p.Root.Name))
	return ExitUsage
}

// Fail prints an error and returns ExitFailure.
func (p *Program) Fail(path string, err error) int {
	p.Logf("%s: %v", path, err)
	return ExitFailure
}

// Print writes text to stdout and returns the exit code.
func (p *Program) Print(text string) int {
	if _, err := fmt.Fprint(p.Stdout, text); err != nil {
		return p.Fail("barnabas", err)
	}
	return ExitOK
}

// moveNegativeNumbersLast moves negative numbers after "--", so that they are not parsed as flags.
func moveNegativeNumbersLast(words []string) []string {
	var others, numbers []string
	for _, word := range words {
		if n, err := strconv.Atoi(word); err == nil && n < 0 {
			numbers = append(numbers, word)
		} else {
			others = append(others, word)
		}
	}
	if len(numbers) == 0 || slices.Contains(words, "--") {
		return words
	}
	return append(append(others, "--"), numbers...)
}

// explainFlagError adds a hint to an unknown-flag error: that the topic is an argument, the
// equivalent of another tool's flag, or the closest spelling.
func explainFlagError(err error, flags *pflag.FlagSet, c *Command, path string) error {
	var missing *pflag.NotExistError
	if !errors.As(err, &missing) {
		return Usagef("%v", err)
	}
	var names []string
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	name, dashes := missing.GetSpecifiedName(), "--"
	if missing.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}
	if (name == "topic" || name == "t") && strings.Contains(c.Usage, "TOPIC") {
		return Usagef("unknown flag %s%s: pass the topic as an argument, as in %s %s", dashes, name, path, c.Usage)
	}
	if suggestion := SuggestFlag(name, flags); suggestion != "" {
		return Usagef("unknown flag %s%s; use %s", dashes, name, suggestion)
	}
	if nearest, found := config.Near(name, names); found {
		return Usagef("unknown flag %s%s; did you mean --%s?", dashes, name, nearest)
	}
	return Usagef("unknown flag %s%s; --help lists the flags", dashes, name)
}

// OneOf returns a usage error unless a flag's value is one of words.
func OneOf(flag, word string, words ...string) error {
	for _, w := range words {
		if word == w {
			return nil
		}
	}
	return Usagef("--%s %q is not one of %s; did you mean %s?", flag, word, strings.Join(words, ", "), config.Nearest(word, words))
}
