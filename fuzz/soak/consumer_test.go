//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
	"barnabas/net/brokertest"
)

func TestOnlyErrorsOfProcessFaultsAreTransient(t *testing.T) {
	for err, want := range map[error]bool{
		context.DeadlineExceeded: true,
		io.EOF:                   true,
		&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}: true,
		kerr.NotLeaderForPartition:                          true,

		kerr.OffsetOutOfRange:      false,
		kerr.CorruptMessage:        false,
		kerr.KafkaStorageError:     false,
		&kgo.ErrDataLoss{}:         false,
		errors.New("crc mismatch"): false,
	} {
		if got := isTransient(err); got != want {
			t.Errorf("isTransient(%v): got %t, want %t", err, got, want)
		}
	}
}

// The consumer stops right after a marker or an aborted record that begins a leader epoch, and
// validates that position after the next restart.
func TestFilteredRecordsOfANewEpochAreNoDataLoss(t *testing.T) {
	for _, last := range []string{"marker", "aborted record"} {
		t.Run(last, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			b := brokertest.Start(t)
			node := &harness.Broker{Address: b.Address()}
			c := &cluster{Cluster: harness.Cluster{node}, brokers: []*broker{{Broker: node}}}
			newClient := func(options ...kgo.Opt) *kgo.Client {
				client, err := c.client(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
				must(err)
				t.Cleanup(client.Close)
				return client
			}
			produce := func(client *kgo.Client) {
				value := encodeValue("t", recordID{}, minValueBytes)
				must(client.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: value}).FirstErr())
			}
			c.admin = newClient()
			must(c.createTopic(ctx, "t"))
			first, second := newClient(kgo.TransactionalID("first")), newClient(kgo.TransactionalID("second"))
			must(first.BeginTransaction())
			must(second.BeginTransaction())
			if last == "marker" {
				produce(first)
				b.Restart()
				must(first.EndTransaction(ctx, kgo.TryCommit))
				must(poll(ctx, time.Minute, "after the commit", func() error { return checkMarker(ctx, c) }))
				produce(second)
			} else {
				produce(c.admin)
				b.Restart()
				produce(first)
				produce(second)
				must(first.EndTransaction(ctx, kgo.TryAbort))
				must(first.BeginTransaction())
				produce(first) // accepted only after the abort marker
				must(first.EndTransaction(ctx, kgo.TryAbort))
			}

			reader, err := newConsumer(c, "t", readCommitted)
			must(err)
			defer reader.client.Close()
			for len(reader.view[0]) < 1 {
				must(reader.poll(ctx))
			}
			b.Restart()
			must(second.EndTransaction(ctx, kgo.TryCommit))
			for len(reader.view[0]) < 2 {
				must(reader.poll(ctx))
			}
			if got := reader.view[0]; len(got) != 2 || got[0].offset != 0 || got[1].offset != 2 {
				t.Errorf("records: got %v, want offsets 0 and 2", got)
			}
		})
	}
}

// checkMarker checks that partition 0 has its second record.
func checkMarker(ctx context.Context, c *cluster) error {
	ends, err := kadm.NewClient(c.admin).ListEndOffsets(ctx, "t")
	if end, _ := ends.Lookup("t", 0); err == nil && end.Offset != 2 {
		return fmt.Errorf("end offset: got %d, want 2", end.Offset)
	}
	return err
}

func TestTruncationOfAReceivedRecordIsDataLoss(t *testing.T) {
	for _, c := range []struct {
		isolation kgo.IsolationLevel
		resetTo   int64
		want      bool
	}{{readCommitted, 10, true}, {readCommitted, 9, false}, {readUncommitted, 10, false}} {
		reader := &consumer{isolation: c.isolation, next: [partitions]int64{1: 10}}
		if got := reader.isStaleEpoch(&kgo.ErrDataLoss{Partition: 1, ConsumedTo: 12, ResetTo: c.resetTo}); got != c.want {
			t.Errorf("isStaleEpoch with %+v: got %t", c, got)
		}
	}
}
