package topic

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/configs"
)

// spec is what a command line states about a topic. A number that is not positive is not stated.
type spec struct {
	partitions int32
	replicas   int16
	configs    []kadm.AlterConfig
}

func (want spec) alteration(topics ...string) configs.Alteration {
	return configs.Alteration{Type: kmsg.ConfigResourceTypeTopic, Names: topics, Configs: want.configs}
}

func (want spec) checkPartitions(d kadm.TopicDetail) error {
	if want.partitions <= 0 || len(d.Partitions) == int(want.partitions) {
		return nil
	}
	return fmt.Errorf("topic %s has %s, not %d", d.Topic, cli.Pluralize(len(d.Partitions), "partition"), want.partitions)
}

// checkReplicas compares the replicas that each partition has once its reassignment has ended.
func (want spec) checkReplicas(s *client.Session, d kadm.TopicDetail) error {
	differs := func(p kadm.PartitionDetail) bool { return len(p.Replicas) != int(want.replicas) }
	partitions := d.Partitions.Sorted()
	if want.replicas <= 0 || !slices.ContainsFunc(partitions, differs) {
		return nil
	}
	targets := targetReplicaCounts(s, d.Topic)
	for _, p := range partitions {
		if has := cmp.Or(targets[p.Partition], len(p.Replicas)); has != int(want.replicas) {
			return fmt.Errorf("topic %s has replication factor %d, not %d", d.Topic, has, want.replicas)
		}
	}
	return nil
}

// targetReplicaCounts returns the final number of replicas of each partition that is being
// reassigned. If the request fails, all current replicas count.
func targetReplicaCounts(s *client.Session, topic string) map[int32]int {
	response, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(s.Ctx, s.Client) // all topics
	if err != nil {
		return nil
	}
	counts := make(map[int32]int)
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if t.Topic == topic {
				counts[p.Partition] = len(p.Replicas) - len(p.RemovingReplicas)
			}
		}
	}
	return counts
}

// mismatches describes how existing topics differ from the spec, and what could not be compared.
func (want spec) mismatches(s *client.Session, topics []string) (lines []string) {
	if want.partitions > 0 || want.replicas > 0 {
		details, failure := s.Admin.ListTopics(s.Ctx, topics...)
		for _, name := range topics {
			d := details[name]
			if failure != nil || d.Err != nil {
				lines = append(lines, "could not compare the partitions of topic "+name)
				continue
			}
			for _, err := range []error{want.checkPartitions(d), want.checkReplicas(s, d)} {
				if err != nil {
					lines = append(lines, err.Error())
				}
			}
		}
	}
	if len(want.configs) == 0 {
		return lines
	}
	differences := want.alteration(topics...).Differences(s)
	for _, name := range topics {
		for _, d := range differences[name] {
			switch {
			case d.From == nil:
				lines = append(lines, fmt.Sprintf("topic %s has the default %s, not %s", name, d.Setting, *d.To))
			case *d.From == change.Unknown:
				lines = append(lines, fmt.Sprintf("could not compare %s of topic %s", d.Setting, name))
			default:
				lines = append(lines, fmt.Sprintf("topic %s has %s=%s, not %s", name, d.Setting, *d.From, *d.To))
			}
		}
	}
	return lines
}
