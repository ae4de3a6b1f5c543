package workload

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The anomalies of the producers' trials.
const (
	sequenceGap       = "sequence-gap"
	oldProducerEpoch  = "old-producer-epoch"
	oldLeaderEpoch    = "old-leader-epoch"
	futureLeaderEpoch = "future-leader-epoch"
)

func (r *Recorder) producerTrials() []trial {
	var withoutIdempotence error
	if reason := r.OmittedChecks[idempotence]; reason != "" {
		withoutIdempotence = errors.New(reason)
	}
	withoutEpochs := cmp.Or(r.requireVersion(kmsg.Fetch, 9), r.requireVersion(kmsg.ListOffsets, monotonicEndVersion))
	return []trial{
		{
			scope: Producers, anomalies: []string{sequenceGap, oldProducerEpoch, oldProducerEpoch + later},
			run: (*round).breakSequence, obstacle: withoutIdempotence,
		},
		{
			scope: Producers, anomalies: []string{oldLeaderEpoch, futureLeaderEpoch},
			run: (*round).readAtOtherEpochs, obstacle: withoutEpochs, idleReason: "no leader epoch has changed",
		},
	}
}

// rawProducer is the state of a producer that writes to the round's partition.
type rawProducer struct {
	id              int64
	epoch           int16
	sequence        int32 // of its next record
	isTransactional bool
}

func (p rawProducer) String() string { return fmt.Sprintf("producer %d with epoch %d", p.id, p.epoch) }

// producerRejections show that a producer is fenced.
var producerRejections = []error{
	kerr.InvalidProducerEpoch, kerr.ProducerFenced, kerr.InvalidTxnState, kerr.InvalidProducerIDMapping, kerr.TransactionAbortable,
}

// breakSequence skips a sequence number. Then it bumps the epoch, as a client does after such an
// error, and sends the skipped record with the old one.
func (d *round) breakSequence() {
	response, err := d.send(kmsg.NewPtrInitProducerIDRequest())
	d.must(err)
	granted := response.(*kmsg.InitProducerIDResponse)
	old := rawProducer{id: granted.ProducerID, epoch: granted.ProducerEpoch}
	d.write(&old, d.partition.newRecord(endID))

	skipping := old
	skipping.sequence++
	d.expectRejection(sequenceGap, d.tryWrite(skipping, sequenceGap), []error{kerr.OutOfOrderSequenceNumber},
		"sequence number 2 after 0 from %v, in %s", old, d.partition.name)

	bumped := rawProducer{id: old.id, epoch: old.epoch + 1}
	d.write(&bumped, d.partition.newRecord(endID))
	try := func(anomaly string) {
		d.expectRejection(anomaly, d.tryWrite(old, anomaly), producerRejections,
			"a record of %v after one with epoch %d, in %s", old, bumped.epoch, d.partition.name)
	}
	d.testLater(func() { try(oldProducerEpoch + later) })
	try(oldProducerEpoch)
}

// write returns the offset of the record. It first adds the partition to a legacy transaction.
func (d *round) write(p *rawProducer, record *kgo.Record) int64 {
	if p.isTransactional && d.isLegacy(d.trial) {
		d.must(d.try(d.addPartitionRequest(*p)))
	}
	response, err := d.send(d.produceRequest(*p, record))
	d.must(err)
	if err != nil {
		return -1
	}
	p.sequence++
	return response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset
}

// tryWrite sends a record that the partition must never store.
func (d *round) tryWrite(p rawProducer, anomaly string) error {
	return d.try(d.produceRequest(p, d.partition.newKeyedRecord(staleID, checkName(d.trial.scope, anomaly))))
}

func (d *round) produceRequest(p rawProducer, record *kgo.Record) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, int32(requestTimeout/time.Millisecond)
	if p.isTransactional {
		request.TransactionID = &d.id
	}
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: d.partition.topic, TopicID: d.stateOf(d.partition).topicID,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: d.partition.index, Records: encodeBatch(p, record)}},
	}}
	return request
}

func encodeBatch(p rawProducer, record *kgo.Record) []byte {
	encoded := kmsg.Record{Key: record.Key, Value: record.Value}
	for _, header := range record.Headers {
		encoded.Headers = append(encoded.Headers, kmsg.Header{Key: header.Key, Value: header.Value})
	}
	encoded.Length = int32(len(encoded.AppendTo(nil)) - 1) // a length of 0 takes one byte
	timestamp := record.Timestamp.UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: timestamp, MaxTimestamp: timestamp,
		ProducerID: p.id, ProducerEpoch: p.epoch, FirstSequence: p.sequence, NumRecords: 1, Records: encoded.AppendTo(nil),
	}
	if p.isTransactional {
		batch.Attributes = transactionalAttribute
	}
	return sealBatch(batch.AppendTo(nil))
}

// sealBatch sets the length and the CRC of a batch.
func sealBatch(batch []byte) []byte {
	binary.BigEndian.PutUint32(batch[batchLengthAt:], uint32(len(batch)-batchEpochAt))
	binary.BigEndian.PutUint32(batch[batchCRCAt:], checksum(batch))
	return batch
}

// readAtOtherEpochs sends Fetch and ListOffsets requests with wrong leader epochs (KIP-320), to a
// leader that has just served the current one.
func (d *round) readAtOtherEpochs() {
	const farAhead = 1 << 20 // no leader reaches this epoch during the round
	for _, p := range d.fenced {
		current := d.stateOf(p)
		d.require(current.LeaderEpoch >= 0, "the cluster reports no leader epochs")
		for _, key := range []kmsg.Key{kmsg.Fetch, kmsg.ListOffsets} {
			const format = "a %s request for %s with leader epoch %d, after broker %d had served epoch %d"
			d.must(d.readAtEpoch(key, p, current, current.LeaderEpoch))
			future, old := current.LeaderEpoch+farAhead, current.LeaderEpoch-1
			d.expectRejection(futureLeaderEpoch, d.readAtEpoch(key, p, current, future), []error{kerr.UnknownLeaderEpoch},
				format, key.Name(), p.name, future, current.Leader, current.LeaderEpoch)
			if old >= 0 {
				d.expectRejection(oldLeaderEpoch, d.readAtEpoch(key, p, current, old), []error{kerr.FencedLeaderEpoch},
					format, key.Name(), p.name, old, current.Leader, current.LeaderEpoch)
			}
		}
	}
}

func (d *round) readAtEpoch(key kmsg.Key, p *partition, state partitionState, epoch int32) (err error) {
	if d.failure != nil {
		return d.failure
	}
	state.LeaderEpoch = epoch
	if key == kmsg.Fetch {
		_, err = d.fetchFrom(d.ctx, &cursor{partition: p, isUncommitted: true, maxBytes: 1}, state)
	} else {
		_, err = d.queryEnd(d.ctx, p, state, uncommittedLevel)
	}
	return err
}
