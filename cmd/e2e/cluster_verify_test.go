//go:build e2e

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/core/record"
)

// Broker 3 has another record than the others, in a batch with a valid checksum.
func TestVerifyAndReplaceAReplica(t *testing.T) {
	t.Parallel()
	c := newCluster(t, smallJournal, "min.insync.replicas=2").start(1, 2, 3)
	c.createTopic("orders", 1, 3)
	p := newProcedure(t, c.node(1))
	producer := c.client(kgo.ProducerBatchCompression(kgo.NoCompression()))
	p.acked["orders"] = []string{"right"}
	for i := range 30 { // checkpoints have a copy of a log's last block, and its newest placement checksums
		p.acked["orders"] = append(p.acked["orders"], fmt.Sprint(i, strings.Repeat("x", 100_000)))
	}
	for _, value := range p.acked["orders"] {
		must(t, producer.ProduceSync(testContext(t), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr())
	}
	p.run("cluster", "verify")

	c.stop(3)
	requireCLI(t, cli.ExitFailure, "1 inconclusive", "cluster", "verify", "--retries", "0", "-b", p.via.address())
	segment := filepath.Join(c.dataDir(3), "orders-0", fmt.Sprintf("%020d.log", 0))
	log := bytes.Replace([]byte(readFile(segment)), []byte("right"), []byte("wrong"), 1)
	h, err := record.ParseHeader(log)
	must(t, err)
	copy(log, h.Append(nil, log[record.HeaderBytes:h.Length]))
	must(t, os.WriteFile(segment, log, 0o600))
	must(t, os.Remove(strings.TrimSuffix(segment, ".log")+".checksums")) // they would reveal the change
	c.start(3).await("a full ISR", isInSync, "orders")

	report := requireCLI(t, cli.ExitViolation, "1 differ", "cluster", "verify", "-b", p.via.address())
	saved := requireCLI(t, exitOK, "", "dump-log", segment, "--output", "records")
	if !strings.Contains(report, "differ at offset 0\n") || !strings.Contains(saved, "wrong") {
		t.Fatalf("got the report %q and the records %.200q, want offset 0 in both", report, saved)
	}
	for _, m := range regexp.MustCompile(`(?:keep broker [12],[12]|again): barnabas (.*)`).FindAllStringSubmatch(report, -1) {
		p.run(append(strings.Fields(m[1]), "--yes")...)
	}
	c.await("a full ISR", isInSync, "orders")
	p.run("cluster", "verify")
	p.run("cluster", "reassign", "orders:0", "--to", "3", "-r", "1", "--allow", "min-isr", "--yes")
	p.verify()
}

func TestVerifySkipsEvictedOffsets(t *testing.T) {
	t.Parallel()
	c := newCluster(t, smallJournal, "remote.log.storage.system.enable=true", "remote.log.manager.task.interval.ms=100",
		"remote.log.storage.url=file://"+t.TempDir()).start(1, 2, 3)
	c.createTopic("events", 1, 3, "remote.storage.enable=true", "local.retention.ms=500")
	p := newProcedure(t, c.node(1))
	p.produce("events")
	reports := func(text string) bool { return strings.Contains(p.run("cluster", "verify", "--output", "json"), text) }
	waitFor(t, c, "the eviction", func() bool { return reports(`"skipped_offsets":500`) })
	p.run("topic", "alter", "events", "--set", "local.retention.ms=3600000")
	p.produce("events")
	if !reports(`"compared_offsets":500,"skipped_offsets":500`) {
		t.Error("the local offsets were not compared")
	}
}
