package group

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
)

// count is a number of members or records, or unknown.
type count int64

const unknown count = -1

func (n count) String() string { return cli.NumberOr(int64(n), "unknown") }

func (n count) MarshalJSON() ([]byte, error) { return []byte(cli.NumberOr(int64(n), "null")), nil }

// write writes a group and its partitions.
func (g *groupView) write(b *strings.Builder, asJSON bool) {
	if asJSON {
		cli.WriteJSON(b, g)
		return
	}
	fmt.Fprintf(b, "%s  %s, members %v, lag %v, protocol %s, coordinator %d\n", cli.SafeName(g.Group), g.State, g.Members, g.Lag, g.Protocol, g.Coordinator)
	if len(g.Partitions) > 0 {
		table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "  TOPIC\tPARTITION\tCOMMITTED\tEND\tLAG\tMEMBER\tHOST")
		for _, p := range g.Partitions {
			fmt.Fprintf(table, "  %s\t%d\t%s\t%s\t%v\t%s\t%s\n", cli.SafeName(p.Topic), p.Partition, cli.NumberOr(p.Committed, "-"), cli.NumberOr(p.End, "-"), p.Lag,
				cmp.Or(cli.SafeName(p.Member), "-"), cmp.Or(cli.SafeName(p.Host), "-"))
		}
		_ = table.Flush()
	}
	for _, p := range g.Partitions {
		if p.Committed < 0 && p.Lag > 0 {
			fmt.Fprintf(b, "  %s[%d]: no commit yet, so the lag is at most %v; it is 0 if a member began at the end\n",
				cli.SafeName(p.Topic), p.Partition, p.Lag)
		}
		if p.Expired > 0 {
			fmt.Fprintf(b, "  %s[%d]: %s expired unread (%d to %d)\n",
				cli.SafeName(p.Topic), p.Partition, cli.Pluralize(int(p.Expired), "offset"), p.Committed, p.Committed+p.Expired-1)
		}
	}
	fmt.Fprintln(b)
}
