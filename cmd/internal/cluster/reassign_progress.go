package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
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
func listReassignments(s *client.Session) (reassignments, error) {
	all, err := requestReassignments(s.Ctx, s.Client)
	return all, client.BrokerError(err, "")
}

func requestReassignments(ctx context.Context, broker kmsg.Requestor) (all reassignments, err error) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest() // all topics
	response, err := request.RequestWith(ctx, broker)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return nil, err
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
	isSelected, err := f.selector()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(x reassignment) bool { return !isSelected(topicPartition{x.Topic, x.Partition}) }), nil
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

// cancelReassignments reverts the ongoing reassignments of the selected topics, and waits until
// that has taken effect.
func cancelReassignments(p *cli.Program, s *client.Session, f *reassignFlags) error {
	all, err := listSelectedReassignments(s, f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.Logf("no reassignment is in progress")
		return nil
	}
	wanted := make(assignments)
	for _, x := range all {
		p.Logf("%s[%d] is being reassigned from %s to %s", x.Topic, x.Partition, cli.JoinIDs(x.Replicas), cli.JoinIDs(x.NewReplicas))
		wanted[topicPartition{x.Topic, x.Partition}] = nil
	}
	if f.dryRun {
		return nil
	}
	if err := s.Confirm(f.yes, fmt.Sprintf("cancel the reassignment of %s?", cli.Pluralize(len(all), "partition"))); err != nil {
		return err
	}
	if err := alterAssignments(p, s, wanted); err != nil {
		return err
	}
	// The controller removes the new replicas only once that leaves enough in-sync ones.
	start := time.Now()
	_, err = pollAssignments(s, func(c *clusterSnapshot) (bool, error) {
		running, _ := wanted.progress(c)
		if len(running) > 0 && time.Since(start) > client.RetryTimeout {
			return false, fmt.Errorf("the cancellation of %s completes when the old replicas are in sync%s; see %s --status",
				cli.Pluralize(len(running), "partition"), c.describeOffline(running), reassignPath)
		}
		return len(running) == 0, nil
	})
	return err
}

// replicaSizes holds replica sizes in bytes, by topic, partition and broker.
type replicaSizes map[string]map[int32]map[int32]int64

// describeReplicaSizes queries all brokers. Replicas on a broker that does not respond are omitted.
func describeReplicaSizes(s *client.Session) replicaSizes {
	described, _ := s.Admin.DescribeReachableLogDirs(s.Ctx)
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
	if len(added) == 0 || largest == 0 {
		return 100
	}
	if largest < 0 { // no replica has reported its size
		return 0
	}
	return int(100 * copied / (largest * int64(len(added))))
}
