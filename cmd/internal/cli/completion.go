package cli

import (
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const completionBashHelp = `For the current shell:
  source <(barnabas completion bash)
For new shells:
  barnabas completion bash >~/.local/share/bash-completion/completions/barnabas

The script completes commands, flags, and the topics of the cluster in -b or
BARNABAS_BOOTSTRAP_SERVER.
`

const completionZshHelp = `For the current shell:
  source <(barnabas completion zsh)
For new shells (the directory must be in $fpath before compinit runs):
  barnabas completion zsh >~/.zfunc/_barnabas
`

const completionFishHelp = `For the current shell:
  barnabas completion fish | source
For new shells:
  barnabas completion fish >~/.config/fish/completions/barnabas.fish
`

// bashWords replaces the function that cobra's script calls if the package bash-completion is not
// loaded, because cobra's own version needs that package too.
const bashWords = `
__barnabas_init_completion() {
    read -ra words <<<"${COMP_LINE:0:COMP_POINT}_"
    cword=$((${#words[@]} - 1))
    cur=${words[cword]%_}
    words[cword]=$cur
}
`

func writeBashScript(root *cobra.Command, script io.Writer) error {
	err := root.GenBashCompletionV2(script, true)
	if err == nil {
		_, err = io.WriteString(script, bashWords)
	}
	return err
}

func writeFishScript(root *cobra.Command, script io.Writer) error {
	return root.GenFishCompletion(script, true)
}

func prepareCompletion(writeScript func(root *cobra.Command, script io.Writer) error) PrepareFunc {
	return func(p *Program, _ *pflag.FlagSet) func() int {
		return func() int {
			if err := writeScript(newTree(p).root, p.Stdout); err != nil {
				return p.Fail("barnabas completion", err)
			}
			return ExitOK
		}
	}
}

// complete responds to a script's request. args are cobra's hidden command and the words of the
// command line, of which the last is incomplete.
func (p *Program) complete(t *tree, args []string) int {
	node, _ := t.find(args[1 : len(args)-1])
	if c := t.declared[node]; c.Prepare != nil {
		c.Prepare(p, node.Flags())
		node.Flags().VisitAll(func(f *pflag.Flag) {
			var placeholder string
			placeholder, f.Usage = pflag.UnquoteUsage(f)
			if strings.HasPrefix(strings.ToUpper(placeholder), "TOPIC") {
				_ = node.RegisterFlagCompletionFunc(f.Name, p.completeTopics)
			} else if values := listedValues(f.Usage); values != nil {
				_ = node.RegisterFlagCompletionFunc(f.Name, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
			}
		})
		if takesTopics(c) {
			node.ValidArgsFunction = p.completeTopics
		}
	}
	t.root.SetArgs(args)
	if err := t.root.Execute(); err != nil {
		return p.Fail(p.Root.Name, err)
	}
	return ExitOK
}

// takesTopics reports whether the synopsis has existing topics as arguments, not as values of flags.
func takesTopics(c *Command) bool {
	beforeFlags, _, _ := strings.Cut(c.Usage, "--")
	return strings.Contains(beforeFlags, "TOPIC") && c.Name != "create"
}

// listedValues returns the values of a flag whose usage ends with a list such as ": a, b (note) or c".
func listedValues(usage string) []string {
	usage = regexp.MustCompile(` \(.*?\)`).ReplaceAllString(usage, "")
	list := regexp.MustCompile(`: (?:[a-z0-9-]+, )*[a-z0-9-]+ or [a-z0-9-]+$`).FindString(usage)
	if list == "" {
		return nil
	}
	return strings.Split(strings.Replace(list[len(": "):], " or ", ", ", 1), ", ")
}

// completeTopics runs "topic list" with the connection flags that are already typed. A failure
// yields no topics.
func (p *Program) completeTopics(node *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	args := []string{"topic", "list"}
	for _, name := range []string{"bootstrap-server", "command-config"} {
		if node.Flags().Changed(name) {
			args = append(args, "--"+name, node.Flag(name).Value.String())
		}
	}
	var table strings.Builder
	inner := *p
	inner.Stdout, inner.Stderr = &table, io.Discard
	inner.dispatch(args)
	_, rows, _ := strings.Cut(table.String(), "\n")
	var topics []string
	for row := range strings.Lines(rows) {
		if topic, _, _ := strings.Cut(row, " "); strings.HasPrefix(topic, prefix) {
			topics = append(topics, topic)
		}
	}
	return topics, cobra.ShellCompDirectiveNoFileComp
}

// CompletionCommand returns the "completion" command and its subcommands.
func CompletionCommand() *Command {
	return &Command{
		Name:  "completion",
		Short: "print a shell completion script",
		Subcommands: []*Command{
			{
				Name:    "bash",
				Short:   "print the script for bash",
				Long:    completionBashHelp,
				Prepare: prepareCompletion(writeBashScript),
			},
			{
				Name:    "zsh",
				Short:   "print the script for zsh",
				Long:    completionZshHelp,
				Prepare: prepareCompletion((*cobra.Command).GenZshCompletion),
			},
			{
				Name:    "fish",
				Short:   "print the script for fish",
				Long:    completionFishHelp,
				Prepare: prepareCompletion(writeFishScript),
			},
		},
	}
}
