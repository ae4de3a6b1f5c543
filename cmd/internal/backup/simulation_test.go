//go:build synctests

package backup_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/protocol"
	"barnabas/sim/clustertest"
)

var (
	eagerCleanup = []string{"log.cleaner.backoff.ms=500", "log.retention.check.interval.ms=500"}
	compacted    = []string{"cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0", "delete.retention.ms=1000"}
)

// site is a simulated cluster and its backup.
type site struct {
	*clustertest.Cluster
	t      *testing.T
	target string
	client *kgo.Client
	admin  *kadm.Client
}

func newSite(t *testing.T, c *clustertest.Cluster, target string) *site {
	s := &site{Cluster: c, t: t, target: target}
	s.client = s.connect()
	s.admin = kadm.NewClient(s.client)
	return s
}

func (s *site) options() []kgo.Opt {
	return []kgo.Opt{
		kgo.SeedBrokers(s.Addresses()...), kgo.Dialer(s.Dial), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
	}
}

func (s *site) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(s.options(), options...)...)
	check(s.t, err)
	s.t.Cleanup(client.Close)
	return client
}

// write produces KEY=VALUE, or a tombstone for KEY, to a partition of the topic "t".
func (s *site) write(client *kgo.Client, partition int32, pairs ...string) {
	s.t.Helper()
	for _, pair := range pairs {
		key, value, hasValue := strings.Cut(pair, "=")
		r := &kgo.Record{Topic: "t", Partition: partition, Key: []byte(key)}
		if hasValue {
			r.Value = []byte(value)
		}
		check(s.t, client.ProduceSync(s.t.Context(), r).FirstErr())
	}
}

func (s *site) put(pairs ...string) { s.write(s.client, 0, pairs...) }

// fill writes n records of a kilobyte, with distinct keys.
func (s *site) fill(n int) {
	for i := range n {
		s.put(fmt.Sprintf("fill%d=%01000d", i, 0))
	}
}

// compact lets several passes of compaction run, which also purge tombstones and markers.
func (s *site) compact() {
	for range 5 {
		time.Sleep(2 * time.Second)
		s.put("roll=1")
	}
}

func (s *site) beginTransaction(pairs ...string) *kgo.Client {
	client := s.connect(kgo.TransactionalID("writer"))
	check(s.t, client.BeginTransaction())
	s.write(client, 0, pairs...)
	return client
}

// interceptedConn passes each request to a function, which may block.
type interceptedConn struct {
	net.Conn
	before func(protocol.Message)
}

func (c interceptedConn) Write(frame []byte) (int, error) {
	r := protocol.NewReader(frame[4:], 1<<20)
	header, err := protocol.DecodeRequestHeader(r)
	if err != nil {
		return 0, err
	}
	m := protocol.NewRequest(header.RequestApiKey)
	m.Decode(r, header.RequestApiVersion)
	c.before(m)
	_ = c.SetDeadline(time.Now().Add(10 * time.Second))
	return c.Conn.Write(frame)
}

func (s *site) backupWith(before func(protocol.Message), flags ...string) result {
	dial := func(address string, timeout time.Duration) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		conn, err := s.Dial(ctx, "tcp", address)
		return interceptedConn{conn, before}, err
	}
	args := []string{"backup", "--to", s.target, "-b", strings.Join(s.Addresses(), ","), "--output", "json"}
	return runWith(dial, append(args, flags...)...)
}

func (s *site) backup(flags ...string) result {
	s.t.Helper()
	return s.backupWith(func(protocol.Message) {}, flags...).expect(s.t, 0)
}

// pausedBackup starts a backup, and returns when it is about to send the nth matching request. That
// request and later matching ones wait until finish is called.
func (s *site) pausedBackup(n int32, matches func(protocol.Message) bool, flags ...string) (finish func() result) {
	s.t.Helper()
	paused, resumed, done := make(chan struct{}), make(chan struct{}), make(chan result, 1)
	pause, resume := sync.OnceFunc(func() { close(paused) }), sync.OnceFunc(func() { close(resumed) })
	s.t.Cleanup(resume)
	var count atomic.Int32
	go func() {
		done <- s.backupWith(func(m protocol.Message) {
			if matches(m) && count.Add(1) >= n {
				pause()
				<-resumed
			}
		}, flags...)
	}()
	select {
	case <-paused:
	case r := <-done:
		s.t.Fatalf("the backup ended before its pause: %+v", r)
	}
	return func() result {
		resume()
		return (<-done).expect(s.t, 0)
	}
}

func isFetch(m protocol.Message) bool { return m.APIKey() == protocol.KeyFetch }

// describesLog matches the queries for a partition. The first reads its start, and the second its end.
func (s *site) describesLog(topic string, partition int32) func(protocol.Message) bool {
	topics, err := s.admin.ListTopicsWithInternal(s.t.Context(), topic)
	check(s.t, err)
	return func(m protocol.Message) bool {
		if request, ok := m.(*protocol.DescribeClusterRequest); ok {
			for _, l := range request.Backup.Logs {
				if l.TopicId == protocol.UUID(topics[topic].ID) && l.Partition == partition {
					return true
				}
			}
		}
		return false
	}
}

// expectRestored runs a script, and requires that its last restore point has the final keys of the
// topic "t", at their offsets.
func expectRestored(t *testing.T, brokers int, script func(*site)) {
	wanted := map[string]table{}
	root := t.TempDir()
	clustertest.Explore(t, 1, brokers, func(t *testing.T, c *clustertest.Cluster) {
		s, want := newSite(t, c, fmt.Sprint(root, "/", len(wanted))), table{}
		script(s)
		for _, r := range c.Records("t") {
			want.apply(r.Offset, r.Key, r.Value)
		}
		wanted[s.target] = want
	}, eagerCleanup...)
	for target, want := range wanted {
		if got := readTable(t, startRestored(t, target, "latest"), "t"); len(want) == 0 || !maps.Equal(got, want) {
			t.Errorf("restored keys: got %v, want %v", got, want)
		}
	}
}
