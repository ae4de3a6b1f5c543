package codes

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

const help = `Explains a Kafka error code: its meaning, its usual cause and the remedy. CODE is a number or a
name, as clients and logs print it. Without CODE, lists all codes.

Exit codes: 0 success, 2 unknown code.
`

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas explain"
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		asJSON := *output == "json"
		if flags.NArg() == 0 {
			return p.Print(formatList(All(), asJSON))
		}
		var b strings.Builder
		for i, word := range flags.Args() {
			c, err := Find(word)
			if err != nil {
				return p.FailUsage(path, err)
			}
			if i > 0 && !asJSON {
				b.WriteString("\n")
			}
			writeExplanation(&b, c, asJSON)
		}
		return p.Print(b.String())
	}
}

func formatList(all []Code, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "CODE\tNAME\tMEANING")
	}
	for _, c := range all {
		if asJSON {
			cli.WriteJSON(&b, c)
		} else {
			fmt.Fprintf(table, "%d\t%s\t%s\n", c.Number, c.Name, c.Meaning)
		}
	}
	_ = table.Flush()
	return b.String()
}

func writeExplanation(b *strings.Builder, c Code, asJSON bool) {
	if asJSON {
		cli.WriteJSON(b, c)
		return
	}
	retries := "clients do not retry automatically"
	if c.Retriable {
		retries = "clients retry automatically"
	}
	fmt.Fprintf(b, "%d  %s\n", c.Number, c.Name)
	for _, line := range [][2]string{{"meaning", c.Meaning}, {"cause", c.Cause}, {"do", c.Remedy}, {"retried", retries}} {
		fmt.Fprintf(b, "  %-8s %s\n", line[0], line[1])
	}
}

// Command returns the "explain" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:                "explain",
		Short:               "explain a Kafka error code",
		Usage:               "[CODE...] [flags]",
		Long:                help,
		AcceptsArgs:         true,
		AcceptsNegativeArgs: true,
		Prepare:             prepare,
	}
}
