package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The transactions workload uses one transactional id, one topic and one group without members. Its
// producers use either transaction protocol, replace each other, retry, and send stale epochs,
// future epochs and wrong sequences.
func init() {
	register("transactions", workload[*txnClient]{
		setup: newTxnClient, generate: generateTransactions, observe: (*txnClient).observe,
	})
}

const (
	txnPartitions   = 2
	txnLongTimeout  = 900_000 // in milliseconds; no sequence takes that long
	txnShortTimeout = 1
)

type producerEpoch struct {
	id    int64
	epoch int16
}

var (
	noProducer      = producerEpoch{-1, -1}
	unknownProducer = producerEpoch{1 << 40, 0}
)

// txnClient is the state of the transactions workload.
type txnClient struct {
	*session
	id, group         string
	topic             topic
	current, previous producerEpoch // the last two that responses returned
	endedInV1         producerEpoch // the last one that ended a transaction in the old protocol
	described         kmsg.DescribeTransactionsResponseTransactionState
	partitions        [txnPartitions]txnPartition
}

func newTxnClient(s *session) *txnClient {
	return &txnClient{
		session: s, id: s.name("txn"), group: s.name("group"), topic: s.createTopic("topic", txnPartitions),
		current: unknownProducer, previous: unknownProducer, endedInV1: noProducer,
	}
}

// txnGenerator collects the steps of a sequence.
type txnGenerator struct {
	*rand.Rand
	steps []step[*txnClient]
	// Whether the current producer and its predecessor use the protocol of transaction.version 2.
	currentV2, previousV2 bool
}

func generateTransactions(r *rand.Rand) []step[*txnClient] {
	g := &txnGenerator{Rand: r, currentV2: r.IntN(2) == 0}
	if r.IntN(10) > 0 {
		g.initProducer("new")
	}
	for len(g.steps) < 30 {
		who := pick(r, "previous", "previous", "previous", "future", "future", "unknown")
		if r.IntN(5) > 0 {
			who = "current"
		}
		pick(r, g.write, g.write, g.write, g.write, g.write, g.commitOffset, g.commitOffset, g.end, g.end, g.end,
			g.addPartitions, g.initProducer, g.replace, g.timeOut)(who)
	}
	return g.steps
}

func (g *txnGenerator) add(run func(*txnClient) string, format string, args ...any) {
	g.steps = append(g.steps, step[*txnClient]{fmt.Sprintf(format, args...), run})
}

// addRetried adds a step whose request is sometimes sent twice, as if its response had been lost.
func (g *txnGenerator) addRetried(who string, run func(*txnClient, producerEpoch) string, text string) {
	attempts := pick(g.Rand, 1, 1, 2)
	g.add(func(c *txnClient) string {
		p := c.resolve(who)
		result := run(c, p)
		if attempts > 1 {
			c.awaitCompletion()
			result += ", then " + run(c, p)
		}
		return result
	}, "%s as=%s attempts=%d", text, who, attempts)
}

func (g *txnGenerator) usesV2(who string) bool {
	if who == "previous" {
		return g.previousV2
	}
	return g.currentV2
}

// version returns one of the request's versions in the protocol of the producer.
func (g *txnGenerator) version(who string, v1, v2 []int16) int16 {
	if g.usesV2(who) {
		return pick(g.Rand, v2...)
	}
	return pick(g.Rand, v1...)
}

func (g *txnGenerator) initProducer(who string) {
	version, timeout := 3+int16(g.IntN(3)), int32(txnLongTimeout)
	if who == "new" {
		version = int16(g.IntN(6))
	} else if g.IntN(10) == 0 {
		timeout = pick[int32](g.Rand, 0, txnLongTimeout+1)
	}
	g.addRetried(who, func(c *txnClient, p producerEpoch) string { return c.initProducer(version, p, timeout) },
		fmt.Sprintf("init v%d timeout=%d", version, timeout))
}

// replace starts another producer with the same transactional id, sometimes of the other protocol.
func (g *txnGenerator) replace(string) {
	g.previousV2, g.currentV2 = g.currentV2, g.currentV2 != (g.IntN(4) == 0)
	g.initProducer("new")
}

func (g *txnGenerator) addPartitions(who string) {
	g.addToTransaction(who, pick(g.Rand, []int32{0}, []int32{1}, []int32{0, 1}, []int32{0, txnPartitions})...)
}

func (g *txnGenerator) addToTransaction(who string, partitions ...int32) {
	version := int16(g.IntN(4))
	g.add(func(c *txnClient) string { return c.addPartitions(version, c.resolve(who), partitions) },
		"add-partitions v%d %v as=%s", version, partitions, who)
}

func (g *txnGenerator) write(who string) {
	b := txnBatch{
		version: g.version(who, []int16{3, 9, 10, 11, 11}, []int16{12, 13}), partition: g.Int32N(txnPartitions),
		records: 1 + g.Int32N(2), value: len(g.steps), transactional: g.IntN(20) > 0,
		sequence: pick(g.Rand, "next", "next", "next", "next", "next", "next", "duplicate", "gap", "zero"),
	}
	if !g.usesV2(who) && g.IntN(4) > 0 {
		g.addToTransaction(who, b.partition)
	}
	g.add(func(c *txnClient) string { return c.produce(c.writer(who), b) },
		"produce v%d partition=%d records=%d sequence=%s transactional=%t as=%s",
		b.version, b.partition, b.records, b.sequence, b.transactional, who)
}

func (g *txnGenerator) commitOffset(who string) {
	if !g.usesV2(who) && g.IntN(4) > 0 {
		version := int16(g.IntN(5))
		g.add(func(c *txnClient) string { return c.addOffsets(version, c.resolve(who)) },
			"add-offsets v%d as=%s", version, who)
	}
	version := g.version(who, []int16{0, 1, 2, 3, 4}, []int16{5, 6})
	partition, offset := pick[int32](g.Rand, 0, 0, 0, 1, 1, txnPartitions), int64(len(g.steps))
	g.add(func(c *txnClient) string { return c.commitOffset(version, c.writer(who), partition, offset) },
		"commit-offset v%d partition=%d offset=%d as=%s", version, partition, offset, who)
}

func (g *txnGenerator) end(who string) {
	version, commit := g.version(who, []int16{0, 1, 2, 3, 4}, []int16{5}), g.IntN(5) < 3
	g.addRetried(who, func(c *txnClient, p producerEpoch) string { return c.endTxn(version, p, commit) },
		fmt.Sprintf("end v%d commit=%t", version, commit))
}

// timeOut starts a producer whose transaction times out at once.
func (g *txnGenerator) timeOut(string) {
	g.add(func(c *txnClient) string {
		c.initProducer(4, noProducer, txnShortTimeout) // aborts an ongoing transaction
		c.awaitCompletion()
		return c.initProducer(4, noProducer, txnShortTimeout) + ", then " + c.addPartitions(3, c.current, []int32{0})
	}, "time-out")
	g.previousV2 = g.currentV2
	pick(g.Rand, g.end, g.end, g.initProducer, g.write)("current")
}

func (c *txnClient) resolve(who string) producerEpoch {
	return map[string]producerEpoch{
		"new": noProducer, "current": c.current, "previous": c.previous, "unknown": unknownProducer,
		"future": {c.current.id, c.current.epoch + 1},
	}[who]
}

// writer is resolve for a request that could begin a transaction and write to it. Such a request
// would race with the short timeout, so the producer first asks for the long one.
func (c *txnClient) writer(who string) producerEpoch {
	p, d := c.resolve(who), &c.described
	if d.TimeoutMillis == txnShortTimeout && p == (producerEpoch{d.ProducerID, d.ProducerEpoch}) {
		c.initProducer(4, p, txnLongTimeout)
		return c.current
	}
	return p
}

func (c *txnClient) format(p producerEpoch) string {
	if p.id < 0 {
		return fmt.Sprintf("%d/%d", p.id, p.epoch)
	}
	return fmt.Sprintf("%s/%d", c.label("pid", p.id), p.epoch)
}

// adopt makes the producer id and epoch of a successful response the current ones.
func (c *txnClient) adopt(code int16, p producerEpoch) string {
	if code == 0 && p != noProducer && p != c.current {
		c.previous, c.current = c.current, p
	}
	return errorName(code) + " " + c.format(p)
}

func (c *txnClient) initProducer(version int16, p producerEpoch, timeoutMillis int32) string {
	req := &kmsg.InitProducerIDRequest{
		TransactionalID: &c.id, TransactionTimeoutMillis: timeoutMillis, ProducerID: p.id, ProducerEpoch: p.epoch,
	}
	var resp *kmsg.InitProducerIDResponse
	c.await("a block of producer ids", func() bool {
		resp = call[*kmsg.InitProducerIDResponse](c.session, version, req)
		return resp.ErrorCode != kerr.CoordinatorLoadInProgress.Code
	})
	result := c.adopt(resp.ErrorCode, producerEpoch{resp.ProducerID, resp.ProducerEpoch})
	if d := &c.described; d.State == "Ongoing" && d.ProducerID == p.id && d.ProducerEpoch != p.epoch {
		result += noteWrongEpoch
	}
	return result
}

func (c *txnClient) addPartitions(version int16, p producerEpoch, partitions []int32) string {
	resp := call[*kmsg.AddPartitionsToTxnResponse](c.session, version, &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: c.id, ProducerID: p.id, ProducerEpoch: p.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: c.topic.name, Partitions: partitions}},
	})
	codes := map[int32]string{}
	for _, row := range resp.Topics[0].Partitions {
		codes[row.Partition] = errorName(row.ErrorCode)
	}
	return fmt.Sprint(codes)
}

func (c *txnClient) addOffsets(version int16, p producerEpoch) string {
	return errorName(call[*kmsg.AddOffsetsToTxnResponse](c.session, version, &kmsg.AddOffsetsToTxnRequest{
		TransactionalID: c.id, ProducerID: p.id, ProducerEpoch: p.epoch, Group: c.group,
	}).ErrorCode)
}

func (c *txnClient) commitOffset(version int16, p producerEpoch, partition int32, offset int64) string {
	send := func() int16 {
		return call[*kmsg.TxnOffsetCommitResponse](c.session, version, &kmsg.TxnOffsetCommitRequest{
			TransactionalID: c.id, ProducerID: p.id, ProducerEpoch: p.epoch, Group: c.group, Generation: -1,
			Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: c.topic.name, TopicID: c.topic.id,
				Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Partition: partition, Offset: offset}},
			}},
		}).Topics[0].Partitions[0].ErrorCode
	}
	code := send()
	if code == kerr.CoordinatorLoadInProgress.Code || code == kerr.UnknownTopicOrPartition.Code {
		code = send() // Barnabas requires one retry after an abort (rule S35)
	}
	return writeErrorName(code)
}

// writeErrorName is errorName for a transactional write. Kafka chooses between two of the codes by
// the version of whichever concurrent request was verified last, so they are not distinguished.
func writeErrorName(code int16) string {
	if code == kerr.TransactionAbortable.Code || code == kerr.InvalidTxnState.Code {
		return "INVALID_TXN_STATE/TRANSACTION_ABORTABLE"
	}
	return errorName(code)
}

func (c *txnClient) endTxn(version int16, p producerEpoch, commit bool) string {
	resp := call[*kmsg.EndTxnResponse](c.session, version, &kmsg.EndTxnRequest{
		TransactionalID: c.id, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: commit,
	})
	result := c.adopt(resp.ErrorCode, producerEpoch{resp.ProducerID, resp.ProducerEpoch})
	switch {
	case version < 5 && resp.ErrorCode == 0:
		c.endedInV1 = p
	case version == 5 && c.endedInV1 == producerEpoch{p.id, p.epoch + 1}:
		result += noteReplacedByV1
	}
	return result
}
