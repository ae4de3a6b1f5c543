package cluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/condition"
	"barnabas/core/protocol"
)

const statusHelp = `Shows the brokers, whether each is reachable from here at its advertised address, and every
partition that is leaderless or under-replicated. A fenced broker is listed as gone for as long as
it has replicas. With several voters, it also shows the controller quorum: each voter's metadata
offset, and whether it is unresponsive (silent). It waits up to 5 seconds for the next fetch of each
dedicated controller, so that one that has just stopped does not pass for healthy.

A cluster that started as a single broker has only that voter, so there is no failover while it is
down.

Leaders and ISRs are as the controller sees them. A broker that is unreachable from here is marked,
but stays in sync until the controller removes it. With several brokers, topics that have a single
replica are listed; they do not affect the exit code. Nor does a replica that a reassignment is
still adding. But a topic that was created on fewer brokers, and that the controller has yet to give
its replicas (low-replication), is unhealthy.

Each broker's corrupt ranges are listed, and so are the records that it has set aside (see barnabas
quarantine). A line that begins with "blocked" says why a broker waits or rejects requests to protect
data, and the next names the way out. A fenced broker that still runs is asked too. Of these, only
corrupt ranges and a hung or slow disk affect the exit code.

A line that begins with "warning" names such a topic, or a harm that does not affect the exit code:
lost rack diversity, a reassignment or a group that makes no progress, a committed offset beyond the
end of its log, records that expired unread, or requests that keep failing. A lack of progress is
timed from the first scrape or status that has seen it. The console and the sample alerts report the
same conditions.

--output json prints one object per line: the cluster, the brokers, the unhealthy partitions, and
the voters.

` + cli.WatchHelp + `
Exit codes: 0 healthy, 1 failure, 2 usage error, 6 an unreachable broker, an unresponsive voter, no
active controller, a corrupt range, a hung or slow disk, or an unhealthy partition.
`

// clusterStatus is the output of "barnabas cluster status".
type clusterStatus struct {
	Cluster         string `json:"cluster"`
	Controller      int32  `json:"controller"` // -1 if unknown
	Topics          int    `json:"topics"`
	Partitions      int    `json:"partitions"`
	Leaderless      int    `json:"leaderless_partitions"`
	UnderReplicated int    `json:"under_replicated_partitions"`
	// IsStale means that no controller has recorded the loss of the unreachable brokers.
	IsStale bool `json:"stale_metadata,omitempty"`

	LowReplication []lowReplicationTopic `json:"thin_topics,omitempty"`
	SingleReplica  []string              `json:"single_replica_topics,omitempty"`

	brokers   []brokerStatus
	unhealthy []unhealthyPartition
	copying   []unhealthyPartition // healthy, because they lack only replicas that are being added
	voters    []voterStatus

	observers  []int32 // the nodes that fetch the metadata without a vote
	candidates []voterCandidate

	suggestedReplicas int    // the replication factor to suggest
	quorumError       string // why DescribeQuorum failed
}

type brokerStatus struct {
	Broker   int32  `json:"broker"`
	Address  string `json:"address"`
	Rack     string `json:"rack"`
	Leaders  int    `json:"leads"`
	Replicas int    `json:"replicas"`
	InSync   int    `json:"in_sync"`
	Error    string `json:"error,omitempty"` // why the broker is unreachable

	FencedSince string `json:"gone_since,omitempty"` // last metadata fetch of a fenced broker

	Corrupt     []corruptRange      `json:"corrupt_ranges,omitempty"`
	Quarantined []quarantinedItem   `json:"quarantined,omitempty"`
	Blocked     []blockage          `json:"blocked,omitempty"`
	Warnings    []condition.Finding `json:"warnings,omitempty"`

	storageError protocol.Error // why the last four are unknown
}

type unhealthyPartition struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"` // -1 if there is none
	Replicas  []int32 `json:"replicas"`
	ISR       []int32 `json:"isr"`
}

func prepareStatus(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas cluster status"
	var f client.ClusterFlags
	f.Register(p, flags)
	watch := cli.RegisterWatch(flags)
	return func() int {
		return f.WithSession(path, watch.Validate(), func(s *client.Session) int {
			if watch.Enabled {
				f.ConnTimeout = client.BriefTimeout
				return watch.Run(s.Ctx, p, f.JSON(), func() cli.Frame { return statusFrame(s, &f) })
			}
			status, err := fetchStatus(s.Ctx, s, &f)
			if err != nil {
				return p.Fail(path, err)
			}
			code := p.Print(status.format(f.JSON()))
			if code == cli.ExitOK && !status.isHealthy() {
				return cli.ExitViolation
			}
			return code
		})
	}
}

// statusFrame returns one refresh of --watch.
func statusFrame(s *client.Session, f *client.ClusterFlags) cli.Frame {
	ctx, cancel := context.WithTimeout(s.Ctx, client.BriefTimeout)
	defer cancel()
	v, err := fetchStatus(ctx, s, f)
	if err != nil {
		return cli.Frame{Errors: []error{client.ExplainUnavailable(err)}}
	}
	return cli.Frame{Text: v.format(false), JSON: map[string]any{
		"healthy": v.isHealthy(), "cluster": v, "brokers": cli.NonNil(v.brokers),
		"unhealthy_partitions": cli.NonNil(v.unhealthy), "voters": cli.NonNil(v.voters),
	}}
}

// fetchStatus reads the metadata and connects to each unfenced broker. It describes the quorum
// through the first that is reachable, because the bootstrap server may have stopped during
// --watch.
func fetchStatus(ctx context.Context, s *client.Session, f *client.ClusterFlags) (*clusterStatus, error) {
	metadata, err := s.Admin.Metadata(ctx)
	if err != nil {
		return nil, err
	}
	status := newClusterStatus(metadata)
	if slices.ContainsFunc(status.brokers, brokerStatus.isFenced) {
		// A broker with stale metadata omits itself. The client now knows the listed brokers, and asks one of them.
		if metadata, err = uncachedMetadata(ctx, s); err == nil {
			status = newClusterStatus(metadata)
		}
	}
	var reachable *client.Conn
	for i := range status.brokers {
		broker := &status.brokers[i]
		if broker.Error != "" {
			continue
		}
		conn, err := f.ConnectTo(broker.Address)
		if err == nil {
			if err = broker.describeHealth(conn, true); err != nil {
				conn.Close()
			}
		}
		switch {
		case err != nil:
			broker.Error = err.Error()
		case reachable == nil:
			reachable = conn
		default:
			conn.Close()
		}
	}
	if reachable == nil {
		if reachable, err = f.Connect(); err != nil {
			return nil, err
		}
	}
	defer reachable.Close()
	status.describeQuorum(reachable)
	status.findVoterCandidates(f)
	status.describeReassignments(reachable)
	status.markStale()
	status.askFencedBrokers(reachable, *f)
	return status, nil
}

// markStale sets IsStale. A missing controller alone does not, since an election may be under way.
func (v *clusterStatus) markStale() {
	isLost := func(b brokerStatus) bool { return b.Error != "" && b.Error != stateFenced }
	v.IsStale = v.quorumError != "" && slices.ContainsFunc(v.brokers, isLost)
}

func newClusterStatus(m kadm.Metadata) *clusterStatus {
	status := &clusterStatus{Cluster: m.Cluster, Controller: m.Controller, Topics: len(m.Topics), LowReplication: findLowReplicationTopics(m)}
	brokers := make(map[int32]*brokerStatus)
	for _, b := range m.Brokers {
		rack := ""
		if b.Rack != nil {
			rack = *b.Rack
		}
		status.brokers = append(status.brokers, brokerStatus{
			Broker: b.NodeID, Address: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))), Rack: rack,
		})
	}
	status.brokers = addFencedBrokers(status.brokers, m.Topics)
	slices.SortFunc(status.brokers, func(a, b brokerStatus) int { return cmp.Compare(a.Broker, b.Broker) })
	for i := range status.brokers {
		brokers[status.brokers[i].Broker] = &status.brokers[i]
	}
	count := func(id int32, what func(*brokerStatus)) {
		if broker := brokers[id]; broker != nil {
			what(broker)
		}
	}
	for _, topic := range m.Topics.Sorted() {
		for _, x := range topic.Partitions.Sorted() {
			status.Partitions++
			count(x.Leader, func(m *brokerStatus) { m.Leaders++ })
			for _, id := range x.Replicas {
				count(id, func(m *brokerStatus) { m.Replicas++ })
			}
			for _, id := range x.ISR {
				count(id, func(m *brokerStatus) { m.InSync++ })
			}
			status.checkPartition(x)
		}
	}
	status.findSingleReplicaTopics(m)
	return status
}

// checkPartition records a partition that is leaderless or under-replicated.
func (v *clusterStatus) checkPartition(x kadm.PartitionDetail) {
	leaderless, under := x.Leader < 0, len(x.ISR) < len(x.Replicas)
	if leaderless {
		v.Leaderless++
	}
	if under {
		v.UnderReplicated++
	}
	if leaderless || under {
		v.unhealthy = append(v.unhealthy, unhealthyPartition{
			x.Topic, x.Partition, x.Leader, append([]int32{}, x.Replicas...), append([]int32{}, x.ISR...), // [] in JSON, not null
		})
	}
}

func (v *clusterStatus) format(asJSON bool) string {
	var b strings.Builder
	if asJSON {
		cli.WriteJSON(&b, v)
		for _, m := range v.brokers {
			cli.WriteJSON(&b, m)
		}
		for _, t := range v.unhealthy {
			cli.WriteJSON(&b, t)
		}
		if len(v.voters) > 1 || v.dependsOnSingleVoter() {
			for _, x := range v.voters {
				cli.WriteJSON(&b, x)
			}
		}
		return b.String()
	}
	fmt.Fprintf(&b, "cluster %s  controller %s  topics %d  partitions %d\n\n", cli.SafeName(v.Cluster),
		cli.NumberOr(int64(v.Controller), "none"), v.Topics, v.Partitions)
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "BROKER\tADDRESS\tRACK\tLEADS\tREPLICAS\tIN SYNC\tSTATE")
	for _, m := range v.brokers {
		fmt.Fprintf(table, "%d\t%s\t%s\t%d\t%d\t%d\t%s\n", m.Broker, cli.SafeName(cmp.Or(m.Address, "-")), cli.SafeName(cmp.Or(m.Rack, "-")),
			m.Leaders, m.Replicas, m.InSync, m.state())
	}
	_ = table.Flush()
	v.writeVoters(&b)
	v.writeLowReplication(&b)
	v.writeSingleReplicaTopics(&b)
	if v.IsStale {
		b.WriteString("\nwithout leader unknown  under-replicated unknown: without a controller, leaders and ISRs may be stale\n")
	} else {
		fmt.Fprintf(&b, "\nwithout leader %d  under-replicated %d\n", v.Leaderless, v.UnderReplicated)
	}
	if len(v.copying) > 0 {
		fmt.Fprintf(&b, "%s being copied to new replicas: %s --status\n", cli.Pluralize(len(v.copying), "partition"), reassignPath)
	}
	v.writeUnreachable(&b)
	for _, m := range v.brokers {
		m.writeStorage(&b)
	}
	v.writeBlocked(&b)
	v.writeWarnings(&b)
	if len(v.unhealthy) == 0 {
		return b.String()
	}
	table = tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PARTITION\tLEADER\tREPLICAS\tISR")
	for _, t := range v.unhealthy {
		fmt.Fprintf(table, "%s[%d]\t%s\t%s\t%s\n", t.Topic, t.Partition, cli.NumberOr(int64(t.Leader), "none"), cli.JoinIDs(t.Replicas), cli.JoinIDs(t.ISR))
	}
	_ = table.Flush()
	if waits := v.partitionsWithEmptyISR(); len(waits) > 0 {
		fmt.Fprintf(&b, "\nNo available replica has all records of %s. Restore the lost disk,\nor accept the data loss: barnabas cluster elect --unclean %s\n",
			cli.Pluralize(len(waits), "partition"), strings.Join(waits[:min(len(waits), maxListedPartitions)], " "))
	}
	return b.String()
}

// maxListedPartitions bounds the partitions in the suggested unclean election command.
const maxListedPartitions = 10

// partitionsWithEmptyISR returns the leaderless partitions without an in-sync replica. They stay
// offline until the lost disk returns or an unclean election is run.
func (v *clusterStatus) partitionsWithEmptyISR() (names []string) {
	for _, t := range v.unhealthy {
		if t.Leader < 0 && len(t.ISR) == 0 {
			names = append(names, fmt.Sprintf("%s:%d", t.Topic, t.Partition))
		}
	}
	return names
}
