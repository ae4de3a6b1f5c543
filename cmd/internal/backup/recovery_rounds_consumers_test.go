package backup_test

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The kinds of consumers, which are also the names of their groups.
const (
	classicKind       = "classic"
	withoutEpochsKind = "classic-without-epochs"
	serverSideKind    = "kip-848"
	assignedKind      = "assigned"
	transactionalKind = "transactional"
	shareKind         = "share"
)

// survivor is a consumer that keeps running while its cluster is lost and recovered.
type survivor struct {
	*rounds
	kind   string
	client *kgo.Client
	seen   map[string]bool

	// The last record that it has read, and its membership at that time.
	last       *kgo.Record
	member     string
	generation int32
}

func (r *rounds) startConsumers() {
	earliest := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")}
	response, err := (&kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: shareKind,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{earliest},
	}}}).RequestWith(r.ctx, r.producer)
	check(r.t, err)
	check(r.t, kerr.ErrorForCode(response.Resources[0].ErrorCode))
	for _, kind := range []string{classicKind, withoutEpochsKind, serverSideKind, assignedKind, transactionalKind, shareKind} {
		c := &survivor{rounds: r, kind: kind, seen: map[string]bool{}}
		c.restart()
		r.consumers = append(r.consumers, c)
	}
}

// restart replaces the client with one that starts from the group's state.
func (c *survivor) restart() {
	if c.client != nil {
		c.client.Close()
	}
	inGroup := []kgo.Opt{
		kgo.ConsumerGroup(c.kind), kgo.ConsumeTopics(roundsTopic), kgo.DisableAutoCommit(), kgo.HeartbeatInterval(100 * time.Millisecond),
	}
	switch c.last = nil; c.kind {
	case classicKind, withoutEpochsKind:
		c.client = c.connect(inGroup...)
	case serverSideKind:
		c.client = c.connect(append(inGroup, kgo.ServerSideBalancer())...)
	case shareKind:
		c.client = c.connect(kgo.ShareGroup(c.kind), kgo.ConsumeTopics(roundsTopic))
	default:
		start := kgo.NewOffset().At(c.committed())
		c.client = c.connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{roundsTopic: {0: start}}))
	}
}

func (c *survivor) committed() int64 {
	offsets, err := kadm.NewClient(c.producer).FetchOffsets(c.ctx, c.kind)
	check(c.t, cmp.Or(err, offsets.Error()))
	return max(offsets[roundsTopic][0].At, 0)
}

// catchUp reads until the group has seen every acknowledged record. It ignores the errors with which
// the client reports a recovery.
func (c *survivor) catchUp(commits bool) {
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	isUnseen := func(value string) bool { return !c.seen[value] }
	for i := slices.IndexFunc(c.acked, isUnseen); i >= 0; i = slices.IndexFunc(c.acked, isUnseen) {
		if ctx.Err() != nil {
			c.t.Fatalf("group %s has skipped %s", c.kind, c.acked[i])
		}
		for _, record := range c.client.PollFetches(ctx).Records() {
			c.seen[string(record.Value)], c.last = true, record
			c.member, c.generation = c.client.GroupMetadata()
		}
	}
	// A member may still be about to rejoin, which fails its commit. Other commits must succeed.
	for commits && c.commit() != nil {
		if ctx.Err() != nil || c.member == "" {
			c.t.Fatalf("group %s cannot commit: %v", c.kind, c.commit())
		}
		c.member, c.generation = c.client.GroupMetadata()
		c.member = cmp.Or(c.member, "rejoining")
	}
}

// commit stores the position behind the last record.
func (c *survivor) commit() error {
	switch c.kind {
	case classicKind, serverSideKind:
		return c.client.CommitRecords(c.ctx, c.last)
	case withoutEpochsKind:
		return c.commitAs(c.member, c.generation, -1)
	case assignedKind:
		return c.commitAs("", -1, c.last.LeaderEpoch)
	case transactionalKind:
		return c.commitInTransaction()
	}
	c.last.Ack(kgo.AckAccept)
	return c.client.FlushAcks(c.ctx)
}

func (c *survivor) commitAs(member string, generation, epoch int32) error {
	topics, err := kadm.NewClient(c.client).ListTopics(c.ctx, roundsTopic)
	check(c.t, err)
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.MemberID, request.Generation = c.kind, member, generation
	request.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: roundsTopic, TopicID: topics[roundsTopic].ID,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: c.last.Offset + 1, LeaderEpoch: epoch}},
	}}
	response, err := request.RequestWith(c.ctx, c.client)
	check(c.t, err)
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// commitInTransaction uses a new producer, as an application does once its old one is fenced.
func (c *survivor) commitInTransaction() error {
	producer := c.connect(kgo.TransactionalID(c.kind))
	defer producer.Close()
	id, epoch, err := producer.ProducerID(c.ctx)
	check(c.t, err)
	topics, err := kadm.NewClient(producer).ListTopics(c.ctx, roundsTopic)
	check(c.t, err)
	request := kmsg.NewPtrTxnOffsetCommitRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Group = c.kind, id, epoch, c.kind
	request.Topics = []kmsg.TxnOffsetCommitRequestTopic{{
		Topic: roundsTopic, TopicID: topics[roundsTopic].ID,
		Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: c.last.Offset + 1, LeaderEpoch: c.last.LeaderEpoch}},
	}}
	staged, err := request.RequestWith(c.ctx, producer)
	check(c.t, err)
	if err := kerr.ErrorForCode(staged.Topics[0].Partitions[0].ErrorCode); err != nil {
		return err
	}
	end := &kmsg.EndTxnRequest{TransactionalID: c.kind, ProducerID: id, ProducerEpoch: epoch, Commit: true}
	ended, err := end.RequestWith(c.ctx, producer)
	check(c.t, cmp.Or(err, kerr.ErrorForCode(ended.ErrorCode)))
	_, _, err = c.connect(kgo.TransactionalID(c.kind)).ProducerID(c.ctx) // it waits for the markers
	return err
}

// expectNoSkip requires that the group has committed no offset beyond a record that it has not seen.
// A share group has no offset, so only catchUp checks it.
func (c *survivor) expectNoSkip(served []*kgo.Record) {
	if c.kind == shareKind {
		return
	}
	unseen := served[slices.IndexFunc(served, func(r *kgo.Record) bool { return !c.seen[string(r.Value)] })]
	if committed := c.committed(); committed > unseen.Offset {
		c.t.Errorf("group %s has committed offset %d, and has not seen %s@%d", c.kind, committed, unseen.Value, unseen.Offset)
	}
}
