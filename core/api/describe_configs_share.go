package api

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/share"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// SharePartitionsKey is the only key of a DescribeConfigs request for a group that asks for the
// group's share partitions on this broker. No Kafka request exposes locks and delivery counts. The
// key is not a config: it is never listed and cannot be set.
//
// The result has an entry without a value, which tells the client that the key is supported, and
// then one entry per share partition for ParseSharePartition.
const SharePartitionsKey = "barnabas.share.partitions"

// The lines of an entry's value: one for the partition, then one per stuck range. Durations are in
// nanoseconds. Released clients parse these lines, so a different format needs a different key.
const (
	sharePartitionLine = "topic %q partition %d start %d end %d open %d locked %d limit %d\n"
	stuckRangeLine     = "first %d last %d deliveries %d member %q host %q held %d renewals %d backoff %d reason %d\n"
)

func isSharePartitionsQuery(requested *protocol.DescribeConfigsResource) bool {
	return requested.ResourceType == metadata.ResourceGroup && slices.Equal(requested.ConfigurationKeys, []string{SharePartitionsKey})
}

// describeSharePartitions fills in the result for SharePartitionsKey. Like
// DescribeShareGroupOffsets, it requires Describe on the group and omits topics without Describe.
func (h *Handlers) describeSharePartitions(t *task.Task, r *wire.Request, row *protocol.DescribeConfigsResult) {
	if err := h.check(r, OperationDescribe, ResourceGroup, row.ResourceName); err != nil {
		row.ErrorCode, row.ErrorMessage = errorCode(err)
		return
	}
	entry := protocol.DescribeConfigsResourceResult{Name: SharePartitionsKey, ReadOnly: true}
	row.Configs = append(row.Configs, entry)
	for _, groups := range h.sharePartitions.byLog.All {
		q, found := groups.Get(row.ResourceName)
		if found && q.state != nil && h.isAllowed(r, OperationDescribe, ResourceTopic, q.partition.Topic) {
			entry.Value = protocol.String(formatSharePartition(q.stats(row.ResourceName)))
			row.Configs = append(row.Configs, entry)
		}
	}
	h.slicer.charge(t, configResourceCost+h.sharePartitions.byLog.Len())
}

func formatSharePartition(p SharePartitionStats) string {
	var b strings.Builder
	fmt.Fprintf(&b, sharePartitionLine, p.Topic, p.Partition, p.Start, p.End, p.Open, p.Locked, p.TriesMax)
	for _, s := range p.Stuck {
		member := fmt.Sprintf("%.128s", s.Member) // clients choose it, and the value must fit a protocol string
		fmt.Fprintf(&b, stuckRangeLine, s.First, s.Last, s.Tries, member, s.Host, s.Held, s.Renewed, s.Next, s.Why)
	}
	return b.String()
}

// ParseSharePartition parses the value of an entry in the result for SharePartitionsKey.
func ParseSharePartition(group, value string) (SharePartitionStats, error) {
	p := SharePartitionStats{Group: group}
	lines := strings.NewReader(value)
	_, err := fmt.Fscanf(lines, sharePartitionLine, &p.Topic, &p.Partition, &p.Start, &p.End, &p.Open, &p.Locked, &p.TriesMax)
	for err == nil && lines.Len() > 0 {
		var s share.Stuck
		_, err = fmt.Fscanf(lines, stuckRangeLine, &s.First, &s.Last, &s.Tries, &s.Member, &s.Host, &s.Held, &s.Renewed, &s.Next, &s.Why)
		if s.Why > share.MemberGone { // added by a later release
			s.Why = share.NeverDelivered
		}
		p.Stuck = append(p.Stuck, s)
	}
	if err != nil {
		return SharePartitionStats{}, fmt.Errorf("malformed %s: %w", SharePartitionsKey, err)
	}
	return p, nil
}
