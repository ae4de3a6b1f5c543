package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// showUncleanLosses logs what an unclean election would give up in each partition without a leader.
// Only the absent replicas know where the loss ends.
func showUncleanLosses(p *cli.Program, s *client.Session, wanted kadm.TopicsSet) error {
	cluster, err := s.Admin.Metadata(s.Ctx, wanted.Topics()...)
	if err != nil {
		return err
	}
	var leaderless []kadm.PartitionDetail
	for _, topic := range cluster.Topics.Sorted() {
		for _, d := range topic.Partitions.Sorted() {
			if d.Leader < 0 && (len(wanted[d.Topic]) == 0 || wanted.Lookup(d.Topic, d.Partition)) {
				leaderless = append(leaderless, d)
			}
		}
	}
	outcomes := make([][]string, len(leaderless))
	for _, broker := range cluster.Brokers.NodeIDs() {
		ends := replicaLogEnds(s, broker, leaderless)
		for i, d := range leaderless {
			if end, ok := ends.Lookup(d.Topic, d.Partition); ok {
				outcomes[i] = append(outcomes[i], fmt.Sprintf("any records from offset %d on if broker %d is elected", end.At, broker))
			} else if slices.Contains(d.Replicas, broker) {
				outcomes[i] = append(outcomes[i], fmt.Sprintf("an unknown range if broker %d is elected", broker))
			}
		}
	}
	for i, d := range leaderless {
		if len(outcomes[i]) == 0 {
			p.Logf("%s[%d] has no running replica to elect", cli.SafeName(d.Topic), d.Partition)
		} else {
			p.Logf("%s[%d] loses %s", cli.SafeName(d.Topic), d.Partition, strings.Join(outcomes[i], ", or "))
		}
	}
	return nil
}

// replicaLogEnds returns the log end offsets that a broker reports for its replicas of the partitions,
// which must be sorted by topic. A broker that does not respond must not prevent the election.
func replicaLogEnds(s *client.Session, broker int32, partitions []kadm.PartitionDetail) (ends kadm.Offsets) {
	const anyReplica, latest = -2, -1
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = anyReplica
	for _, d := range partitions {
		if !slices.Contains(d.Replicas, broker) {
			continue
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != d.Topic {
			request.Topics = append(request.Topics, kmsg.ListOffsetsRequestTopic{Topic: d.Topic})
		}
		topic, row := &request.Topics[len(request.Topics)-1], kmsg.NewListOffsetsRequestTopicPartition()
		row.Partition, row.Timestamp = d.Partition, latest
		topic.Partitions = append(topic.Partitions, row)
	}
	if len(request.Topics) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(s.Ctx, client.BriefTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, s.Client.Broker(int(broker)))
	if err != nil {
		return nil
	}
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			if row.ErrorCode == 0 {
				ends.AddOffset(topic.Topic, row.Partition, row.Offset, row.LeaderEpoch)
			}
		}
	}
	return ends
}
