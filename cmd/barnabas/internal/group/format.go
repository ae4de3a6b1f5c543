package group

import (
	"cmp"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
)

type jsonGroup struct {
	Group        string `json:"group"`
	State        string `json:"state"`
	ProtocolType string `json:"protocol_type"`
	Protocol     string `json:"protocol,omitempty"` // classic, consumer, share or streams
	Coordinator  int32  `json:"coordinator"`
}

// formatList returns one line per group.
func formatList(groups []kadm.ListedGroup, protocols map[string]string, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "GROUP\tSTATE\tPROTOCOL\tCOORDINATOR")
	}
	for _, g := range groups {
		if asJSON {
			cli.WriteJSON(&b, jsonGroup{g.Group, g.State, g.ProtocolType, protocols[g.Group], g.Coordinator})
		} else {
			fmt.Fprintf(table, "%s\t%s\t%s\t%d\n", cli.SafeName(g.Group), g.State, cmp.Or(protocols[g.Group], "-"), g.Coordinator)
		}
	}
	_ = table.Flush()
	return b.String()
}

// write writes a group and its partitions.
func (g *groupView) write(b *strings.Builder, asJSON bool) {
	if asJSON {
		cli.WriteJSON(b, g)
		return
	}
	fmt.Fprintf(b, "%s  %s, members %d, lag %d, protocol %s, coordinator %d\n", cli.SafeName(g.Group), g.State, g.Members, g.Lag, g.Protocol, g.Coordinator)
	if len(g.Partitions) > 0 {
		table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
		fmt.Fprintln(table, "  TOPIC\tPARTITION\tCOMMITTED\tEND\tLAG\tMEMBER\tHOST")
		for _, p := range g.Partitions {
			fmt.Fprintf(table, "  %s\t%d\t%s\t%s\t%d\t%s\t%s\n", p.Topic, p.Partition, cli.NumberOr(p.Committed, "-"), cli.NumberOr(p.End, "-"), p.Lag,
				cmp.Or(cli.SafeName(p.Member), "-"), cmp.Or(cli.SafeName(p.Host), "-"))
		}
		_ = table.Flush()
	}
	fmt.Fprintln(b)
}
