package backup_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

const roundsTopic = "orders"

var roundsConfigs = []string{
	"offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
	"group.consumer.min.heartbeat.interval.ms=100", "group.consumer.heartbeat.interval.ms=100",
	"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=100",
}

// rounds is a cluster that is recovered again and again, and the applications that outlive it.
type rounds struct {
	t       *testing.T
	ctx     context.Context
	random  *rand.Rand
	broker  *brokertest.Broker
	address atomic.Value // of broker, for the clients' goroutines
	dataDir string
	target  string

	producer, txnProducer *kgo.Client
	consumers             []*survivor

	written int
	acked   []string // the values that the current history must have, in order
	points  []servedPoint
}

// servedPoint is a restore point, and what the cluster served when it was taken.
type servedPoint struct {
	target, id string
	served     []string
}

// The seed chooses the amounts, the mistakes, and what the applications and the operator do after a
// recovery. The clients run in real time.
func TestRoundsOfBackupMistakeAndRecovery(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			r := newRounds(t, seed)
			// Each kind of recovery follows each kind in some seed.
			for _, isFirstKind := range []bool{true, false, false, true} {
				r.runRound(isFirstKind == (seed%2 == 0))
			}
			r.broker.Stop()
			for _, p := range r.points {
				b := startRestored(t, p.target, p.id, roundsConfigs...)
				r.expectNoOpenTransaction(b)
				if got := describeRecords(readCommitted(t, b, roundsTopic)); !slices.Equal(got, p.served) {
					t.Errorf("restore point %s: got %q, want %q", p.id, got, p.served)
				}
				b.Stop()
			}
		})
	}
}

func newRounds(t *testing.T, seed uint64) *rounds {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	r := &rounds{t: t, ctx: ctx, random: rand.New(rand.NewPCG(seed, 0)), target: t.TempDir()}
	r.start(t.TempDir())
	run("topic", "create", roundsTopic, "-b", r.broker.Address()).expect(t, 0)
	r.producer, r.txnProducer = r.connect(), r.connect(kgo.TransactionalID("writer"))
	r.startConsumers()
	return r
}

func (r *rounds) start(dataDir string) {
	r.broker, r.dataDir = brokertest.Start(r.t, append(slices.Clone(roundsConfigs), "log.dirs="+dataDir)...), dataDir
	r.address.Store(r.broker.Address())
}

// connect returns a client that finds each recovered cluster at the address of the lost one.
func (r *rounds) connect(options ...kgo.Opt) *kgo.Client {
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, r.address.Load().(string))
	}
	return connect(r.t, r.broker, append(options, kgo.Dialer(dial), kgo.DefaultProduceTopic(roundsTopic),
		kgo.MetadataMinAge(20*time.Millisecond), kgo.FetchMaxWait(100*time.Millisecond), kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }))...)
}

func (r *rounds) runRound(usesSnapshot bool) {
	// The state to which the cluster will return has an open transaction.
	r.write(1 + r.random.IntN(20))
	r.catchUp(true)
	served, saved := r.served(), slices.Clone(r.acked)
	check(r.t, r.txnProducer.BeginTransaction())
	inTxn := r.produce(r.txnProducer, 2)
	point, recovered := r.backup(served), r.t.TempDir()
	if usesSnapshot {
		r.broker.Kill()
		check(r.t, os.CopyFS(recovered, os.DirFS(r.dataDir)))
		r.broker.Restart()
	}

	// All that follows is lost. The consumers read it, and have not committed when the cluster fails.
	check(r.t, r.txnProducer.EndTransaction(r.ctx, kgo.TryCommit))
	r.acked = append(r.acked, inTxn...)
	lost := 5 + r.random.IntN(20)
	r.write(lost)
	r.catchUp(false)
	r.trimByMistake()
	r.backup(r.served())
	r.broker.Kill()

	r.acked = saved
	if usesSnapshot {
		operate("recover-directory", "--data", recovered, "--set", smallJournal, "--yes").expect(r.t, 0)
	} else {
		run("restore", "--from", point.target, "--point", point.id, "--data", recovered, "--set", smallJournal).expect(r.t, 0)
		r.target = r.t.TempDir() // the cluster has a new ID
	}
	r.start(recovered)
	r.expectNoOpenTransaction(r.broker)
	r.replaceFencedProducer()

	// The new records either end below the lost positions, or have reached their offsets.
	if r.random.IntN(3) == 0 {
		r.write(1)
		r.confirmIf(r.random.IntN(2) == 0)
	} else {
		r.write(2 * lost)
	}
	for _, c := range r.consumers {
		_ = c.commit() // only its effect matters
		c.expectNoSkip(readCommitted(r.t, r.broker, roundsTopic))
		if r.random.IntN(2) == 0 {
			c.restart()
		}
	}
	r.write(2 * lost)
	r.catchUp(true)
	r.confirmIf(r.random.IntN(2) == 0)
	r.backup(r.served())
}

func (r *rounds) confirmIf(isConfirmed bool) {
	if isConfirmed {
		operate("cluster", "confirm-recovery", "--yes", "-b", r.broker.Address()).expect(r.t, 0)
	}
}

// produce writes n values that no history has had, and returns them.
func (r *rounds) produce(client *kgo.Client, n int) (values []string) {
	r.t.Helper()
	var records []*kgo.Record
	for range n {
		r.written++
		values = append(values, fmt.Sprint("v", r.written))
		records = append(records, kgo.StringRecord(values[len(values)-1]))
	}
	check(r.t, client.ProduceSync(r.ctx, records...).FirstErr())
	return values
}

func (r *rounds) write(n int) { r.acked = append(r.acked, r.produce(r.producer, n)...) }

// replaceFencedProducer requires that the old transactional producer commits nothing.
func (r *rounds) replaceFencedProducer() {
	check(r.t, r.txnProducer.BeginTransaction())
	if r.txnProducer.ProduceSync(r.ctx, kgo.StringRecord("fenced")).FirstErr() == nil {
		r.t.Fatal("a transactional producer of the lost history has written a record")
	}
	r.txnProducer.Close()
	r.txnProducer = r.connect(kgo.TransactionalID("writer"))
}

// trimByMistake deletes a random part of the topic, but not its last record.
func (r *rounds) trimByMistake() {
	records := readCommitted(r.t, r.broker, roundsTopic)
	deleted := 1 + r.random.IntN(len(records)-1)
	var before kadm.Offsets
	before.AddOffset(roundsTopic, 0, records[deleted].Offset, -1)
	responses, err := kadm.NewClient(r.producer).DeleteRecords(r.ctx, before)
	check(r.t, err)
	check(r.t, responses.Error())
	r.acked = r.acked[deleted:]
}

func describeRecords(records []*kgo.Record) (lines []string) {
	for _, record := range records {
		lines = append(lines, fmt.Sprintf("%s@%d", record.Value, record.Offset))
	}
	return lines
}

// served returns the committed records, which must be the acknowledged ones.
func (r *rounds) served() []string {
	r.t.Helper()
	records := readCommitted(r.t, r.broker, roundsTopic)
	if !slices.EqualFunc(records, r.acked, func(got *kgo.Record, want string) bool { return string(got.Value) == want }) {
		r.t.Fatalf("records: got %q, want %q", describeRecords(records), r.acked)
	}
	return describeRecords(records)
}

func (r *rounds) backup(served []string) servedPoint {
	r.t.Helper()
	taken := run("backup", "--to", r.target, "-b", r.broker.Address(), "--output", "json").expect(r.t, 0)
	r.points = append(r.points, servedPoint{r.target, taken.Point, served})
	return r.points[len(r.points)-1]
}

// expectNoOpenTransaction is for a broker that has just become ready.
func (r *rounds) expectNoOpenTransaction(b *brokertest.Broker) {
	r.t.Helper()
	client := connect(r.t, b)
	defer client.Close()
	stable, err := kadm.NewClient(client).ListCommittedOffsets(r.ctx, roundsTopic)
	check(r.t, err)
	ends, err := kadm.NewClient(client).ListEndOffsets(r.ctx, roundsTopic)
	check(r.t, err)
	if got, want := stable[roundsTopic][0].Offset, ends[roundsTopic][0].Offset; got != want || want <= 0 {
		r.t.Fatalf("last stable offset of a ready broker: got %d, want %d", got, want)
	}
}

func (r *rounds) catchUp(commits bool) {
	for _, c := range r.consumers {
		c.catchUp(commits)
	}
}
