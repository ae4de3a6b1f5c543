package disaster

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/scenario"
)

// The topics that a disaster adds to those of its origin.
const (
	plainTopic     = "disaster-plain"
	compactedTopic = "disaster-compacted"
	recreatedTopic = "disaster-recreated" // its records are required only after its last deletion
)

// transactionRecords is how many records a transaction writes to each topic.
const transactionRecords = 2

const requestTimeout = 5 * time.Second

// ask sends a request on a new connection. It returns the first error code in the response as an error.
func ask[T protocol.Message](t *task.Task, n *node, request protocol.Message, version int16) (response T, err error) {
	peer := wire.NewPeer(n.disaster.clientEnv, n.address, "disaster", client.MaxFrameBytes, nil)
	defer peer.Close()
	reply, err := peer.Send(request, version, 2*requestTimeout).Wait(t)
	if err != nil {
		return response, err
	}
	if code := scenario.Code(reply.Message); code != protocol.ErrNone {
		err = code
	}
	return reply.Message.(T), err // the reply is not released, because the response refers to its frame
}

func (d *disaster) anyBroker() *node { return scenario.Pick(d, d.nodesWhere((*node).isBroker)...) }

// runWorkload writes and takes backups. It requires all committed records, and leaves writes in flight.
func (d *disaster) runWorkload() {
	d.backUp()
	d.retry("creating topics", d.createTopics)
	d.isWriting = true
	d.keepWriting(func(t *task.Task) error { return d.produceIdempotently(t, &d.apps.idempotent) })
	d.keepWriting(func(t *task.Task) error { return d.produce(t, compactedTopic, nil) })
	if d.OneIn(2) {
		d.keepWriting(func(t *task.Task) error { return d.transact(t, !d.OneIn(3)) })
	}
	d.beginSiteFaults()
	for range 2 {
		if d.OneIn(3) {
			d.do(d.client, d.recreateTopic)
		}
		d.sleep(time.Duration(d.Between(100, 800)) * time.Millisecond)
		d.backUp()
		if d.OneIn(4) {
			d.do(d.client, d.reassign)
		}
		if d.OneIn(2) { // a clean shutdown moves the records from the journal to the segments
			n := scenario.Pick(d, d.nodes...)
			d.isWriting = false
			d.stop(n)
			if len(d.nodes) == 1 && d.isUndamaged && d.OneIn(2) {
				n.compactAsKafka()
			}
			d.recoverCluster()
			d.isWriting = true
		}
	}
	d.isWriting = false
	d.endSiteFaults()
	if d.OneIn(3) {
		d.recoverCluster()
		d.do(d.client, d.recreateTopic)
	}
	reads := d.recoverCluster()
	d.verify(reads)
	for _, r := range reads {
		d.require(r, r.logs[0].Batches)
	}
	d.intendedCleanup = d.cleanupConfigs()
	d.isWriting = true
	d.sleep(time.Duration(d.Between(1, 300_000)) * time.Microsecond)
}

// reassign moves a partition, so that the backups have an obsolete assignment.
func (d *disaster) reassign(t *task.Task) {
	var replicas []int32
	for _, n := range scenario.Shuffled(d, d.nodesWhere((*node).isBroker)) {
		replicas = append(replicas, n.id)
	}
	replicas = replicas[:min(len(replicas), d.Between(2, 3))]
	topic := scenario.Pick(d, plainTopic, compactedTopic)
	_, err := ask[protocol.Message](t, d.anyBroker(), protocoltest.Reassign(topic, 0, replicas, requestTimeout), 0)
	d.tracef("%s is reassigned to %d; error: %v", topic, replicas, err)
}

// recreateTopic gives a name to a new topic, so that journals, backups and directories disagree on what
// it means. Any step may fail.
func (d *disaster) recreateTopic(t *task.Task) {
	_, err := ask[protocol.Message](t, d.anyBroker(), protocoltest.DeleteTopic(recreatedTopic, requestTimeout), 6)
	d.tracef("%s is deleted; error: %v", recreatedTopic, err)
	t.Sleep(d.now().Add(time.Duration(d.Below(50)) * time.Millisecond))
	replicas := min(3, len(d.nodesWhere((*node).isBroker)))
	topic := protocoltest.Topic(recreatedTopic, 1, int16(replicas), "cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1")
	_, _ = ask[protocol.Message](t, d.anyBroker(), protocoltest.CreateTopics(requestTimeout, topic), 7)
	for range d.Below(6) {
		t.Sleep(d.now().Add(10 * time.Millisecond))
		_ = d.produce(t, recreatedTopic, nil)
	}
}

func (d *disaster) backUp() {
	for _, n := range d.nodes {
		n.backups = append(n.backups, n.Disk.LiveSnapshot())
	}
}

func (d *disaster) keepWriting(write func(*task.Task) error) {
	d.clientEnv.Loop.Go("write", func(t *task.Task) {
		for {
			t.Sleep(d.now().Add(time.Duration(d.Between(1, 80)) * time.Millisecond))
			if d.isWriting {
				_ = write(t) // nodes restart, and only acknowledged writes are required
			}
		}
	})
	d.client.Node.Poke()
}

// createTopics creates the disaster's topics, unless they exist.
func (d *disaster) createTopics(t *task.Task) error {
	replicas := min(3, len(d.nodesWhere((*node).isBroker)))
	for _, topic := range [][2]string{{plainTopic, "delete"}, {compactedTopic, "compact"}} {
		if d.image().Topics.At(topic[0]) != nil {
			continue
		}
		request := protocoltest.CreateTopics(requestTimeout, protocoltest.Topic(topic[0], 1, int16(replicas),
			"cleanup.policy", topic[1], "retention.ms", "-1", "retention.bytes", "-1", "max.message.bytes", "32768",
			"min.insync.replicas", fmt.Sprint(min(replicas, d.Between(1, 2))), "segment.ms", scenario.Pick(d, "200", "600", "3600000"),
			"min.cleanable.dirty.ratio", "0.01", "min.compaction.lag.ms", "0", "delete.retention.ms", scenario.Pick(d, "500", "86400000")))
		if _, err := ask[protocol.Message](t, d.anyBroker(), request, 7); err != nil {
			return err
		}
	}
	return nil
}

// produce writes a batch to one of the disaster's topics. from may be nil.
func (d *disaster) produce(t *task.Task, topic string, from *producer) error {
	known := d.image().Topics.At(topic)
	if known == nil {
		return protocol.ErrUnknownTopicOrPartition
	}
	batch := new(scenario.Batch)
	count := d.Between(1, 3)
	if from != nil && from.id.Valid {
		count = transactionRecords
	}
	for range count {
		d.values++
		r := scenario.Record{Time: int64(d.Wall()), Key: fmt.Append(nil, scenario.Pick(d, d.values, d.Below(8)))}
		if !d.OneIn(8) {
			r.Value = fmt.Append(nil, d.values, strings.Repeat(".", d.Below(8<<d.Below(11))))
		}
		batch.Records = append(batch.Records, r)
	}
	return d.send(t, known.Partitions.At(0), batch, from)
}

// send writes the batch, and requires its records once they are acknowledged. from may be nil.
func (d *disaster) send(t *task.Task, p *metadata.Partition, batch *scenario.Batch, from *producer) error {
	if p.Leader == metadata.NoLeader {
		return protocol.ErrLeaderNotAvailable
	}
	var id protocol.NullString
	if from != nil {
		batch.Transactional, batch.Producer, id = from.id.Valid, &from.Producer, from.id
	}
	records := batch.Bytes()
	request := protocoltest.Produce(p.Topic, p.ID, records, requestTimeout)
	request.TransactionalId = id
	var knownEnd int64
	if leader := d.nodes[p.Leader-1].replica(p); leader != nil {
		knownEnd = int64(leader.Log.End())
	}
	response, err := ask[*protocol.ProduceResponse](t, d.nodes[p.Leader-1], request, 9)
	if err == nil {
		base, old := response.Responses[0].PartitionResponses[0].BaseOffset, &d.apps.idempotent
		binary.BigEndian.PutUint64(records, uint64(base))
		r := &partitionRead{name: logName(p.Topic, p.ID)}
		r.config.Compact = p.Topic == compactedTopic
		passedForRetry := from != nil && old.sharesID && from.ID == old.ID && base < knownEnd
		if !passedForRetry && p.Topic != recreatedTopic {
			d.require(r, records)
		}
		if from != nil && !from.id.Valid { // a transaction has one batch per partition
			from.Sequence += int32(len(batch.Records))
		}
	}
	return err
}

func (d *disaster) findCoordinator(t *task.Task, kind scenario.Kind, key string) (*node, error) {
	request := &protocol.FindCoordinatorRequest{KeyType: int8(kind), CoordinatorKeys: []string{key}}
	response, err := ask[*protocol.FindCoordinatorResponse](t, d.anyBroker(), request, 4)
	if err != nil {
		return nil, err
	}
	return d.nodes[response.Coordinators[0].NodeId-1], nil
}

// transact runs a transaction over both topics, in a new producer epoch. With a single broker it may keep
// the epoch; in a cluster, the damage would reach the gap of rule S50.
func (d *disaster) transact(t *task.Task, commits bool) error {
	coordinator, err := d.findCoordinator(t, scenario.TransactionCoordinator, transactionalID)
	if err != nil {
		return err
	}
	p := d.apps.transactional
	if p == nil || p.isInDoubt || len(d.nodes) > 1 || d.OneIn(4) {
		next, err := d.initProducer(t, coordinator, transactionalID)
		if err != nil {
			return err
		}
		p = &next
	}
	d.apps.transactional, p.isInDoubt = p, true
	for _, topic := range []string{plainTopic, compactedTopic} {
		add := protocoltest.AddPartitionToTxn(transactionalID, p.ID, p.Epoch, topic, 0)
		if _, err := ask[protocol.Message](t, coordinator, add, 3); err != nil {
			return err
		}
		if err := d.produce(t, topic, p); err != nil {
			return err
		}
		t.Sleep(d.now().Add(time.Duration(d.Below(40)) * time.Millisecond)) // so that backups find it open
	}
	d.apps.mayCommit[p.Producer] = commits
	err = endTransaction(t, coordinator, p, commits)
	p.Sequence, p.isInDoubt = p.Sequence+transactionRecords, err != nil
	return err
}

func endTransaction(t *task.Task, coordinator *node, p *producer, commits bool) error {
	end := &protocol.EndTxnRequest{TransactionalId: p.id.Value, ProducerId: p.ID, ProducerEpoch: p.Epoch, Committed: commits}
	_, err := ask[protocol.Message](t, coordinator, end, 3)
	return err
}

// checkWrites requires a write to the shared topics of the origin and to those of the disaster, and to
// the coordinators that were in use. The configs of other topics may reject any record.
func (d *disaster) checkWrites() {
	for _, p := range d.partitions() {
		if p.Topic != plainTopic && p.Topic != compactedTopic && !slices.Contains(d.origin.Plan.Topics, p.Topic) {
			continue
		}
		d.retry("a write to "+logName(p.Topic, p.ID), func(t *task.Task) error {
			batch := &scenario.Batch{Records: []scenario.Record{{Time: int64(d.Wall()), Key: []byte("k"), Value: []byte("v")}}}
			return d.send(t, cmp.Or(d.image().Partition(p.TopicID, p.ID), p), batch, nil)
		})
	}
	if d.image().Topics.At(protocol.TransactionState.String()) != nil {
		d.retry("a transaction", func(t *task.Task) error { return d.transact(t, true) })
	}
	if d.image().Topics.At(protocol.ConsumerOffsets.String()) != nil {
		d.retry("an offset commit", d.commitOffset)
	}
}

func (d *disaster) commitOffset(t *task.Task) error {
	coordinator, err := d.findCoordinator(t, scenario.GroupCoordinator, "disaster")
	if err == nil {
		request := protocoltest.OffsetCommit("disaster", plainTopic, protocol.OffsetCommitRequestPartition{CommittedLeaderEpoch: -1})
		_, err = ask[protocol.Message](t, coordinator, request, 8)
	}
	return err
}

// retry requires that the operation succeeds within recoveryTimeout, while the operator follows any advice.
func (d *disaster) retry(what string, operation func(*task.Task) error) {
	for deadline := d.now().Add(recoveryTimeout); !d.hasFailed; d.sleep(pollInterval) {
		var err error
		if d.do(d.client, func(t *task.Task) { err = operation(t) }) && err == nil {
			return
		}
		d.tracef("%s fails: %v", what, err)
		if d.now() >= deadline {
			d.reportf("RecoveryStalled", "%s still fails with %v", what, err)
		}
		d.followAdvice()
	}
}
