package topic

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const sizeHelp = `BYTES is the stored (compressed) size of all replicas on all brokers. Without TOPIC, lists all
topics, largest first. If a broker does not respond, the size of its topics is a lower bound such as
>=100, or unknown; JSON has "missing_replicas", and null for unknown. Tiered storage is not included:
barnabas topic describe shows its size.

Exit codes: 0 success, 1 a broker could not be queried or a topic does not exist, 2 usage error.
`

const sizePath = "barnabas topic size"

// sizeView is the disk usage of a topic or of one partition.
type sizeView struct {
	Topic     string `json:"topic"`
	Partition *int32 `json:"partition,omitempty"` // nil for the whole topic
	Replicas  int    `json:"replicas"`            // those that are counted in Bytes
	Bytes     int64  `json:"bytes"`
	Missing   int    `json:"missing_replicas,omitempty"` // those whose broker has not responded
}

func (v sizeView) isUnknown() bool { return v.Missing > 0 && v.Bytes == 0 }

func (v sizeView) formatBytes() string {
	switch {
	case v.isUnknown():
		return "unknown"
	case v.Missing > 0:
		return fmt.Sprint(">=", v.Bytes)
	}
	return fmt.Sprint(v.Bytes)
}

func prepareSize(p *cli.Program, flags *pflag.FlagSet) func() int {
	each := flags.Bool("partitions", false, "print one line per partition")
	return client.PrepareWithSession(p, sizePath, flags, func(s *client.Session, f *client.ClusterFlags) int {
		sizes, code := replicaSizes(p, s, flags.Args())
		if !*each {
			sizes = sumByTopic(sizes)
		}
		if flags.NArg() == 0 {
			slices.SortStableFunc(sizes, func(a, b sizeView) int { return int(min(max(b.Bytes-a.Bytes, -1), 1)) })
		}
		return max(code, p.Print(formatSizes(sizes, *each, f.JSON())))
	})
}

// replicaSizes queries all brokers and returns one entry per partition, sorted by topic and
// partition.
func replicaSizes(p *cli.Program, s *client.Session, names []string) (sizes []sizeView, code int) {
	topics, err := s.Admin.ListTopicsWithInternal(s.Ctx, names...)
	if err != nil {
		return nil, p.Fail(sizePath, err)
	}
	for _, t := range topics.Sorted() {
		if t.Err != nil {
			code = p.Fail(sizePath, client.TopicError(t.Topic, t.Err, ""))
			delete(topics, t.Topic)
		}
	}
	if len(topics) == 0 {
		return nil, code
	}
	byBroker, err := s.Admin.DescribeReplicaSizes(s.Ctx, topics)
	if err != nil {
		code = p.Fail(sizePath, client.IncompleteList(err))
	}
	for _, t := range topics.Sorted() {
		for _, n := range t.Partitions.Numbers() {
			row := sizeView{Topic: t.Topic, Partition: &n}
			for _, id := range t.Partitions[n].Replicas {
				if size, found := byBroker[id][t.Topic][n]; found {
					row.Replicas++
					row.Bytes += size
				} else if byBroker[id] == nil {
					row.Missing++
				}
			}
			sizes = append(sizes, row)
		}
	}
	return sizes, code
}

// sumByTopic adds up the partitions of each topic.
func sumByTopic(partitions []sizeView) []sizeView {
	var all []sizeView
	for _, row := range partitions {
		if len(all) == 0 || all[len(all)-1].Topic != row.Topic {
			all = append(all, sizeView{Topic: row.Topic})
		}
		last := &all[len(all)-1]
		last.Replicas += row.Replicas
		last.Bytes += row.Bytes
		last.Missing += row.Missing
	}
	return all
}

func formatSizes(sizes []sizeView, each, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	switch {
	case asJSON:
	case each:
		fmt.Fprintln(table, "TOPIC\tPARTITION\tREPLICAS\tBYTES")
	default:
		fmt.Fprintln(table, "TOPIC\tREPLICAS\tBYTES")
	}
	for _, row := range sizes {
		switch {
		case asJSON && row.isUnknown():
			cli.WriteJSON(&b, struct {
				sizeView
				Bytes *int64 `json:"bytes"`
			}{sizeView: row})
		case asJSON:
			cli.WriteJSON(&b, row)
		case each:
			fmt.Fprintf(table, "%s\t%d\t%d\t%s\n", row.Topic, *row.Partition, row.Replicas+row.Missing, row.formatBytes())
		default:
			fmt.Fprintf(table, "%s\t%d\t%s\n", row.Topic, row.Replicas+row.Missing, row.formatBytes())
		}
	}
	_ = table.Flush()
	return b.String()
}
