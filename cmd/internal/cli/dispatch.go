package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

func init() {
	cobra.MousetrapHelpText = "" // otherwise cobra exits if a Windows shortcut has started the program
}

// tree mirrors the declared commands as cobra commands. They have no flags yet: declaring the flags
// of all commands would slow the start of each.
type tree struct {
	root     *cobra.Command
	declared map[*cobra.Command]*Command
}

func newTree(p *Program) *tree {
	t := &tree{declared: make(map[*cobra.Command]*Command)}
	t.root = t.add(p.Root)
	t.root.SilenceErrors, t.root.SilenceUsage, t.root.CompletionOptions.DisableDefaultCmd = true, true, true
	t.root.SetOut(p.Stdout)
	t.root.SetErr(p.Stderr)
	return t
}

func (t *tree) add(c *Command) *cobra.Command {
	// Cobra hides a command that has no Run.
	node := &cobra.Command{Use: c.Name, Short: c.Short, Args: cobra.ArbitraryArgs, Run: func(*cobra.Command, []string) {}}
	t.declared[node] = c
	for _, sub := range c.Subcommands {
		child := t.add(sub)
		node.AddCommand(child)
		if sub.Name == "help" {
			node.SetHelpCommand(child)
		}
	}
	return node
}

// find returns the command that args begin with, and the remaining arguments. Only the words before
// the first flag count, since cobra would have to guess whether a later word is that flag's value.
func (t *tree) find(args []string) (node *cobra.Command, rest []string) {
	end := slices.IndexFunc(args, func(word string) bool { return word == "" || word[0] == '-' })
	if end < 0 {
		end = len(args)
	}
	node, others, _ := t.root.Find(args[:end]) // it fails only for a command without Args
	return node, args[end-len(others):]
}

// dispatch runs the command in args.
func (p *Program) dispatch(args []string) (code int) {
	t := newTree(p)
	switch {
	case slices.Equal(args, []string{"--version"}): // the conventional spelling
		args = []string{"version"}
	case len(args) > 1 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd):
		return p.complete(t, args)
	}
	node, rest := t.find(args)
	c, words := t.declared[node], args[:len(args)-len(rest)]
	path := strings.Join(append([]string{p.Root.Name}, words...), " ")
	if c.Prepare == nil {
		return p.runParent(c, path, words, rest)
	}
	flags := node.Flags()
	flags.SortFlags = false // commands that repeat their flags do so in the typed order
	do := c.Prepare(p, flags)
	UseOwnParsers(flags)
	node.SetHelpFunc(func(*cobra.Command, []string) { code = p.Print(helpText(p, c, path)) })
	node.Run = func(_ *cobra.Command, positional []string) {
		if len(positional) > 0 && !c.AcceptsArgs {
			code = p.FailUsage(path, Usagef("unexpected argument %q", positional[0]))
			return
		}
		if err := checkNoneIsEmpty(flags); err != nil {
			code = p.FailUsage(path, err)
			return
		}
		code = do()
	}
	if c.AcceptsNegativeArgs {
		rest = moveNegativeNumbersLast(rest)
	}
	t.root.SetArgs(append(append([]string{}, words...), rest...)) // nil would select os.Args
	if err := t.root.Execute(); err != nil {
		if flags.Changed("help") { // it preceded the mistake
			return p.Print(helpText(p, c, path))
		}
		return p.FailUsage(path, explainFlagError(err, flags, c, path))
	}
	return code
}

// runParent handles a command with subcommands, of which rest names none. words lead to the command.
func (p *Program) runParent(c *Command, path string, words, rest []string) int {
	switch {
	case len(rest) == 0:
		fmt.Fprint(p.Stderr, helpText(p, c, path))
		return ExitUsage
	case rest[0] == "-h", rest[0] == "--help":
		return p.Print(helpText(p, c, path))
	case c.Default != "" && strings.HasPrefix(rest[0], "-"):
		return p.dispatch(slices.Concat(words, []string{c.Default}, rest))
	}
	return p.FailUsage(path, unknownCommandError(p.Root, c, path, rest[0]))
}
