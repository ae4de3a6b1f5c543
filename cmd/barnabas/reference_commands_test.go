package main

import (
	"fmt"
	"strings"
)

// commandsReference generates docs/COMMANDS.md from the help pages.
func commandsReference() string {
	var index, pages strings.Builder
	for _, node := range allCommands() {
		words := strings.Fields(node.Path)
		if len(words) == 0 {
			continue
		}
		if heading := node.Command.Heading; heading != "" {
			fmt.Fprintf(&index, "| **%s** | |\n", strings.ToUpper(heading[:1])+heading[1:])
		}
		if len(words) == 1 {
			fmt.Fprintf(&index, "| [%s](#%[1]s) | %s |\n", node.Path, node.Command.Short)
		}
		p := newTestProgram()
		p.Run(append([]string{"help"}, words...))
		fmt.Fprintf(&pages, "\n#%s %s\n\n```text\n%s```\n", strings.Repeat("#", len(words)), node.Path, p.Out.String())
	}
	return generatedHeader + `# Commands

` + "`barnabas help COMMAND`" + ` prints the same pages. Data goes to stdout, and diagnostics to stderr. The exit code is 0 for success,
1 for a failure, 2 for a usage error, and 6 if a check found a violation.

` + rootHelp + `
| Command | Purpose |
|---|---|
` + index.String() + pages.String()
}
