package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// Section returns the commands, which help lists under the heading.
func Section(heading string, commands ...*Command) []*Command {
	commands[0].Heading = heading
	return commands
}

// helpText returns a command's help page.
func helpText(p *Program, c *Command, path string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n", path, c.Short)
	if len(c.Subcommands) > 0 {
		fmt.Fprintf(&b, "usage: %s COMMAND [flags]\n", path)
		if c.Subcommands[0].Heading == "" {
			b.WriteString("\ncommands:\n")
		}
		width := 10
		for _, sub := range c.Subcommands {
			width = max(width, len(sub.Name))
		}
		for _, sub := range c.Subcommands {
			if sub.Heading != "" {
				fmt.Fprintf(&b, "\n%s:\n", sub.Heading)
			}
			fmt.Fprintf(&b, "  %-*s %s\n", width, sub.Name, sub.Short)
		}
		if c == p.Root && c.Long != "" {
			fmt.Fprintf(&b, "\n%s", wrapLongLines(c.Long))
		}
		return b.String()
	}
	fmt.Fprintf(&b, "usage: %s\n", strings.TrimSpace(path+" "+c.Usage))
	flags := NewFlagSet(c)
	c.Prepare(p, flags)
	if flags.HasFlags() {
		fmt.Fprintf(&b, "\nflags:\n%s", flagsHelp(flags))
	}
	if c.Long != "" {
		fmt.Fprintf(&b, "\n%s", wrapLongLines(c.Long))
	}
	return b.String()
}

func prepareHelp(p *Program, flags *pflag.FlagSet, topics map[string]func() string) func() int {
	return func() int {
		words := flags.Args()
		if len(words) == 1 && topics[words[0]] != nil {
			return p.Print(topics[words[0]]())
		}
		c, path := p.Root, p.Root.Name
		for _, word := range words {
			next := c.Find(word)
			switch {
			case len(c.Subcommands) == 0:
				return p.FailUsage(p.Root.Name+" help", Usagef("%s has no subcommands", path))
			case next == nil:
				return p.FailUsage(p.Root.Name+" help", unknownCommandError(p.Root, c, path, word))
			}
			c, path = next, path+" "+next.Name
		}
		return p.Print(helpText(p, c, path))
	}
}

// HelpCommand returns the "help" command. topics are help pages that do not belong to a command.
func HelpCommand(topics map[string]func() string) *Command {
	return &Command{
		Name:        "help",
		Short:       "show help for a command, or list the broker configs (help configs)",
		Usage:       "[COMMAND...]",
		AcceptsArgs: true,
		Prepare:     func(p *Program, flags *pflag.FlagSet) func() int { return prepareHelp(p, flags, topics) },
	}
}
