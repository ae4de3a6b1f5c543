package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/config"
)

// command is one thing the program can be told to do. It has either commands below it or something to do.
type command struct {
	name  string
	short string // one line, for the list of commands
	usage string // what follows its name
	long  string // what help says of it beyond its flags
	below []*command

	// prepare declares the flags and returns what to do once they are read.
	prepare prepareFunc
	// arguments says that words which are no flags are allowed.
	arguments bool
	// negative says that they may be negative numbers. No flag takes one then.
	negative bool
}

// prepareFunc declares the flags of a command. It returns the function that runs the command once the
// flags are parsed and that returns the exit code.
type prepareFunc func(p *program, flags *pflag.FlagSet) func() int

// errUsage is what the caller got wrong. Its text names the right way.
type errUsage struct{ text string }

func (e errUsage) Error() string { return e.text }

func usagef(format string, arguments ...any) error {
	return errUsage{fmt.Sprintf(format, arguments...)}
}

// run finds the command and does it.
func (p *program) run(arguments []string) int {
	at, path := p.root, "barnabas"
	if slices.Equal(arguments, []string{"--version"}) { // as most programs have it
		arguments = []string{"version"}
	}
	for len(at.below) > 0 {
		if len(arguments) == 0 {
			fmt.Fprint(p.stderr, helpOf(at, path, nil))
			return exitUsage
		}
		if isHelpFlag(arguments[0]) {
			return p.print(helpOf(at, path, nil))
		}
		next := at.find(arguments[0])
		if next == nil {
			return p.misused(path, unknownCommand(p.root, at, path, arguments[0]))
		}
		at, path, arguments = next, path+" "+next.name, arguments[1:]
	}
	flags := newFlags(at)
	do := at.prepare(p, flags)
	if at.negative {
		arguments = negativeLast(arguments)
	}
	switch err := flags.Parse(arguments); {
	case errors.Is(err, pflag.ErrHelp):
		return p.print(helpOf(at, path, flags))
	case err != nil:
		return p.misused(path, flagError(err, flags, at, path))
	case flags.NArg() > 0 && !at.arguments:
		return p.misused(path, usagef("%q is no flag of %s", flags.Arg(0), path))
	}
	return do()
}

func (c *command) find(name string) *command {
	for _, below := range c.below {
		if below.name == name {
			return below
		}
	}
	return nil
}

func newFlags(c *command) *pflag.FlagSet {
	flags := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	flags.Usage = func() {}
	flags.SortFlags = false
	return flags
}

func isHelpFlag(word string) bool { return word == "-h" || word == "--help" }

// misused reports wrong usage.
func (p *program) misused(path string, err error) int {
	p.say("%s: %v", path, err)
	p.say("see: %s help%s", p.called, strings.TrimPrefix(path, "barnabas"))
	return exitUsage
}

// failed reports what could not be done.
func (p *program) failed(path string, err error) int {
	p.say("%s: %v", path, err)
	return exitFailed
}

// print writes data.
func (p *program) print(text string) int {
	if _, err := fmt.Fprint(p.stdout, text); err != nil {
		return p.failed("barnabas", err)
	}
	return exitDone
}

// negativeLast puts negative numbers behind all flags, so that none is taken for one.
func negativeLast(words []string) []string {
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

// flagError adds to the error about a flag that does not exist what to write instead, or the nearest flag, or that a topic needs none.
func flagError(err error, flags *pflag.FlagSet, at *command, path string) error {
	var missing *pflag.NotExistError
	if !errors.As(err, &missing) {
		return usagef("%v", err)
	}
	names := []string{"help"}
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	wrong, dashes := missing.GetSpecifiedName(), "--"
	if missing.GetSpecifiedShortnames() != "" {
		dashes = "-"
	}
	if (wrong == "topic" || wrong == "t") && strings.Contains(at.usage, "TOPIC") {
		return usagef("there is no flag %s%s: the topic is a plain argument, as in %s %s", dashes, wrong, path, at.usage)
	}
	if ours := ourFlag(wrong, flags); ours != "" {
		return usagef("there is no flag %s%s; write %s", dashes, wrong, ours)
	}
	if nearest, found := config.Near(wrong, names); found {
		return usagef("there is no flag %s%s; the nearest is --%s", dashes, wrong, nearest)
	}
	return usagef("there is no flag %s%s; the nearest is --help, which lists them all", dashes, wrong)
}

// oneOf checks a flag that takes one of a few words.
func oneOf(flag, word string, words ...string) error {
	for _, w := range words {
		if word == w {
			return nil
		}
	}
	return usagef("--%s %q is none of %s; the nearest is %s", flag, word, strings.Join(words, ", "), config.Nearest(word, words))
}
