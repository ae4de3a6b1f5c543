package group

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const listHelp = `LAG is the total that "barnabas group describe" shows, or - if the group has no offsets. Brokers
omit the offsets of topics that you may not describe. A value that is denied or unavailable is shown
as unknown. In JSON, both - and unknown are null.

Exit codes: 0 success, 1 failure or a group or value is unavailable, 2 usage error.
`

// listedGroup is one line of "group list".
type listedGroup struct {
	Group        string `json:"group"`
	State        string `json:"state"`
	ProtocolType string `json:"protocol_type"`
	Protocol     string `json:"protocol,omitempty"` // classic, consumer, share or streams
	Coordinator  int32  `json:"coordinator"`
	Members      count  `json:"members"`
	Lag          count  `json:"lag"`
	Error        string `json:"error,omitempty"` // why Members or Lag is unknown

	isUnavailable bool // the cause is no denial, and no broker that never reports the value
}

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas group list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		all, err := s.Admin.ListGroups(s.Ctx)
		if err != nil && !client.IsIncomplete(err) {
			return p.Fail(path, client.BrokerError(err, ""))
		}
		rows := summarize(s, all.Sorted())
		if err := s.Ctx.Err(); err != nil {
			return p.Fail(path, err)
		}
		code := p.Print(formatList(rows, f.JSON()))
		if err != nil {
			code = p.Fail(path, client.IncompleteList(err))
		}
		failed := slices.DeleteFunc(rows, func(g listedGroup) bool { return g.Error == "" })
		explain := func(g listedGroup) string {
			return fmt.Sprintf("the lag of %s is unknown; %s: %s", cli.Pluralize(len(failed), "group"), cli.SafeName(g.Group), g.Error)
		}
		if i := slices.IndexFunc(failed, func(g listedGroup) bool { return g.isUnavailable }); i >= 0 {
			return p.Fail(path, errors.New(explain(failed[i])))
		}
		if len(failed) > 0 {
			p.Logf("warning: %s", explain(failed[0]))
		}
		return code
	})
}

// summarize adds the protocol, members and lag to each group.
func summarize(s *client.Session, listed []kadm.ListedGroup) []listedGroup {
	protocols := listProtocols(s)
	groups := make([]*groupView, len(listed))
	for i, g := range listed {
		groups[i] = newGroupView(g.Group)
		groups[i].Protocol = strings.ToLower(protocols[g.Group])
	}
	describer{s, client.RetryTimeout}.describeAfterFailover(groups)
	rows := make([]listedGroup, len(listed))
	for i, g := range groups {
		rows[i] = listedGroup{g.Group, listed[i].State, listed[i].ProtocolType, protocols[g.Group], listed[i].Coordinator, g.Members, g.Lag, "", false}
		if err := cmp.Or(g.err, g.shareLagErr); err != nil {
			rows[i].Error = client.ExplainUnavailable(err).Error()
			isDeleted := errors.Is(err, kerr.GroupIDNotFound) // since it was listed
			rows[i].isUnavailable = !client.IsDenied(err) && !errors.Is(err, errNoShareLag) && !isDeleted
		} else if !g.hasOffsets() {
			rows[i].Lag = unknown
		}
	}
	return rows
}

// listProtocols returns the protocol of each group (classic, consumer, share or streams), where
// brokers report it.
func listProtocols(s *client.Session) map[string]string {
	found := make(map[string]string)
	for _, shard := range s.RequestSharded(s.Ctx, kmsg.NewPtrListGroupsRequest()) {
		if response, ok := shard.Resp.(*kmsg.ListGroupsResponse); ok && shard.Err == nil {
			for i := range response.Groups {
				found[response.Groups[i].Group] = response.Groups[i].GroupType
			}
		}
	}
	return found
}

// formatList returns one line per group.
func formatList(groups []listedGroup, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "GROUP\tSTATE\tPROTOCOL\tCOORDINATOR\tMEMBERS\tLAG")
	}
	for _, g := range groups {
		if asJSON {
			cli.WriteJSON(&b, g)
			continue
		}
		lag := g.Lag.String()
		if g.Lag == unknown && g.Error == "" {
			lag = "-"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%v\t%s\n", cli.SafeName(g.Group), g.State, cmp.Or(g.Protocol, "-"), g.Coordinator, g.Members, lag)
	}
	_ = table.Flush()
	return b.String()
}
