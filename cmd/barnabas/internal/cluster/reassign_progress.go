package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

// reassignment is a partition that is being moved.
type reassignment struct {
	Topic         string  `json:"topic"`
	Partition     int32   `json:"partition"`
	Replicas      []int32 `json:"replicas"`
	NewReplicas   []int32 `json:"new_replicas"`
	NotInSync     []int32 `json:"not_in_sync"` // of the new ones
	CopiedPercent int     `json:"copied_percent"`
}

type reassignments []reassignment

func (m reassignments) find(topic string, partition int32) *reassignment {
	i, found := slices.BinarySearchFunc(m, reassignment{Topic: topic, Partition: partition}, compareReassignments)
	if !found {
		return nil
	}
	return &m[i]
}

func compareReassignments(a, b reassignment) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// listReassignments asks which partitions are being moved.
func listReassignments(s *client.Session) (all reassignments, err error) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest() // of all topics
	response, err := request.RequestWith(s.Ctx, s.Client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return nil, client.BrokerError(err, "")
	}
	for _, t := range response.Topics {
		for _, x := range t.Partitions {
			all = append(all, reassignment{
				Topic: t.Topic, Partition: x.Partition, Replicas: without(x.Replicas, x.AddingReplicas), NewReplicas: without(x.Replicas, x.RemovingReplicas),
			})
		}
	}
	slices.SortFunc(all, compareReassignments)
	return all, nil
}

// listSelectedReassignments returns those of the topics that are meant.
func listSelectedReassignments(s *client.Session, f *reassignFlags) (reassignments, error) {
	all, err := listReassignments(s)
	if err != nil {
		return nil, err
	}
	matches, err := f.matcher()
	return slices.DeleteFunc(all, func(x reassignment) bool { return !matches(x.Topic) }), err
}

// printReassignments shows what is being moved, and how far it is.
func printReassignments(p *cli.Program, s *client.Session, f *reassignFlags) error {
	all, err := listSelectedReassignments(s, f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.Logf("no partition is being moved")
		return nil
	}
	details, err := s.Admin.ListTopicsWithInternal(s.Ctx)
	if err != nil {
		return err
	}
	sizes := describeReplicaSizes(s)
	for i := range all {
		x := &all[i]
		x.NotInSync = without(x.NewReplicas, details[x.Topic].Partitions[x.Partition].ISR)
		x.CopiedPercent = sizes.copiedPercent(x)
	}
	p.Print(all.format(f.JSON()))
	return nil
}

func (m reassignments) format(asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "PARTITION\tREPLICAS\tNEW\tNOT IN SYNC\tCOPIED")
	}
	for _, x := range m {
		if asJSON {
			cli.WriteJSON(&b, x)
			continue
		}
		lacking := "-"
		if len(x.NotInSync) > 0 {
			lacking = cli.JoinIDs(x.NotInSync)
		}
		fmt.Fprintf(table, "%s[%d]\t%s\t%s\t%s\t%d%%\n", x.Topic, x.Partition, cli.JoinIDs(x.Replicas), cli.JoinIDs(x.NewReplicas), lacking, x.CopiedPercent)
	}
	_ = table.Flush()
	return b.String()
}

// cancelReassignments has partitions that are being moved stay where they were.
func cancelReassignments(p *cli.Program, s *client.Session, f *reassignFlags) error {
	all, err := listSelectedReassignments(s, f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.Logf("no partition is being moved")
		return nil
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, x := range all {
		p.Logf("%s[%d] is on its way from %s to %s", x.Topic, x.Partition, cli.JoinIDs(x.Replicas), cli.JoinIDs(x.NewReplicas))
		wanted.CancelAssign(x.Topic, x.Partition)
	}
	if f.dryRun {
		return nil
	}
	if err := p.Confirm(f.yes, fmt.Sprintf("have %s stay?", cli.Pluralize(len(all), "partition"))); err != nil {
		return err
	}
	return alterAssignments(p, s, wanted)
}

const (
	initialPollInterval        = 100 * time.Millisecond
	maxPollInterval            = time.Second
	progressInterval           = 5 * time.Second
	metadataPropagationTimeout = 5 * time.Second // how long a broker may take to hear where the controller has put partitions
)

// awaitReassignments returns when all that is wanted is so, and tells how far it is meanwhile.
func awaitReassignments(p *cli.Program, s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) error {
	total, lastReport, interval := 0, time.Now(), initialPollInterval
	var ended time.Time // when the controller first said that nothing of ours moves any more
	for _, partitions := range wanted {
		total += len(partitions)
	}
	for {
		all, err := listReassignments(s)
		if s.Ctx.Err() != nil {
			p.Logf("the partitions move on: %s --status shows how far they are", reassignPath)
			return nil
		}
		if err != nil {
			return err
		}
		left := 0
		for _, x := range all {
			if _, requested := wanted[x.Topic][x.Partition]; requested {
				left++
			}
		}
		if left > 0 {
			ended = time.Time{}
		} else {
			if ended.IsZero() {
				ended = time.Now()
			}
			misplaced, err := misplacedPartitions(s, wanted)
			if err != nil {
				return err
			}
			if len(misplaced) == 0 {
				p.Logf("%s moved", cli.Pluralize(total, "partition"))
				return nil
			}
			if time.Since(ended) > metadataPropagationTimeout {
				for _, line := range misplaced {
					p.Logf("%s", line)
				}
				return fmt.Errorf("%s did not arrive", cli.Pluralize(len(misplaced), "partition"))
			}
		}
		if time.Since(lastReport) >= progressInterval {
			lastReport = time.Now()
			p.Logf("%d of %s have moved", total-left, cli.Pluralize(total, "partition"))
		}
		select {
		case <-s.Ctx.Done():
		case <-time.After(interval):
		}
		interval = min(2*interval, maxPollInterval)
	}
}

// misplacedPartitions names the partitions that are not where they were to go. Either somebody has had them go elsewhere, or the broker that is asked
// has not heard yet what the controller decided.
func misplacedPartitions(s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) (lines []string, err error) {
	details, err := s.Admin.ListTopicsWithInternal(s.Ctx)
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		for _, partition := range slices.Sorted(maps.Keys(wanted[topic])) {
			if is := details[topic].Partitions[partition].Replicas; !slices.Equal(is, wanted[topic][partition]) {
				lines = append(lines, fmt.Sprintf("%s[%d] is on %s, and was to go to %s: somebody has had it go elsewhere",
					topic, partition, cli.JoinIDs(is), cli.JoinIDs(wanted[topic][partition])))
			}
		}
	}
	return lines, nil
}

// replicaSizes are the bytes of replicas, by topic, partition and broker.
type replicaSizes map[string]map[int32]map[int32]int64

// describeReplicaSizes asks all brokers. What one of them does not say is not there.
func describeReplicaSizes(s *client.Session) replicaSizes {
	sizes := make(replicaSizes)
	described, _ := s.Admin.DescribeAllLogDirs(s.Ctx, nil)
	described.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(x kadm.DescribedLogDirPartition) {
			if sizes[x.Topic] == nil {
				sizes[x.Topic] = make(map[int32]map[int32]int64)
			}
			if sizes[x.Topic][x.Partition] == nil {
				sizes[x.Topic][x.Partition] = make(map[int32]int64)
			}
			sizes[x.Topic][x.Partition][x.Broker] = x.Size
		})
	})
	return sizes
}

// largest returns the size of the partition's largest replica, or -1.
func (s replicaSizes) largest(topic string, partition int32) int64 {
	maximum := int64(-1)
	for _, size := range s[topic][partition] {
		maximum = max(maximum, size)
	}
	return maximum
}

// copiedPercent returns how much of the new replicas is there, in percent.
func (s replicaSizes) copiedPercent(x *reassignment) int {
	added, largest, copied := without(x.NewReplicas, x.Replicas), s.largest(x.Topic, x.Partition), int64(0)
	for _, id := range added {
		copied += s[x.Topic][x.Partition][id]
	}
	if len(added) == 0 || largest <= 0 {
		return 100
	}
	return int(100 * copied / (largest * int64(len(added))))
}
