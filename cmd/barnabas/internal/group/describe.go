package group

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const describeHelp = `Without GROUP, describes all groups. COMMITTED is the offset from which the group resumes, LAG is
the number of records after it, and MEMBER is the partition's current owner.

In a share group, several members can read one partition. COMMITTED is then the first unfinished
record, and LAG is the number of records that remain.

Exit codes: 0 success, 1 failure or a group does not exist, 2 usage error.
`

func prepareDescribe(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas group describe"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		names := flags.Args()
		if len(names) == 0 {
			all, err := s.Admin.ListGroups(s.Ctx)
			if err != nil {
				return p.Fail(path, client.BrokerError(err, ""))
			}
			names = all.Groups()
		}
		code := cli.ExitOK
		var b strings.Builder
		for _, name := range names {
			g, err := describeGroup(s, name)
			if err != nil {
				code = p.Fail(path, fmt.Errorf("group %s: %w", name, client.BrokerError(err, "")))
				continue
			}
			g.write(&b, f.JSON())
		}
		return max(code, p.Print(b.String()))
	})
}

// groupView is the output of "group describe" for one group.
type groupView struct {
	Group       string          `json:"group"`
	State       string          `json:"state"`
	Protocol    string          `json:"protocol"` // classic, consumer, share or streams
	Coordinator int32           `json:"coordinator"`
	Members     int             `json:"members"`
	Lag         int64           `json:"lag"`
	Partitions  []partitionView `json:"partitions"`

	subscribes bool // the group's members subscribe to whole topics, or once did
}

// partitionView is a group's progress on one partition, and the member assigned to it.
type partitionView struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Committed int64  `json:"committed"` // -1 if there is none
	End       int64  `json:"end"`
	Lag       int64  `json:"lag"`
	Member    string `json:"member,omitempty"`
	Client    string `json:"client,omitempty"`
	Host      string `json:"host,omitempty"`
}

// assignee is the member that a partition is assigned to.
type assignee struct{ member, client, host string }

// describeGroup returns a group's members, offsets and lag. Each group protocol has its own
// describe request, so it tries them in turn.
func describeGroup(s *client.Session, name string) (*groupView, error) {
	if g, err := describeShareGroup(s, name); err == nil {
		return g, nil
	}
	g, assignees, err := describeConsumerGroup(s, name)
	if err != nil {
		g, assignees, err = describeStreamsGroup(s, name)
	}
	if err != nil {
		if g, assignees, err = describeClassicGroup(s, name); err != nil {
			return nil, err
		}
	}
	committed, err := s.Admin.FetchOffsets(s.Ctx, name)
	if err != nil {
		return nil, err
	}
	partitions := make(kadm.TopicsSet)
	committed.Each(func(o kadm.OffsetResponse) { partitions.Add(o.Topic, o.Partition) })
	for topic, owners := range assignees {
		for n := range owners {
			partitions.Add(topic, n)
		}
	}
	if len(partitions) == 0 {
		return g, nil
	}
	starts, err := s.Admin.ListStartOffsets(s.Ctx, partitions.Topics()...)
	if err != nil {
		return nil, err
	}
	ends, err := s.Admin.ListEndOffsets(s.Ctx, partitions.Topics()...)
	if err != nil {
		return nil, err
	}
	if g.subscribes { // partitions without a committed offset add to the lag too
		ends.Each(func(o kadm.ListedOffset) { partitions.Add(o.Topic, o.Partition) })
	}
	for _, t := range partitions.Sorted() {
		for _, n := range t.Partitions {
			owner := assignees[t.Topic][n]
			row := partitionView{Topic: t.Topic, Partition: n, Committed: -1, End: -1, Member: owner.member, Client: owner.client, Host: owner.host}
			if o, found := committed.Lookup(t.Topic, n); found && o.Err == nil {
				row.Committed = o.At
			}
			if end, found := ends.Lookup(t.Topic, n); found && end.Err == nil {
				row.End = end.Offset
				start, _ := starts.Lookup(t.Topic, n)
				row.Lag = max(0, row.End-max(row.Committed, start.Offset, 0)) // deleted records are not lag
			}
			if row.Committed < 0 && row.Member == "" && row.Lag == 0 {
				continue // nothing to report
			}
			g.Lag += row.Lag
			g.Partitions = append(g.Partitions, row)
		}
	}
	return g, nil
}
