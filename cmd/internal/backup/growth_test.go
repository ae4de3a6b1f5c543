package backup_test

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

const (
	fewBackups, manyBackups = 5, 50

	// growthMargin allows for the indexes, which list each chunk a logarithmic number of times.
	growthMargin = 1.1
	// maxBackupAllocation bounds a backup's memory, because it exceeds its heap at any time.
	maxBackupAllocation = 256 << 20
)

// cost is that of one command. Its allocations include those of the broker and the S3 server.
type cost struct {
	requests, allocated int64
	duration            time.Duration
}

// growth describes an archive in which each partition got one record between backups.
type growth struct {
	partitions, backups      int
	recordBytes, storedBytes int64
	costs                    map[string]cost
}

var measuredCommands = []string{"backup", "list", "verify", "restore", "prune"}

// measureGrowth returns the growth after fewBackups and after manyBackups.
func measureGrowth(t testing.TB, partitions int) (results []growth) {
	b, s3, random := brokertest.Start(t), startS3(t), rand.NewChaCha8([32]byte{})
	client := connect(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	_, err := kadm.NewClient(client).CreateTopic(t.Context(), int32(partitions), 1, nil, "events")
	check(t, err)
	for backups := 1; backups <= manyBackups; backups++ {
		records := make([]*kgo.Record, partitions)
		for i := range records {
			records[i] = &kgo.Record{Topic: "events", Partition: int32(i), Value: make([]byte, 500)}
			_, _ = random.Read(records[i].Value) // it does not fail
		}
		check(t, client.ProduceSync(t.Context(), records...).FirstErr())
		g := growth{partitions: partitions, backups: backups, costs: map[string]cost{}}
		measure := func(name string, args ...string) result {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			requests, began := s3.requests.Load(), time.Now()
			r := s3.run(args...).expect(t, 0)
			runtime.ReadMemStats(&after)
			g.costs[name] = cost{s3.requests.Load() - requests, int64(after.TotalAlloc - before.TotalAlloc), time.Since(began)}
			return r
		}
		g.recordBytes = measure("backup", "backup", "--to", s3Location, "-b", b.Address(), "--output", "json").Bytes
		if backups != fewBackups && backups != manyBackups {
			continue
		}
		g.storedBytes = directoryBytes(t, s3.dir)
		measure("list", "backup", "list", "--from", s3Location)
		measure("verify", "backup", "verify", "--from", s3Location)
		measure("restore", "restore", "--from", s3Location, "--point", "latest", "--data", t.TempDir(), "--set", smallJournal)
		measure("prune", "backup", "prune", "--from", s3Location, "--keep", fmt.Sprint(backups), "--yes")
		results = append(results, g)
	}
	return results
}

func directoryBytes(t testing.TB, dir string) (sum int64) {
	check(t, filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			sum += info.Size()
		}
		return err
	}))
	return sum
}

// checkGrowth requires that no count grows faster than partitions times backups, as the records do.
func checkGrowth(t testing.TB, small, large growth) {
	limit := growthMargin * float64(large.partitions*large.backups) / float64(small.partitions*small.backups)
	compare := func(name string, from, to int64) {
		if factor := float64(to) / float64(from); factor > limit {
			t.Errorf("%s from %d × %d to %d × %d: got a factor of %.1f, want at most %.1f",
				name, small.partitions, small.backups, large.partitions, large.backups, factor, limit)
		}
	}
	compare("stored bytes", small.storedBytes, large.storedBytes)
	for _, name := range measuredCommands {
		compare("requests of "+name, small.costs[name].requests, large.costs[name].requests)
		compare("allocations of "+name, small.costs[name].allocated, large.costs[name].allocated)
	}
	if c := large.costs["backup"]; c.requests > 30 || c.allocated > maxBackupAllocation {
		t.Errorf("a backup of %d partitions makes %d requests and allocates %d bytes", large.partitions, c.requests, c.allocated)
	}
}

func TestCostFollowsTheBytes(t *testing.T) {
	results := measureGrowth(t, 40)
	checkGrowth(t, results[0], results[1])
}

// BenchmarkGrowth prints the table in docs/BACKUP.md. It checks the counts, but not the times.
func BenchmarkGrowth(b *testing.B) {
	all := append(measureGrowth(b, 200), measureGrowth(b, 2000)...)
	for _, pair := range [][2]int{{0, 1}, {2, 3}, {0, 2}, {1, 3}} {
		checkGrowth(b, all[pair[0]], all[pair[1]])
	}
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "\npartitions × backups\trecords, MB\tstored, MB\t%s", strings.Join(measuredCommands, "\t"))
	for _, g := range all {
		fmt.Fprintf(table, "\n%d × %d\t%.1f\t%.1f", g.partitions, g.backups, float64(g.recordBytes)/1e6, float64(g.storedBytes)/1e6)
		for _, name := range measuredCommands {
			c := g.costs[name]
			fmt.Fprintf(table, "\t%d requests, %d MiB, %.1f s", c.requests, c.allocated>>20, c.duration.Seconds())
		}
	}
	check(b, table.Flush())
	b.Log(text.String())
}
