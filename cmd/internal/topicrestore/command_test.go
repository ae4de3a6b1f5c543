package topicrestore_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestRecordsAndConfigsAreKept(t *testing.T) {
	configs := []string{"max.message.bytes=4000000", "retention.ms=123456789", "min.insync.replicas=1"}
	codecs := []kgo.CompressionCodec{
		kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	}
	s := newSite(t, int32(len(codecs))+1, configs...) // the last partition stays empty
	random := make([]byte, 1500<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	for i, codec := range codecs {
		p, headers := int32(i), []kgo.RecordHeader{{Key: "h", Value: []byte("1")}, {Key: "h"}, {Key: "", Value: []byte{}}}
		s.produce(s.connect(kgo.ProducerBatchCompression(codec)),
			&kgo.Record{Partition: p, Key: []byte("tombstone"), Headers: headers},
			&kgo.Record{Partition: p, Key: []byte{}, Value: []byte{}, Timestamp: time.Now().Add(-time.Hour)},
			&kgo.Record{Partition: p, Value: slices.Concat(random, make([]byte, 500<<10))})
	}
	// The topic no longer accepts the records that it has.
	configs = append(configs[1:], "max.message.bytes=1000", "message.timestamp.before.max.ms=1000", "cleanup.policy=compact")
	for _, config := range configs {
		s.run("topic", "alter", "orders", "--set", config, "--yes").expect(0)
	}
	want := s.lose()
	s.restore("--dry-run").expect(0, "would restore topic orders with 15 records in 6 partitions")
	s.expectNoTopic("orders")
	s.restore().expect(0, "restored topic orders with 15 records in 6 partitions")
	s.expectRecords("orders", want)
	s.expectConfigs("orders", configs...)
	for _, r := range s.consume("orders") {
		if got := r.Attrs.CompressionType(); len(r.Value) > 0 && int32(got) != r.Partition {
			t.Errorf("codec of partition %d: got %d, want %[1]d", r.Partition, got)
		}
	}
}

func TestLogAppendTimesAreKept(t *testing.T) {
	s := newSite(t, 1, "message.timestamp.type=LogAppendTime")
	s.produce(s.client, &kgo.Record{Value: []byte("a"), Timestamp: time.UnixMilli(5)})
	want := s.lose()
	s.restore().expect(0)
	s.expectRecords("orders", want)
	s.expectConfigs("orders", "message.timestamp.type=LogAppendTime")
}

func TestOnlyCommittedRecordsAndOffsetsReturn(t *testing.T) {
	s, ctx := newSite(t, 2), t.Context()
	writer := s.connect(kgo.TransactionalID("writer"))
	for _, txn := range []struct {
		value   string
		outcome kgo.TransactionEndTry
	}{{"aborted", kgo.TryAbort}, {"a", kgo.TryCommit}} { // offsets 0 and 2
		s.check(writer.BeginTransaction())
		s.write(writer, txn.value)
		s.check(writer.EndTransaction(ctx, txn.outcome))
	}
	s.check(writer.BeginTransaction())
	s.write(writer, "open")     // offset 4
	s.write(s.client, "b", "c") // offsets 5 and 6
	s.commit("billing", 0, 1)
	s.commit("billing", 0, 6)
	s.commit("billing", 1, 0)
	s.commit("deleted", 0, 3)
	_, err := s.admin.DeleteGroup(ctx, "deleted")
	s.check(err)
	response, err := s.admin.AlterShareGroupOffsets(ctx, "workers", kadm.Offsets{"orders": {0: {Topic: "orders", At: 4}}})
	s.check(err)
	s.check(response.Error())

	// The group commits offset 1 in a transaction, and offset 7 in one that stays open.
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(s.Address()), kgo.TransactionalID("pipeline"),
		kgo.ConsumerGroup("pipeline"), kgo.ConsumeTopics("orders"))
	s.check(err)
	s.check(session.Begin())
	s.check(session.PollRecords(ctx, 1).Err())
	_, err = session.End(ctx, kgo.TryCommit) // offset 1
	s.check(err)
	session.Close()
	commitInOpenTransaction(s, "pipeline", 7)

	s.backUp()
	s.restore("--as", "copy").expect(0, "3 records", "group offsets: billing, pipeline, workers", "left out: 2 records")
	s.expectValues("copy", "a", "b", "c")
	s.expectOffsets("billing", "copy", map[int32]int64{0: 2, 1: 0})
	s.expectOffsets("billing", "orders", map[int32]int64{0: 6, 1: 0})
	s.expectOffsets("pipeline", "copy", map[int32]int64{0: 0})
	shared, err := s.admin.DescribeShareGroupOffsets(ctx, "workers")
	if got := shared["workers"].Offsets["copy"][0].StartOffset; err != nil || got != 1 {
		t.Errorf("start offset of the share group: got %d and %v, want 1", got, err)
	}
	offsets, err := s.admin.FetchOffsets(ctx, "billing")
	if got := offsets["copy"][0].Metadata; err != nil || got != "note" {
		t.Errorf("offset metadata: got %q and %v, want \"note\"", got, err)
	}
}

func TestUntil(t *testing.T) {
	s := newSite(t, 1, "retention.ms=-1")
	for i, value := range []string{"a", "b", "c"} {
		s.produce(s.client, &kgo.Record{Value: []byte(value), Timestamp: time.Date(2020, 1, 1+i, 0, 0, 0, 0, time.UTC)})
	}
	s.commit("billing", 0, 3)
	s.lose()
	s.restore("--until", "2020-01-03").expect(0, "left out: 1 offset from --until on")
	s.expectValues("orders", "a", "b")
	s.expectOffsets("billing", "orders", map[int32]int64{0: 2})
	s.restore().expect(1, "already has records")
}

func TestRetentionDoesNotDeleteOldRecordsAtOnce(t *testing.T) {
	const segmentTime = "segment.ms=9000000000"
	s := newSite(t, 1, "retention.ms=-1", segmentTime)
	// The last record keeps the segment from expiring in the source.
	s.produce(s.client, &kgo.Record{Value: []byte("old"), Timestamp: time.Now().AddDate(0, 0, -8)})
	s.write(s.client, "new")
	s.run("topic", "alter", "orders", "--unset", "retention.ms", "--yes").expect(0)
	s.lose()
	for range 2 {
		s.restore().expect(0, "warning: retention.ms is -1", "barnabas topic alter orders --unset retention.ms")
		s.expectConfigs("orders", "retention.ms=-1", segmentTime)
	}
	s.restore("--as", "explicit", "-c", "retention.ms=1d").expect(0)
	s.expectConfigs("explicit", "retention.ms=86400000", segmentTime)
	s.restore("--as", "compacted", "-c", "cleanup.policy=compact").expect(0)
	s.expectConfigs("compacted", "cleanup.policy=compact", segmentTime)
}

func TestExistingTopics(t *testing.T) {
	s := newSite(t, 2, "segment.ms=1000000")
	s.write(s.client, "a", "b")
	s.produce(s.client, &kgo.Record{Partition: 1, Value: []byte("c")})
	s.commit("billing", 0, 1)
	s.backUp()
	s.restore().expect(1, `"orders" already has records`)
	s.expectConfigs("orders", "segment.ms=1000000")

	s.create("wide", 3)
	s.restore("--as", "wide").expect(1, "has 3 partitions instead of 2")
	s.restore("--as", "replicated", "-r", "2").expect(1, "--replication-factor")
	s.restore("--as", "tiered", "-c", "remote.storage.enable=true").expect(1, "--config")
	s.expectNoTopic("tiered")

	s.create("narrow", 1, "retention.ms=5", "message.timestamp.type=LogAppendTime", "flush.ms=7")
	s.restore("--as", "narrow").expect(0, "replace retention.ms=5")
	s.expectRecords("narrow", s.read("orders"))
	s.expectConfigs("narrow", "segment.ms=1000000", "flush.ms=7")

	// After a trim, the newest restore point has no records of the topic.
	for range 2 {
		s.run("topic", "trim", "orders", "--to", "end", "--yes").expect(0)
		s.backUp()
		s.restore().expect(0, "3 records")
		s.expectValues("orders", "a", "b", "c")
	}
	s.expectOffsets("billing", "orders", map[int32]int64{0: 5})
}

func TestRecreatedTopicIsPointedOut(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "original")
	s.backUp()
	s.lose()
	s.create("orders", 1)
	s.backUp()
	s.restore("--as", "before-any-write").expect(0)
	s.expectValues("before-any-write", "original")

	s.write(s.connect(), "successor")
	s.backUp()
	r := s.restore("--as", "newest")
	r.expect(0, "deleted and created again")
	s.expectValues("newest", "successor")
	_, advice, _ := strings.Cut(r.output, "--point ")
	s.restore("--as", "advised", "--point", strings.Fields(advice)[0]).expect(0)
	s.expectValues("advised", "original")
}

func TestRepetitionAfterSuccessChangesNothing(t *testing.T) {
	s := newSite(t, 2)
	s.write(s.client, "a", "b")
	s.produce(s.client, &kgo.Record{Partition: 1, Value: []byte("c")})
	s.commit("billing", 0, 2)
	s.lose()
	s.restore().expect(0)
	s.write(s.connect(), "later")
	s.run("topic", "alter", "orders", "--set", "retention.bytes=1000000").expect(0)
	s.admin = kadm.NewClient(s.connect())
	s.commit("billing", 0, 0)
	s.restore().expect(0, "already restored")
	s.expectValues("orders", "a", "b", "later", "c")
	s.expectConfigs("orders", "retention.bytes=1000000")
	s.expectOffsets("billing", "orders", map[int32]int64{0: 0})

	s.run("topic", "trim", "orders:1", "--to", "end", "--yes").expect(0)
	s.restore().expect(1, "already has records")
	s.expectValues("orders", "a", "b", "later")
}

// damage flips a bit of the object that contains a text.
func (s *site) damage(text string) {
	found := false
	s.check(filepath.WalkDir(s.backups, func(name string, _ fs.DirEntry, err error) error {
		data, _ := os.ReadFile(name) // nil for a directory
		if at := bytes.Index(data, []byte(text)); at >= 0 {
			data[at] ^= 1
			found, err = true, os.WriteFile(name, data, 0o600)
		}
		return err
	}))
	if !found {
		s.t.Fatalf("no object contains %q", text)
	}
}

func TestDamageNeedsConsent(t *testing.T) {
	s := newSite(t, 1)
	for _, value := range []string{"first", "the second record", "third"} {
		s.write(s.client, value)
		s.backUp()
	}
	s.commit("the billing group", 0, 3)
	s.lose()
	s.damage("the billing group")
	s.restore().expect(1, "__consumer_offsets-", "--partial")
	s.restore("--as", "intact", "--no-groups").expect(0)
	s.expectValues("intact", "first", "the second record", "third")

	s.damage("the second record")
	s.restore("--no-groups", "--dry-run").expect(1, "orders-0, offsets 1 to 1")
	s.restore("--no-groups").expect(1, "orders-0, offsets 1 to 1", "--partial")
	s.expectNoTopic("orders")
	s.restore("--partial").expect(0, "lost: orders-0, offsets 1 to 1")
	s.expectValues("orders", "first", "third")
}

func TestManyPartitions(t *testing.T) {
	const partitions = 100
	s := newSite(t, partitions)
	var records []*kgo.Record
	for i := range int32(3 * partitions) {
		records = append(records, &kgo.Record{Partition: i % partitions, Value: fmt.Append(nil, i)})
	}
	s.produce(s.client, records...)
	want := s.lose()
	s.restore().expect(0)
	s.expectRecords("orders", want)
}

func commitInOpenTransaction(s *site, group string, offset int64) {
	ctx, id := s.t.Context(), "open-offsets"
	client := s.connect(kgo.TransactionalID(id))
	producer, epoch, err := client.ProducerID(ctx)
	s.check(err)
	add := &kmsg.AddOffsetsToTxnRequest{TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: group}
	added, err := add.RequestWith(ctx, client)
	s.check(err)
	s.check(kerr.ErrorForCode(added.ErrorCode))
	topics, err := s.admin.ListTopics(ctx, "orders")
	s.check(err)
	commit := &kmsg.TxnOffsetCommitRequest{
		TransactionalID: id, ProducerID: producer, ProducerEpoch: epoch, Group: group, Generation: -1,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{
			Topic: "orders", TopicID: topics["orders"].ID,
			Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{{Offset: offset, LeaderEpoch: -1}},
		}},
	}
	committed, err := commit.RequestWith(ctx, client)
	s.check(err)
	s.check(kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode))
}
