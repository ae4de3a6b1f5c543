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

// reassignment is an ongoing partition reassignment.
type reassignment struct {
	Topic         string  `json:"topic"`
	Partition     int32   `json:"partition"`
	Replicas      []int32 `json:"replicas"`
	NewReplicas   []int32 `json:"new_replicas"`
	NotInSync     []int32 `json:"not_in_sync"` // target replicas that are not in the ISR yet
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

// listReassignments returns the ongoing reassignments, sorted by topic and partition.
func listReassignments(s *client.Session) (all reassignments, err error) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest() // all topics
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

// listSelectedReassignments returns the ongoing reassignments of the selected topics.
func listSelectedReassignments(s *client.Session, f *reassignFlags) (reassignments, error) {
	all, err := listReassignments(s)
	if err != nil {
		return nil, err
	}
	matches, err := f.matcher()
	return slices.DeleteFunc(all, func(x reassignment) bool {
		named := f.partitions[x.Topic]
		return !matches(x.Topic) || named != nil && !slices.Contains(named, x.Partition)
	}), err
}

// printReassignments prints the ongoing reassignments and their progress.
func printReassignments(p *cli.Program, s *client.Session, f *reassignFlags) error {
	all, err := listSelectedReassignments(s, f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.Logf("no reassignment is in progress")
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

// cancelReassignments reverts the ongoing reassignments of the selected topics.
func cancelReassignments(p *cli.Program, s *client.Session, f *reassignFlags) error {
	all, err := listSelectedReassignments(s, f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.Logf("no reassignment is in progress")
		return nil
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, x := range all {
		p.Logf("%s[%d] is being reassigned from %s to %s", x.Topic, x.Partition, cli.JoinIDs(x.Replicas), cli.JoinIDs(x.NewReplicas))
		wanted.CancelAssign(x.Topic, x.Partition)
	}
	if f.dryRun {
		return nil
	}
	if err := p.Confirm(f.yes, fmt.Sprintf("cancel the reassignment of %s?", cli.Pluralize(len(all), "partition"))); err != nil {
		return err
	}
	return alterAssignments(p, s, wanted)
}

const (
	initialPollInterval        = 100 * time.Millisecond
	maxPollInterval            = time.Second
	progressInterval           = 5 * time.Second
	metadataPropagationTimeout = 5 * time.Second // for a broker to learn the controller's final assignment
)

// awaitReassignments waits until the wanted assignments are in place, and reports progress
// meanwhile.
func awaitReassignments(p *cli.Program, s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) error {
	total, lastReport, interval := 0, time.Now(), initialPollInterval
	var ended time.Time // when the controller first listed none of the wanted partitions
	for _, partitions := range wanted {
		total += len(partitions)
	}
	for {
		all, err := listReassignments(s)
		if s.Ctx.Err() != nil {
			p.Logf("the reassignments continue; %s --status shows their progress", reassignPath)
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
				p.Logf("%s reassigned", cli.Pluralize(total, "partition"))
				return nil
			}
			if time.Since(ended) > metadataPropagationTimeout {
				for _, line := range misplaced {
					p.Logf("%s", line)
				}
				return fmt.Errorf("%s did not reach the target replicas", cli.Pluralize(len(misplaced), "partition"))
			}
		}
		if time.Since(lastReport) >= progressInterval {
			lastReport = time.Now()
			p.Logf("%d of %s reassigned", total-left, cli.Pluralize(total, "partition"))
		}
		select {
		case <-s.Ctx.Done():
		case <-time.After(interval):
		}
		interval = min(2*interval, maxPollInterval)
	}
}

// misplacedPartitions describes the partitions whose replicas differ from wanted. Either another
// client reassigned them, or the broker's metadata is stale.
func misplacedPartitions(s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) (lines []string, err error) {
	details, err := s.Admin.ListTopicsWithInternal(s.Ctx)
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		for _, partition := range slices.Sorted(maps.Keys(wanted[topic])) {
			if is := details[topic].Partitions[partition].Replicas; !slices.Equal(is, wanted[topic][partition]) {
				lines = append(lines, fmt.Sprintf("%s[%d] is on %s instead of %s: another client has reassigned it",
					topic, partition, cli.JoinIDs(is), cli.JoinIDs(wanted[topic][partition])))
			}
		}
	}
	return lines, nil
}

// replicaSizes holds replica sizes in bytes, by topic, partition and broker.
type replicaSizes map[string]map[int32]map[int32]int64

// describeReplicaSizes queries all brokers. Replicas on a broker that does not respond are omitted.
func describeReplicaSizes(s *client.Session) replicaSizes {
	described, _ := s.Admin.DescribeAllLogDirs(s.Ctx, nil)
	return newReplicaSizes(described)
}

func newReplicaSizes(described kadm.DescribedAllLogDirs) replicaSizes {
	sizes := make(replicaSizes)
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

// copiedPercent returns the size of the added replicas as a percentage of the largest one.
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
