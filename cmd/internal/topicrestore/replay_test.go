package topicrestore_test

import (
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func copyArgs(target string, flags ...string) []string {
	return append([]string{"topic", "copy", "orders", target}, flags...)
}

func (s *site) copy(target string, flags ...string) result {
	return s.run(copyArgs(target, flags...)...)
}

// killedCopy runs a copy of which no request arrives after a number of changes.
func (s *site) killedCopy(allowed int64, target string, flags ...string) result {
	return s.runIn(s.killer(allowed), copyArgs(target, flags...)...)
}

func (s *site) writeTo(topic string, values ...string) {
	for _, value := range values {
		s.produce(s.client, &kgo.Record{Topic: topic, Value: []byte(value)})
	}
}

func TestCopyKeepsCommittedRecords(t *testing.T) {
	s := newSite(t, 2, "retention.ms=123456789", "flush.ms=7")
	headers := []kgo.RecordHeader{{Key: "h", Value: []byte("1")}, {Key: "h"}, {Key: "", Value: []byte{}}}
	s.produce(s.connect(kgo.ProducerBatchCompression(kgo.ZstdCompression())),
		&kgo.Record{Partition: 1, Key: []byte("tombstone"), Headers: headers},
		&kgo.Record{Partition: 1, Key: []byte{}, Value: []byte{}, Timestamp: time.Now().Add(-time.Hour)})
	writer := s.connect(kgo.TransactionalID("writer"))
	s.transact(writer, kgo.TryCommit, "committed")
	want := s.read("orders")
	s.transact(writer, kgo.TryAbort, "aborted")
	s.check(writer.BeginTransaction())
	s.write(writer, "open")

	s.copy("copy", "--dry-run").expect(0, "would copy 3 records from orders to the new topic copy")
	s.expectNoTopic("copy")
	s.copy("copy").expect(0, "copied 3 records", "an open transaction ends the range of orders-0")
	s.expectRecords("copy", want)
	s.expectConfigs("copy", "retention.ms=123456789")

	other := startSite(t, nil, 2)
	s.copy("orders").expect(1, "the source is also the target")
	s.copy("orders", "--target", s.Address()).expect(1, "the source is also the target")
	s.copy("orders", "--target", other.Address(), "--output", "json").expect(0, `"records":3,"created":false`)
	other.expectRecords("orders", want)
}

func TestCopyOfARange(t *testing.T) {
	s, now := newSite(t, 1), time.Now()
	for i, minutes := range []time.Duration{-90, -50, -40, -10, -35} {
		s.produce(s.client, &kgo.Record{Value: fmt.Append(nil, i), Timestamp: now.Add(minutes * time.Minute)})
	}
	s.copy("offsets", "--from", "1", "--until", "3").expect(0)
	s.expectValues("offsets", "1", "2")
	s.copy("last", "--from", "-2", "--until", "99").expect(0)
	s.expectValues("last", "3", "4")
	s.copy("times", "--from", "-1h", "--until", "-30m").expect(0, "leaves out at least 1 record with an earlier timestamp")
	s.expectValues("times", "1", "2")
	s.copy("none", "--from", "99").expect(1, "has no offset 99", "--from")

	s.write(s.client, "5")
	s.copy("last", "--from", "-2", "--until", "99").expect(0, "already copied 2 records", "1 newer offset")
	for range 2 {
		s.copy("last", "--from", "-2", "--until", "99", "--id", "again").expect(0)
	}
	s.expectValues("last", "3", "4", "4", "5")
}

func TestCopyRejectsOffsetsOfAnEarlierCopy(t *testing.T) {
	s := newSite(t, 2)
	s.writeBatches(2, 4)
	s.create("copy", 2)
	const keep = "--partitioner=source"
	first := []string{"--from", "1", "--until", "3", "--source-partitions", "0", keep}
	s.killedCopy(2, "copy", first...).expect(1, "unfinished")
	s.copy("copy", "--from", "-1h").expect(1, "shares 2 offsets with the unfinished copy")
	s.copy("copy", first...).expect(0, "copied 2 records")
	s.copy("copy", "--from", "2", "--dry-run").expect(1, "shares 1 offset with the finished copy")
	s.copy("copy", "--source-partitions", "1", keep).expect(0, "copied 4 records")
	s.copy("copy", "--source-partitions", "0", keep, "--until", "1").expect(0, "copied 1 record")
	s.copy("copy", "--source-partitions", "0", keep, "--from", "3").expect(0, "copied 1 record")
	if got := len(s.consume("copy")); got != 8 {
		t.Errorf("records: got %d, want 8", got)
	}
	s.copy("copy", "--id", "again", keep).expect(0, "copied 8 records")
	s.copy("copy", "--id", "again", "--from", "beginning").expect(1, "shares 8 offsets")
	s.copy("other", "--from", "1").expect(0, "copied 6 records")
}

func TestFinishedCopyDoesNotStandForALaterRange(t *testing.T) {
	s := newSite(t, 1)
	s.write(s.client, "1", "2")
	s.copy("copy", "--from", "-2").expect(0)
	s.write(s.client, "3", "4")
	s.copy("copy", "--from", "-2").expect(1, "lacks 2 of the 2 offsets", "--id")
	s.copy("copy", "--from", "-2", "--id", "later").expect(0)
	s.expectValues("copy", "1", "2", "3", "4")
}

// The range is relative, both topics get other records between the runs, and the broker forgets producers.
func TestCopyIsRepeatedAfterEachStep(t *testing.T) {
	t.Parallel()
	s := startSite(t, []string{"producer.id.expiration.ms=1", "producer.id.expiration.check.interval.ms=1"}, 2)
	s.client = s.connect(kgo.DisableIdempotentWrite())
	// The steps are two rounds of a commit and two batches, and the last commit.
	const steps = 7
	for allowed := range int64(steps + 1) {
		s.writeBatches(2, 2)
		name := fmt.Sprint("live-", allowed)
		s.create(name, 2)
		r := s.killedCopy(allowed, name, "--from", "-2", "--partitioner", "source")
		if allowed < steps {
			r.expect(1, "interrupted")
		}
		s.writeTo(name, "other")
		if allowed > 0 {
			s.write(s.client, "later")
		}
		s.copy(name, "--from", "-2", "--partitioner", "source").expect(0, "copied 4 records")
		var got []string
		for _, r := range s.consume(name) {
			if string(r.Value) != "other" {
				got = append(got, fmt.Sprintf("%d:%s", r.Partition, r.Key))
			}
		}
		if want := []string{"0:0", "0:1", "1:0", "1:1"}; !slices.Equal(got, want) {
			t.Fatalf("after %d steps: got %q, want %q", allowed, got, want)
		}
	}
}

func TestCopyThroughFaultsOfTheBroker(t *testing.T) {
	s := newSite(t, 2)
	s.writeBatches(2, 4)
	faults := []string{
		"CreateTopics lose=response every=2", "Produce lose=response every=3", "Produce error=NOT_ENOUGH_REPLICAS times=2",
		"OffsetCommit error=UNKNOWN_MEMBER_ID times=1", "OffsetCommit lose=response every=3", "Fetch error=NOT_LEADER_OR_FOLLOWER times=1",
	}
	var counts []func() int
	for _, fault := range faults {
		counts = append(counts, s.Fail(fault))
	}
	s.copy("copy").expect(0, "copied 8 records")
	for i, count := range counts {
		if count() == 0 {
			t.Errorf("the fault %q did not occur", faults[i])
		}
	}
	s.expectRecords("copy", s.read("orders"))
}

// The older run is about to send a request when a newer one begins, and either finishes or is killed.
func TestNewerCopyTakesOver(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 4)
	want := s.read("orders")
	for _, key := range []kmsg.Key{kmsg.OffsetCommit, kmsg.Produce} {
		for _, allowed := range []int64{1, 4, 99} {
			name := fmt.Sprint("copy-", int(key), "-", allowed)
			s.create(name, 1)
			older := s.runIn(s.interrupter(key, 2, func() { s.killedCopy(allowed, name) }), copyArgs(name)...)
			older.expect(1, "has taken over")
			s.copy(name).expect(0)
			s.expectRecords(name, want)
		}
	}
}

func TestCopyNamesWhatTheSourceHasDeleted(t *testing.T) {
	s := newSite(t, 1)
	s.writeBatches(1, 4)
	want := s.read("orders")
	s.create("copy", 1)
	s.killedCopy(3, "copy").expect(1, "unfinished") // the second record is announced
	s.run("topic", "trim", "orders", "--to", "3", "--yes").expect(0)
	s.copy("copy").expect(1, "offsets 1 to 2 were deleted", "--partial")
	s.copy("copy", "--partial").expect(0, "lost: orders-0, offsets 1 to 2")
	s.expectRecords("copy", []string{want[0], want[3]})
}

func TestCopyPlacesKeysAsTheProducersDo(t *testing.T) {
	s := newSite(t, 2)
	partitioners := map[string]kgo.Partitioner{
		"java":       kgo.StickyKeyPartitioner(nil),
		"librdkafka": kgo.StickyKeyPartitioner(func(key []byte, n int) int { return int(crc32.ChecksumIEEE(key) % uint32(n)) }),
		"sarama": kgo.StickyKeyPartitioner(kgo.SaramaCompatHasher(func(key []byte) uint32 {
			h := fnv.New32a()
			_, _ = h.Write(key)
			return h.Sum32()
		})),
	}
	write := func(client *kgo.Client, topic, value string, partition int32, at time.Time) {
		var records []*kgo.Record
		for i := range 30 {
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: fmt.Append(nil, "key", i), Value: []byte(value), Timestamp: at})
		}
		s.produce(client, records...)
	}
	expect := func(topic, want string) {
		t.Helper()
		values, partitions := map[string]string{}, map[string]int32{}
		for _, r := range s.consume(topic) {
			if p, isKnown := partitions[string(r.Key)]; isKnown && p != r.Partition {
				t.Fatalf("topic %s has the key %s in partitions %d and %d", topic, r.Key, p, r.Partition)
			}
			values[string(r.Key)], partitions[string(r.Key)] = values[string(r.Key)]+string(r.Value), r.Partition
		}
		for key, got := range values {
			if got != want {
				t.Fatalf("values of %s in %s: got %q, want %q", key, topic, got, want)
			}
		}
	}
	// Each key has moved from partition 1 to partition 0.
	write(s.client, "orders", "1", 1, time.Now().Add(-time.Minute))
	write(s.client, "orders", "2", 0, time.Now())
	for name, partitioner := range partitioners {
		s.create(name, 5)
		producer := s.connect(kgo.RecordPartitioner(partitioner))
		write(producer, name, "0", 0, time.Now())
		s.copy(name).expect(0, "partitioner: "+name)
		expect(name, "012")

		s.run("topic", "copy", name, name+"-wide", "-p", "7").expect(0, "partitioner: "+name)
		write(producer, name+"-wide", "3", 0, time.Now())
		expect(name+"-wide", "0123")
	}
	s.run("topic", "copy", "librdkafka", "orders").expect(1, "do not show how its producers place keys", "--partitioner")
	s.run("topic", "copy", "librdkafka", "orders", "--partitioner", "librdkafka").expect(0)
}

func TestCopyChecksTheTargetFirst(t *testing.T) {
	s := newSite(t, 1, "retention.ms=-1")
	s.produce(s.connect(kgo.ProducerBatchCompression(kgo.NoCompression())),
		&kgo.Record{Value: make([]byte, 5000), Timestamp: time.Now().Add(-48 * time.Hour)})
	for i, test := range []struct{ config, want, remedy string }{
		{"retention.ms=1d", "would delete 1 record at once", "--new-timestamps"},
		{"retention.bytes=1000", "raise its retention.bytes", "--allow-expiry"},
		{"message.timestamp.before.max.ms=1h", "would reject a record", "--new-timestamps"},
		{"message.timestamp.type=LogAppendTime", "would replace the timestamps", "--new-timestamps"},
		{"max.message.bytes=1000", "the record at offset 0 of orders-0 needs", ""},
		{"cleanup.policy=compact", "1 record without a key", ""},
	} {
		name := fmt.Sprint("target-", i)
		s.create(name, 1, test.config)
		s.copy(name, "--dry-run").expect(1, test.want)
		s.copy(name).expect(1, test.want)
		s.expectValues(name)
		s.copy(name+"-new", "-c", test.config).expect(1, test.want)
		s.expectNoTopic(name + "-new")
		if test.remedy != "" {
			s.copy(name, test.remedy).expect(0, "copied 1 record")
		}
	}
	s.copy("target-0", "-p", "3", "--id", "other").expect(1, "exists with 1 partition instead of 3")

	other := startSite(t, []string{"log.retention.hours=1"}, 1)
	s.run("topic", "alter", "orders", "--unset", "retention.ms").expect(0)
	s.copy("copy", "--target", other.Address()).expect(0, "gets retention.ms=-1")
	other.expectRecords("copy", s.read("orders"))
}

// The progress of many partitions needs the metadata of several offsets.
func TestCopyOfManyPartitions(t *testing.T) {
	const partitions = 700
	s := newSite(t, partitions)
	var records []*kgo.Record
	for i := range int32(partitions) {
		records = append(records, &kgo.Record{Partition: i, Value: fmt.Append(nil, i)})
	}
	s.produce(s.client, records...)
	s.copy("narrow", "-p", "1").expect(1, "--source-partitions")
	s.copy("narrow", "-p", "1", "--source-partitions", "5,699").expect(0, "copied 2 records")
	s.create("copy", 2)
	s.killedCopy(2, "copy").expect(1, "unfinished")
	r := s.copy("copy", "--output", "json")
	r.expect(0, `"records":700`)
	if got := len(s.consume("copy")); got != partitions {
		t.Errorf("records: got %d, want %d", got, partitions)
	}
	deleted, err := s.admin.DeleteGroup(t.Context(), regexp.MustCompile(`barnabas-copy-[\w-]+`).FindString(r.output))
	s.check(errors.Join(err, deleted.Err)) // the run has left the group
}
