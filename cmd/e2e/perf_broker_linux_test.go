//go:build e2e

package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sys/unix"
)

var (
	figuresMB     = flag.Int("figures.megabytes", 1024, "how much data the larger data directories hold")
	figuresRounds = flag.Int("figures.rounds", 3, "how often each kind of start is measured; the median is shown")
	figuresAcks   = flag.Int("figures.acks", 4000, "how many acknowledgements are measured in each row")
	figuresSettle = flag.Duration("figures.settle", 25*time.Second, "how long write-back and retention run before the measurement")
	figuresDir    = flag.String("figures.folder", "", "where to create the data directories (default: a temporary one)")
)

// BenchmarkRealFigures measures startup time and produce latency for docs/SIZING.md (just
// perf-broker). Run it on an idle machine.
func BenchmarkRealFigures(b *testing.B) {
	b.Run("ready", benchmarkStartup)
	b.Run("latency", benchmarkLatency)
}

func benchDir(t testing.TB) string {
	t.Helper()
	if *figuresDir == "" {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp(*figuresDir, "figures-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// benchmarkStartup measures the time from exec to the ready file after a kill -9 under load, and
// after a second kill as soon as the broker is ready. It also reports bytes written per byte
// acknowledged.
func benchmarkStartup(t *testing.B) {
	fmt.Printf("\n%8s %10s %10s %10s %12s %12s %18s %6s\n",
		"MB", "partitions", "acked MB/s", "peak RSS", "ready", "ready again", "written per acked", "load")
	for _, c := range []struct{ megabytes, partitions int }{
		{*figuresMB / 16, 1}, {*figuresMB, 1}, {*figuresMB / 16, 1000}, {*figuresMB, 1000},
	} {
		var first, again []time.Duration
		var rate, written, rss float64
		for range *figuresRounds {
			dir := benchDir(t)
			b := startBroker(t, dir)
			createRetentionTopic(t, b, "load", c.partitions)
			start := time.Now()
			acked := produceBytes(t, b, "load", c.partitions, int64(c.megabytes)<<20)
			rate = float64(acked) / 1e6 / time.Since(start).Seconds()
			written = float64(b.Usage().Written) / float64(acked)
			rss = float64(b.Memory("VmHWM")) / (1 << 20)
			b.Kill()
			b = startBroker(t, dir)
			first = append(first, b.startupTime)
			b.Kill()
			b = startBroker(t, dir)
			again = append(again, b.startupTime)
			b.Kill()
			os.RemoveAll(dir)
		}
		fmt.Printf("%8d %10d %10.0f %7.0f MB %12v %12v %18.2f %6s\n", c.megabytes, c.partitions, rate, rss,
			quantile(first, 500).Round(time.Millisecond), quantile(again, 500).Round(time.Millisecond), written, loadAverage())
	}
}

// loadAverage returns the one-minute load average, which shows whether a result was measured on a
// busy machine.
func loadAverage() string {
	one, _, _ := strings.Cut(readFile("/proc/loadavg"), " ")
	return one
}

// createRetentionTopic creates a topic that rolls a segment every five seconds and retains ten
// seconds.
func createRetentionTopic(t testing.TB, b *broker, topic string, partitions int) {
	t.Helper()
	createTopic(t, b, topic, partitions, 1, "segment.bytes=8388608", "segment.ms=5000", "retention.ms=10000", "file.delete.delay.ms=1000")
}

// produceBytes produces across the partitions until the given number of bytes is acknowledged, and
// returns that count. Buffered records are still in flight when it returns.
func produceBytes(t testing.TB, b *broker, topic string, partitions int, bytes int64) int64 {
	t.Helper()
	c := newClient(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5*time.Millisecond),
		kgo.MaxBufferedRecords(20_000), kgo.RecordRetries(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	var acked atomic.Int64
	value := make([]byte, 1024)
	for i := range value {
		value[i] = byte(rand.Uint32())
	}
	for i := 0; acked.Load() < bytes; i++ {
		r := &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: value}
		c.Produce(context.Background(), r, func(_ *kgo.Record, err error) {
			if err == nil {
				acked.Add(int64(len(value)))
			}
		})
	}
	return acked.Load()
}

// benchmarkLatency measures single-record produce latency while write-back, checkpoints and
// retention are in a steady state. For comparison it measures synced 4 KiB writes to the device at
// the same time.
func benchmarkLatency(t *testing.B) {
	fmt.Printf("\n%10s %10s %10s %12s %12s %12s %6s\n", "durability", "partitions", "", "p50", "p99", "p99.9", "load")
	for _, c := range []struct {
		partitions int
		durability string
	}{{1, "fsync"}, {1000, "fsync"}, {1, "replicated"}, {1000, "replicated"}} {
		partitions := c.partitions
		dir := benchDir(t)
		b := startBroker(t, dir, "--set", "durability="+c.durability, "--set", "journal.checkpoint.bytes=8388608", "--set", "journal.max.bytes=268435456",
			"--set", "log.retention.check.interval.ms=1000", "--set", "log.initial.task.delay.ms=1000")
		createRetentionTopic(t, b, "steady", partitions)
		produceBytes(t, b, "steady", partitions, 256<<20) // wraps the journal several times
		stop, background := make(chan struct{}), sync.WaitGroup{}
		background.Go(func() { produceSteadily(t, b, partitions, stop) })
		time.Sleep(*figuresSettle)
		acks, device := measureLatencies(t, b, dir)
		checkRetention(t, b, partitions)
		close(stop)
		background.Wait()
		b.Kill()
		for _, row := range []struct {
			name string
			took []time.Duration
		}{{"ack", acks}, {"device", device}} {
			fmt.Printf("%10s %10d %10s %12v %12v %12v\n", c.durability, partitions, row.name, quantile(row.took, 500), quantile(row.took, 990), quantile(row.took, 999))
		}
		fmt.Printf("%10s %10d %10s %11.2fx %11.2fx %11.2fx %6s\n", c.durability, partitions, "ratio",
			quantileRatio(acks, device, 500), quantileRatio(acks, device, 990), quantileRatio(acks, device, 999), loadAverage())
		os.RemoveAll(dir)
	}
}

// checkRetention verifies that retention was deleting segments during the measurement.
func checkRetention(t testing.TB, b *broker, partitions int) {
	t.Helper()
	starts, err := kadm.NewClient(newClient(t, b)).ListStartOffsets(testContext(t), "steady")
	must(t, err)
	moved := 0
	starts.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			moved++
		}
	})
	if moved < partitions/2+1 {
		t.Errorf("retention moved the start of %d of %d partitions: this is not its steady state", moved, partitions)
	}
}

// produceSteadily sends 8 MB/s across all partitions, to keep write-back and retention busy.
func produceSteadily(t testing.TB, b *broker, partitions int, stop chan struct{}) {
	c := newClient(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(5*time.Millisecond),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	value := make([]byte, 1024)
	next := time.NewTicker(time.Millisecond)
	defer next.Stop()
	for i := 0; ; {
		select {
		case <-stop:
			return
		case <-next.C:
			for range 8 {
				c.Produce(context.Background(), &kgo.Record{Topic: "steady", Partition: int32(i % partitions), Value: value}, nil)
				i++
			}
		}
	}
}

// measureLatencies alternates an acknowledged record with a synced write to a file of the same file
// system.
func measureLatencies(t testing.TB, b *broker, dir string) (acks, device []time.Duration) {
	t.Helper()
	createRetentionTopic(t, b, "one", 1)
	c := newClient(t, b)
	name := filepath.Join(filepath.Dir(dir), "device-"+filepath.Base(dir))
	descriptor, err := unix.Open(name, unix.O_RDWR|unix.O_CREAT|unix.O_DIRECT|unix.O_DSYNC, 0o600)
	must(t, err)
	defer os.Remove(name)
	defer unix.Close(descriptor)
	memory, err := unix.Mmap(-1, 0, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	must(t, err)
	for i := range 4096 { // preallocate by writing, as the journal does
		_, errWrite := unix.Pwrite(descriptor, memory, int64(i)*4096)
		err = errors.Join(err, errWrite)
	}
	for i := range *figuresAcks {
		start := time.Now()
		if errAck := c.ProduceSync(context.Background(), &kgo.Record{Topic: "one", Value: []byte("x")}).FirstErr(); errAck != nil {
			t.Fatal(errAck)
		}
		acks = append(acks, time.Since(start))
		start = time.Now()
		_, errWrite := unix.Pwrite(descriptor, memory, int64(i%4096)*4096)
		device = append(device, time.Since(start))
		err = errors.Join(err, errWrite)
	}
	must(t, err)
	return acks, device
}

func quantile(took []time.Duration, thousandths int) time.Duration {
	sorted := slices.Sorted(slices.Values(took))
	return sorted[min(len(sorted)*thousandths/1000, len(sorted)-1)].Round(time.Microsecond)
}

func quantileRatio(a, b []time.Duration, thousandths int) float64 {
	return float64(quantile(a, thousandths)) / float64(quantile(b, thousandths))
}
