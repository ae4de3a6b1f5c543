//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// transactionLoad writes transactions to partition 0 of a topic, and aborts every third.
type transactionLoad struct {
	seeds     []string
	bytes     atomic.Int64
	committed []string        // keys of the transactions whose commit was confirmed
	inDoubt   map[string]bool // keys of those whose commit got no response
}

const (
	recordsPerTransaction = 8
	transactionValueBytes = 20_000
)

func transactionValue(key string, index int) []byte {
	return bytes.Repeat(fmt.Appendf(nil, "%8s/%d", key, index), transactionValueBytes/10)
}

// run replaces its client after an error, which ends the open transaction. It returns after the first
// commit that follows the closing of stop.
func (l *transactionLoad) run(ctx context.Context, topic string, stop <-chan struct{}) error {
	for n := 0; ctx.Err() == nil; {
		c, err := kgo.NewClient(kgo.SeedBrokers(l.seeds...), kgo.TransactionalID(topic), kgo.DefaultProduceTopic(topic),
			kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(50*time.Millisecond), kgo.UnknownTopicRetries(-1))
		if err != nil {
			return err
		}
		release := context.AfterFunc(ctx, c.Close) // a batch in flight ignores ctx
		for err == nil {
			n++
			commit := n%3 != 0
			err = l.transact(ctx, c, fmt.Sprint(n), commit)
			select {
			case <-stop:
				if err == nil && commit {
					return nil // the test's end closes the client
				}
			case <-time.After(10 * time.Millisecond):
			}
		}
		release()
		c.Close()
	}
	return ctx.Err()
}

func (l *transactionLoad) transact(ctx context.Context, c *kgo.Client, key string, commit bool) error {
	if err := c.BeginTransaction(); err != nil {
		return err
	}
	var records []*kgo.Record
	for i := range recordsPerTransaction {
		records = append(records, &kgo.Record{Key: []byte(key), Value: transactionValue(key, i)})
	}
	if err := c.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	l.bytes.Add(recordsPerTransaction * transactionValueBytes)
	err := c.EndTransaction(ctx, kgo.TransactionEndTry(commit))
	if commit && err == nil {
		l.committed = append(l.committed, key)
	} else if commit {
		l.inDoubt[key] = true
	}
	return err
}

// verify checks that read_committed returns exactly the committed transactions, whole and in order.
func (l *transactionLoad) verify(t *testing.T, b *broker, topic string) {
	t.Helper()
	c := newClient(t, b, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeStartOffset(kgo.NewOffset().At(0)), kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	defer c.Close()
	var got []string
	key, read, ctx := "", 0, testContext(t)
	for !slices.Contains(got, l.committed[len(l.committed)-1]) {
		for _, r := range pollRecords(t, ctx, c) {
			index := read % recordsPerTransaction
			if read++; index == 0 {
				key = string(r.Key)
			}
			if !bytes.Equal(r.Value, transactionValue(key, index)) {
				t.Fatalf("offset %d: got %.10q, want record %d of transaction %s", r.Offset, r.Value, index, key)
			}
			if index == recordsPerTransaction-1 && !l.inDoubt[key] {
				got = append(got, key)
			}
		}
	}
	if !slices.Equal(got, l.committed) {
		t.Errorf("committed transactions:\ngot  %v\nwant %v", got, l.committed)
	}
}

// TestTieredCluster kills leaders under a transactional load, and replaces one broker's disk. That
// broker must copy only the tail, and must then serve all committed transactions alone.
func TestTieredCluster(t *testing.T) {
	skipUnlessTieredAll(t)
	t.Parallel()
	c := newCluster(t, append(newStoreProxy(t).configs(), shortSessions, "transaction.state.log.num.partitions=1")...)
	c.start(1, 2, 3).client()
	topic := createTieredTopic(t, c.nodes[0], "orders", 1, 0).name
	load, stop, done := &transactionLoad{seeds: c.seeds, inDoubt: map[string]bool{}}, make(chan struct{}), make(chan error, 1)
	go func() { done <- load.run(t.Context(), topic, stop) }()
	progress := func() {
		t.Helper()
		_, before := localStarts(t, c.admin, topic)
		target := load.bytes.Load() + 3*mebibyte
		c.await("transactions and eviction", func(kadm.PartitionDetail) bool {
			_, start := localStarts(t, c.admin, topic)
			return start > max(before, 0) && load.bytes.Load() > target
		}, topic)
	}
	for range 3 {
		progress()
		leader := c.await("a full ISR", isInSync, topic)
		c.kill(leader)
		progress() // the killed broker falls behind the new leader's local start offset
		c.start(leader)
	}
	replaced := c.await("a full ISR", isInSync, topic)
	c.kill(replaced)
	must(t, os.RemoveAll(c.dataDir(replaced)))
	progress()
	close(stop)
	select {
	case err := <-done:
		must(t, err)
	case <-time.After(waitTimeout):
		t.Fatal("the last transaction did not commit")
	}
	// Without further evictions, the new replica's directory shows all that it has copied.
	keep := []kadm.AlterConfig{{Name: "local.retention.bytes", Value: new("-2")}}
	if altered, err := c.admin.AlterTopicConfigs(testContext(t), keep, topic); err != nil || altered[0].Err != nil {
		t.Fatalf("altering the topic: %+v, %v", altered, err)
	}
	c.start(replaced)
	c.await("a full ISR", isInSync, topic)
	var move kadm.AlterPartitionAssignmentsReq
	move.Assign(topic, 0, []int32{replaced})
	if moved, err := c.admin.AlterPartitionAssignments(testContext(t), move); err != nil || moved.Error() != nil {
		t.Fatalf("reassigning the partition: %+v, %v", moved, err)
	}
	c.await("the reassignment", func(p kadm.PartitionDetail) bool { return len(p.Replicas) == 1 }, topic)
	load.verify(t, c.node(replaced), topic)
	c.stop(replaced) // writes the segment files
	copied, total := segmentBytes(filepath.Join(c.dataDir(replaced), topic+"-0")), load.bytes.Load()
	t.Logf("%d commits, %d in doubt; the new replica copied %d of %d bytes", len(load.committed), len(load.inDoubt), copied, total)
	if copied == 0 || copied > total/3 {
		t.Errorf("the new replica copied %d of %d bytes, want only the tail", copied, total)
	}
}
