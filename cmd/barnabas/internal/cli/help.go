package main

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// helpOf explains a command. flags may be nil.
func helpOf(c *command, path string, flags *pflag.FlagSet) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n", path, c.short)
	if len(c.below) > 0 {
		fmt.Fprintf(&b, "usage: %s COMMAND [flags]\n\ncommands:\n", path)
		width := 10
		for _, below := range c.below {
			width = max(width, len(below.name))
		}
		for _, below := range c.below {
			fmt.Fprintf(&b, "  %-*s %s\n", width, below.name, below.short)
		}
		return b.String()
	}
	fmt.Fprintf(&b, "usage: %s\n", strings.TrimSpace(path+" "+c.usage))
	if flags != nil && flags.HasFlags() {
		fmt.Fprintf(&b, "\nflags:\n%s", flags.FlagUsages())
	}
	if c.long != "" {
		fmt.Fprintf(&b, "\n%s", c.long)
	}
	return b.String()
}

func prepareHelp(p *program, flags *pflag.FlagSet, topics map[string]func() string) func() int {
	return func() int {
		words := flags.Args()
		if len(words) == 1 && topics[words[0]] != nil {
			return p.print(topics[words[0]]())
		}
		at, path := p.root, "barnabas"
		for _, word := range words {
			next := at.find(word)
			switch {
			case len(at.below) == 0:
				return p.misused("barnabas help", usagef("%s has no commands below it", path))
			case next == nil:
				return p.misused("barnabas help", unknownCommand(p.root, at, path, word))
			}
			at, path = next, path+" "+word
		}
		if at.prepare == nil {
			return p.print(helpOf(at, path, nil))
		}
		own := newFlags(at)
		at.prepare(p, own)
		return p.print(helpOf(at, path, own))
	}
}

// helpCommand returns the "help" command. topics are help pages that do not belong to a command.
func helpCommand(topics map[string]func() string) *command {
	return &command{
		name:      "help",
		short:     "explain a command, or the settings (help settings)",
		usage:     "[COMMAND...]",
		arguments: true,
		prepare:   func(p *program, flags *pflag.FlagSet) func() int { return prepareHelp(p, flags, topics) },
	}
}
