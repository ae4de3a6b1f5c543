package group

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// fetchCommitted fetches the committed offsets of the groups other than share groups.
func (d describer) fetchCommitted(groups []*groupView) {
	set, names := selectGroups(groups, func(g *groupView) bool { return g.err == nil && g.Protocol != "share" })
	ctx, cancel := d.context()
	defer cancel()
	all := d.session.Admin.FetchManyOffsets(ctx, names...)
	for name, g := range set {
		r, found := all[name]
		if g.committed, g.err = r.Fetched, r.Err; !found {
			g.err = client.ErrNotInResponse
		}
	}
}

// fetchShareOffsets fetches the start offsets and the lag of the share groups.
func (d describer) fetchShareOffsets(groups []*groupView) {
	set, names := selectGroups(groups, func(g *groupView) bool { return g.err == nil && g.Protocol == "share" })
	if len(names) == 0 { // kadm would ask for all groups
		return
	}
	ctx, cancel := d.context()
	defer cancel()
	all, err := d.session.Admin.DescribeShareGroupOffsets(ctx, names...)
	for name, g := range set {
		r, found := all[name]
		if g.shareOffsets, g.err = r.Offsets, r.Err; !found {
			g.err = cmp.Or(err, client.ErrNotInResponse)
		}
	}
}

// partitions returns the partitions that the group has offsets or an assignment for.
func (g *groupView) partitions() kadm.TopicsSet {
	all := make(kadm.TopicsSet)
	g.committed.Each(func(o kadm.OffsetResponse) { all.Add(o.Topic, o.Partition) })
	for topic, partitions := range g.shareOffsets {
		for n := range partitions {
			all.Add(topic, n)
		}
	}
	for key := range g.assignees {
		all.Add(key.topic, key.partition)
	}
	return all
}

// topicOffsets holds the log offsets of a topic. A topic that does not exist has no partitions and
// no error.
type topicOffsets struct {
	err        error
	partitions map[int32]*logOffsets
}

// logOffsets holds a partition's log start offset and high watermark.
type logOffsets struct{ start, end listedOffset }

type listedOffset struct {
	offset int64
	err    error
}

// The special timestamps of ListOffsets.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// listLogOffsets returns the offsets of all partitions of the topics. Unlike kadm, it confines the
// error for a denied topic or an offline partition to that topic or partition.
func (d describer) listLogOffsets(topics []string) map[string]topicOffsets {
	all := make(map[string]topicOffsets)
	for batch := range slices.Chunk(topics, maxBatch) {
		logs := d.listPartitions(batch)
		var requests sync.WaitGroup
		requests.Go(func() { d.listOffsets(logs, earliestTimestamp, func(l *logOffsets) *listedOffset { return &l.start }) })
		d.listOffsets(logs, latestTimestamp, func(l *logOffsets) *listedOffset { return &l.end })
		requests.Wait()
		maps.Copy(all, logs)
	}
	return all
}

// listPartitions returns an entry for each partition of the topics, without offsets.
func (d describer) listPartitions(topics []string) map[string]topicOffsets {
	request := kmsg.NewPtrMetadataRequest()
	for _, topic := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	ctx, cancel := d.context()
	defer cancel()
	response, err := d.session.RequestCachedMetadata(ctx, request, 0) // which ListOffsets then uses for routing
	logs := make(map[string]topicOffsets)
	for _, topic := range topics {
		logs[topic] = topicOffsets{err: cmp.Or(err, client.ErrNotInResponse)}
	}
	if err != nil {
		return logs
	}
	for _, t := range response.Topics {
		offsets := topicOffsets{err: kerr.ErrorForCode(t.ErrorCode), partitions: make(map[int32]*logOffsets)}
		if errors.Is(offsets.err, kerr.UnknownTopicOrPartition) {
			offsets.err = nil
		}
		for _, p := range t.Partitions {
			offsets.partitions[p.Partition] = &logOffsets{listedOffset{err: client.ErrNotInResponse}, listedOffset{err: client.ErrNotInResponse}}
		}
		if t.Topic != nil {
			logs[*t.Topic] = offsets
		}
	}
	return logs
}

// listOffsets lists one offset of every partition in logs, and stores it in the given field.
func (d describer) listOffsets(logs map[string]topicOffsets, timestamp int64, field func(*logOffsets) *listedOffset) {
	request := kmsg.NewPtrListOffsetsRequest()
	for topic, offsets := range logs {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for n := range offsets.partitions {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = n, timestamp
			t.Partitions = append(t.Partitions, p)
		}
		if len(t.Partitions) > 0 {
			request.Topics = append(request.Topics, t)
		}
	}
	store := func(topic string, partition int32, result listedOffset) {
		if l := logs[topic].partitions[partition]; l != nil {
			*field(l) = result
		}
	}
	ctx, cancel := d.context()
	defer cancel()
	for _, shard := range d.session.RequestSharded(ctx, request) {
		if shard.Err != nil {
			for _, t := range shard.Req.(*kmsg.ListOffsetsRequest).Topics {
				for _, p := range t.Partitions {
					store(t.Topic, p.Partition, listedOffset{err: shard.Err})
				}
			}
			continue
		}
		for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range t.Partitions {
				store(t.Topic, p.Partition, listedOffset{p.Offset, kerr.ErrorForCode(p.ErrorCode)})
			}
		}
	}
}

// computeLag fills in the group's partitions and its total lag, which is unknown if that of any
// partition is.
func (g *groupView) computeLag(logs map[string]topicOffsets) {
	partitions := g.partitions()
	if g.subscribes { // partitions without a committed offset add to the lag too
		for topic := range partitions {
			for n := range logs[topic].partitions {
				partitions.Add(topic, n)
			}
		}
	}
	g.Lag = 0
	for _, t := range partitions.Sorted() {
		for _, n := range t.Partitions {
			row := g.newPartitionView(t.Topic, n, logs[t.Topic])
			if row.Committed < 0 && row.Member == "" && row.Lag == 0 && g.Protocol != "share" {
				continue // nothing to report
			}
			g.Expired += row.Expired
			if g.Partitions = append(g.Partitions, row); row.Lag == unknown || g.Lag == unknown {
				g.Lag = unknown
			} else {
				g.Lag += row.Lag
			}
		}
	}
}

var errNoShareLag = errors.New("the coordinator did not report it")

// newPartitionView returns the group's progress on a partition. If the lag is unknown, it records
// the reason in the group.
func (g *groupView) newPartitionView(topic string, n int32, offsets topicOffsets) partitionView {
	row := partitionView{Topic: topic, Partition: n, Committed: -1, End: -1}
	var members, clients, hosts []string
	for _, a := range g.assignees[topicPartition{topic, n}] {
		members, clients, hosts = append(members, a.member), append(clients, a.client), append(hosts, a.host)
	}
	row.Member, row.Client, row.Host = strings.Join(members, ","), strings.Join(clients, ","), strings.Join(hosts, ",")

	committed, found := g.committed.Lookup(topic, n)
	if found && committed.Err == nil {
		row.Committed = committed.At
	}
	err := cmp.Or(offsets.err, committed.Err)
	if l := offsets.partitions[n]; l != nil {
		if err = cmp.Or(err, l.start.err, l.end.err); err == nil {
			row.End = l.end.offset
			row.Lag = count(max(0, row.End-max(row.Committed, l.start.offset, 0))) // deleted records are not lag
		}
	}
	if g.Protocol == "share" {
		row.Lag = 0 // until a member first fetches from the partition
		if o, found := g.shareOffsets[topic][n]; found && (o.Err != nil || o.StartOffset >= 0) {
			if row.Committed, row.Lag = o.StartOffset, count(o.Lag); o.Err != nil || o.Lag < 0 {
				row.Lag, g.shareLagErr = unknown, cmp.Or(o.Err, errNoShareLag)
			}
		}
	}
	if l := offsets.partitions[n]; l != nil && l.start.err == nil && row.Committed >= 0 {
		row.Expired = max(0, l.start.offset-row.Committed)
	}
	if err != nil {
		if row.Lag = unknown; g.err == nil {
			g.err = fmt.Errorf("%s[%d]: %w", cli.SafeName(topic), n, client.ExplainUnavailable(err))
		}
	}
	return row
}
