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

// Command is one thing the program can be told to do. It has either commands below it or something to do.
type Command struct {
	Name        string
	Short       string // one line, for the list of commands
	Usage       string // what follows its name
	Long        string // what help says of it beyond its flags
	Subcommands []*Command

	// Prepare declares the flags and returns what to do once they are read.
	Prepare PrepareFunc
	// AcceptsArgs says that words which are no flags are allowed.
	AcceptsArgs bool
	// AcceptsNegativeArgs says that they may be negative numbers. No flag takes one then.
	AcceptsNegativeArgs bool
}

// PrepareFunc declares the flags of a command. It returns the function that runs the command once the
// flags are parsed and that returns the exit code.
type PrepareFunc func(p *Program, flags *pflag.FlagSet) func() int

// UsageError is what the caller got wrong. Its text names the right way.
type UsageError struct{ message string }

func (e UsageError) Error() string { return e.message }

func Usagef(format string, args ...any) error {
	return UsageError{fmt.Sprintf(format, args...)}
}

// dispatch finds the command and does it.
func (p *Program) dispatch(args []string) int {
	c, path := p.Root, "barnabas"
	if slices.Equal(args, []string{"--version"}) { // as most programs have it
		args = []string{"version"}
	}
	for len(c.Subcommands) > 0 {
		if len(args) == 0 {
			fmt.Fprint(p.Stderr, helpText(c, path, nil))
			return ExitUsage
		}
		if isHelpFlag(args[0]) {
			return p.Print(helpText(c, path, nil))
		}
		next := c.Find(args[0])
		if next == nil {
			return p.FailUsage(path, unknownCommandError(p.Root, c, path, args[0]))
		}
		c, path, args = next, path+" "+next.Name, args[1:]
	}
	flags := NewFlagSet(c)
	do := c.Prepare(p, flags)
	if c.AcceptsNegativeArgs {
		args = moveNegativeNumbersLast(args)
	}
	switch err := flags.Parse(args); {
	case errors.Is(err, pflag.ErrHelp):
		return p.Print(helpText(c, path, flags))
	case err != nil:
		return p.FailUsage(path, explainFlagError(err, flags, c, path))
	case flags.NArg() > 0 && !c.AcceptsArgs:
		return p.FailUsage(path, Usagef("%q is no flag of %s", flags.Arg(0), path))
	}
	return do()
}

func (c *Command) Find(name string) *Command {
	for _, sub := range c.Subcommands {
		if sub.Name == name {
			return sub
		}
	}
	return nil
}

func NewFlagSet(c *Command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(c.Name, pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.SortFlags = false
	return flags
}

func isHelpFlag(word string) bool { return word == "-h" || word == "--help" }

// FailUsage reports wrong usage.
func (p *Program) FailUsage(path string, err error) int {
	p.Logf("%s: %v", path, err)
	p.Logf("see: %s help%s", p.Invocation, strings.TrimPrefix(path, "barnabas"))
	return ExitUsage
}

// Fail reports what could not be done.
func (p *Program) Fail(path string, err error) int {
	p.Logf("%s: %v", path, err)
	return ExitFailure
}

// Print writes data.
func (p *Program) Print(text string) int {
	if _, err := fmt.Fprint(p.Stdout, text); err != nil {
		return p.Fail("barnabas", err)
	}
	return ExitOK
}

// moveNegativeNumbersLast puts negative numbers behind all flags, so that none is taken for one.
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

// explainFlagError adds to the error about a flag that does not exist what to write instead, or the nearest flag, or that a topic needs none.
func explainFlagError(err error, flags *pflag.FlagSet, c *Command, path string) error {
	var missing *pflag.NotExistError
	if !errors.As(err, &missing) {
		return Usagef("%v", err)
	}
	names := []string{"help"}
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	name, dashes := missing.GetSpecifiedName(), "--"
	if missing.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}
	if (name == "topic" || name == "t") && strings.Contains(c.Usage, "TOPIC") {
		return Usagef("there is no flag %s%s: the topic is a plain argument, as in %s %s", dashes, name, path, c.Usage)
	}
	if suggestion := SuggestFlag(name, flags); suggestion != "" {
		return Usagef("there is no flag %s%s; write %s", dashes, name, suggestion)
	}
	if nearest, found := config.Near(name, names); found {
		return Usagef("there is no flag %s%s; the nearest is --%s", dashes, name, nearest)
	}
	return Usagef("there is no flag %s%s; the nearest is --help, which lists them all", dashes, name)
}

// OneOf checks a flag that takes one of a few words.
func OneOf(flag, word string, words ...string) error {
	for _, w := range words {
		if word == w {
			return nil
		}
	}
	return Usagef("--%s %q is none of %s; the nearest is %s", flag, word, strings.Join(words, ", "), config.Nearest(word, words))
}
