//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/config"
)

// CI runs 20 rounds. To run more, use `just kill-loop 200` or:
//
//	go test -tags e2e ./cmd/e2e -run '^TestRealKill$' -count=1 -v -timeout 1h -kill.rounds 200 -kill.seed 0
var (
	killRounds = flag.Int("kill.rounds", 2, "how often TestRealKill kills the broker under load")
	killSeed   = flag.Uint64("kill.seed", 1, "the random seed; 0 picks one")
)

// longLivedWriters is the number of idempotent producers that run through all crashes, with batches
// in flight at each.
const longLivedWriters = 3

// fullVerifyInterval is the number of rounds between full verifications. The other rounds verify
// only new records.
const fullVerifyInterval = 10

// TestRealKill sends SIGKILL to a broker at random moments, under load and during recovery, always
// on the same data directory. After each restart it compares the logs with what was acknowledged.
// The page cache survives SIGKILL, so this tests recovery and detects acknowledgements sent before
// the write; TestPowerCut also loses the page cache.
func TestRealKill(t *testing.T) {
	t.Parallel()
	seed := *killSeed
	if seed == 0 {
		seed = rand.Uint64()
	}
	// The directory is kept for debugging if the test fails.
	dir, err := os.MkdirTemp("", "barnabas-kill-")
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("-kill.seed %d; the data is left in %s", seed, dir)
			return
		}
		_ = os.RemoveAll(dir)
	})
	k := newCrashLoop(t, seed, filepath.Join(dir, "data"), "fsync", "replicated")
	k.crash = func(b *broker) { b.Kill() }
	k.setUp()
	for round := range *killRounds {
		k.crashAndRestart()
		k.verify(round%fullVerifyInterval == 0)
	}
	k.finish()
	t.Log(k.summary("kills"))
	journal, _ := filepath.Glob(filepath.Join(k.dataDir, "journal-*.segment"))
	segments, _ := filepath.Glob(filepath.Join(k.dataDir, "*", "*.log"))
	t.Logf("left: journal from %s to %s, %d segments of partition logs",
		filepath.Base(journal[0]), filepath.Base(journal[len(journal)-1]), len(segments))
}

// crashLoop is a broker that is crashed repeatedly, and its producers.
type crashLoop struct {
	t                   *testing.T
	random              *rand.Rand
	dataDir             string
	listen              string
	journalSegmentBytes int
	durabilities        []string // each start picks one
	crash               func(*broker)
	dialer              kgo.Opt // the writers' custom dialer, or nil
	broker              *broker
	history             *history
	writers             []*writer // the writers that outlive crashes
	nextWriterID        int
	recoveryCrashes     int
	startupTimes        []time.Duration
}

// newCrashLoop returns a loop whose random choices derive from the seed.
func newCrashLoop(t *testing.T, seed uint64, dir string, durabilities ...string) *crashLoop {
	random := rand.New(rand.NewPCG(seed, 0))
	return &crashLoop{
		t: t, random: random, dataDir: dir, listen: fmt.Sprint("127.0.0.1:", freePorts(t, 1)[0]),
		journalSegmentBytes: 128 << 10 << random.IntN(4),
		durabilities:        durabilities, history: newHistory(t),
	}
}

// setUp starts the first broker, creates the topics, and starts the long-lived producers.
func (k *crashLoop) setUp() {
	k.t.Helper()
	k.startBroker()
	for _, topic := range killTopics {
		var configs []string
		if topic == retentionTopic {
			configs = []string{fmt.Sprint("retention.bytes=", retentionBytes)}
		}
		createTopic(k.t, k.broker, topic, killPartitions, 1, configs...)
	}
	for range longLivedWriters {
		k.startWriter(longLivedTopic, kgo.RequiredAcks(kgo.AllISRAcks()))
	}
	k.startWriter(retentionTopic, kgo.RequiredAcks(kgo.AllISRAcks()))
	k.startWriter(nonIdempotentTopic, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
	k.startWriter(nonIdempotentTopic, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks()))
}

// finish flushes the producers and verifies everything once more.
func (k *crashLoop) finish() {
	k.t.Helper()
	for _, w := range k.writers {
		w.finish(testContext(k.t))
	}
	k.verify(true)
	k.history.checkComplete(slices.DeleteFunc(k.writers, func(w *writer) bool { return w.topic == nonIdempotentTopic }))
	k.history.requireLinearizable()
}

// crashAndRestart crashes the broker under load, perhaps again during recovery, and restarts it.
func (k *crashLoop) crashAndRestart() {
	k.t.Helper()
	fresh := k.applyLoad()
	k.crash(k.broker)
	fresh.abandon()
	k.crashDuringRecovery()
	k.startBroker()
	k.startupTimes = append(k.startupTimes, k.broker.startupTime)
}

func (k *crashLoop) verify(whole bool) {
	k.t.Helper()
	for _, problem := range k.history.verify(k.broker, whole) {
		k.t.Error(problem)
	}
	if k.t.Failed() {
		k.history.requireLinearizable()
		k.t.FailNow()
	}
}

// summary returns the loop's statistics.
func (k *crashLoop) summary(what string) string {
	slices.Sort(k.startupTimes)
	deleted := int64(0)
	for _, l := range k.history.logs {
		deleted += l.startOffset
	}
	return fmt.Sprintf("%d %s under load, %d during recovery: %d records acknowledged, %d read, %d deleted by retention; ready again after %v at most, %v median",
		len(k.startupTimes), what, k.recoveryCrashes, k.history.ackedCount(), k.history.readCount, deleted, slices.Max(k.startupTimes), k.startupTimes[len(k.startupTimes)/2])
}

// startArgs returns random flags for the next start. All sizes are small, so that the journal
// wraps, partition logs are written back and rolled, and retention deletes segments. The durability
// mode may change at any start.
func (k *crashLoop) startArgs() []string {
	args := []string{"--listen", k.listen}
	for _, setting := range []struct{ name, value string }{
		{"durability", k.durabilities[k.random.IntN(len(k.durabilities))]},
		{"disk.backend", []string{"posix", "io_uring"}[k.random.IntN(2)]},
		{"journal.segment.bytes", fmt.Sprint(k.journalSegmentBytes)},
		{"message.max.bytes", fmt.Sprint(k.journalSegmentBytes / 2)},
		{"journal.commit.max.bytes", fmt.Sprint(k.journalSegmentBytes / 2)},
		{"journal.checkpoint.bytes", fmt.Sprint(64 << 10 << k.random.IntN(6))},
		{"internal.log.segment.bytes", fmt.Sprint(48 << 10 << k.random.IntN(3))}, // larger than any batch
		{"log.retention.check.interval.ms", "100"},
		{"log.initial.task.delay.ms", "0"},
		{"log.segment.delete.delay.ms", "50"},
		{"open.files.max", fmt.Sprint(16 << k.random.IntN(4))},
		{"large.append.bytes", fmt.Sprint(k.random.IntN(2))}, // all appends take the large-append path, or none
	} {
		if hasConfig(setting.name) {
			args = append(args, "--set", setting.name+"="+setting.value)
		}
	}
	return args
}

// hasConfig reports whether the broker defines the config.
func hasConfig(name string) bool {
	return slices.ContainsFunc(config.Rows(), func(r config.Row) bool { return r.Name == name })
}

func (k *crashLoop) startBroker() {
	k.t.Helper()
	k.broker = startBroker(k.t, k.dataDir, k.startArgs()...)
}

func (k *crashLoop) startWriter(topic string, options ...kgo.Opt) *writer {
	if k.dialer != nil {
		options = append(options, k.dialer)
	}
	w := newWriter(k.t, k.history, k.broker, k.nextWriterID, topic, options...)
	k.nextWriterID++
	if topic != shortLivedTopic {
		k.writers = append(k.writers, w)
	}
	return w
}

// applyLoad starts a producer that lives until the next crash, waits until records are being
// acknowledged, and then sleeps for a random time.
func (k *crashLoop) applyLoad() (fresh *writer) {
	k.t.Helper()
	fresh = k.startWriter(shortLivedTopic)
	before := k.history.ackedCount()
	waitFor(k.t, k.broker, "progress", func() bool { return k.history.ackedCount() >= before+200 && fresh.acked.Load() > 0 })
	time.Sleep(time.Duration(k.random.Int64N(int64(200 * time.Millisecond))))
	if k.random.IntN(2) == 0 {
		fresh.abandon() // its last batches are in flight when the broker dies
	}
	return fresh
}

// crashDuringRecovery, with probability one half, starts and crashes the broker one or more times
// without waiting for it to be ready.
func (k *crashLoop) crashDuringRecovery() {
	k.t.Helper()
	for k.random.IntN(2) == 0 {
		b := launchBroker(k.t, k.dataDir, k.startArgs()...)
		time.Sleep(time.Duration(k.random.Int64N(int64(100 * time.Millisecond))))
		if b.HasExited() {
			k.t.Fatalf("the broker exited with code %d:\n%s", b.waitExit(k.t), b.stderr())
		}
		k.crash(b)
		k.recoveryCrashes++
	}
}
