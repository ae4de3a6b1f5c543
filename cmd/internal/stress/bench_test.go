package stress

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

// BenchmarkCheckHour parses and checks a generated history with the operations of an hour at the
// default rate. The memory is all that the process has obtained from the operating system.
func BenchmarkCheckHour(b *testing.B) {
	file, err := os.Create(filepath.Join(b.TempDir(), "history"))
	if err != nil {
		b.Fatal(err)
	}
	out := bufio.NewWriter(file)
	g := &generator{out: out, offsets: map[string]int{}}
	g.generate(time.Hour)
	if err := errors.Join(out.Flush(), file.Close()); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		r := newResult("bench")
		r.Seconds = time.Hour.Seconds()
		if err := r.check(file.Name()); err != nil || r.Verdict != holds {
			b.Fatalf("%v\n%s", err, r.Details())
		}
	}
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	b.ReportMetric(float64(memory.Sys>>20), "MiB")
	b.ReportMetric(float64(g.lines), "lines")
	if memory.Sys > 1<<30 || b.Elapsed() > time.Duration(b.N)*time.Minute {
		b.Errorf("got %d MiB and %v, want at most 1 GiB and a minute", memory.Sys>>20, b.Elapsed()/time.Duration(b.N))
	}
}

// generator writes a history in rounds. Each has the workloads' shares of 30 records.
type generator struct {
	out                           io.Writer
	now                           int64
	lines, transactions, sessions int
	offsets                       map[string]int
}

const (
	roundRecords        = 30
	generatedPartitions = 3
	sendsPerPartition   = 5
)

var transactedTopics = []string{"transactions", "compaction"}

func (g *generator) add(format string, arguments ...any) {
	fmt.Fprintf(g.out, format+"\n", arguments...)
	g.lines++
	g.now += 1000
}

func (g *generator) generate(duration time.Duration) {
	g.add("barnabas-history 1\nshare-group 30000000000 5 read_committed\ntxn-producer 0 id 0")
	for client, class := range []string{"idempotent", "idempotent", "consumer", "consumer", "consumer", "consumer"} {
		g.add("client %d %s", client, class)
	}
	for p := range generatedPartitions {
		g.add("partition %d producers-%[1]d", p)
		for t, topic := range transactedTopics {
			g.add("txn-reader %d %s-%d 0 read_committed", 4*p+2*t, topic, p)
			g.add("txn-reader %d %s-%d 0 read_uncommitted", 4*p+2*t+1, topic, p)
		}
	}
	for round := range int(duration.Seconds()) * defaultRate / roundRecords {
		g.now = int64(round) * roundRecords * int64(time.Second) / defaultRate
		for p := range generatedPartitions {
			g.produce(p, round*sendsPerPartition)
			g.setAndGet(fmt.Sprintf("compaction-%d/key-%d", p, round/4), round)
		}
		for t := range transactedTopics {
			g.transact(t, "commit")
			g.transact(t, "abort")
		}
		for _, group := range []string{"classic-groups", "consumer-groups"} {
			g.setAndGet(fmt.Sprintf("%s/producers-%d", group, round%generatedPartitions), round)
		}
	}
	g.add("txn-complete")
}

// produce adds overlapping sends, and polls for the live reader, both groups and the final reader.
func (g *generator) produce(p, first int) {
	runs := ""
	for offset := first; offset < first+sendsPerPartition; offset++ {
		run := fmt.Sprintf(" %d.%d@%[2]d", offset%2, offset)
		g.add("send %d %d %d %d ok%s", offset%2, p, g.now, g.now+int64(time.Millisecond), run)
		g.deliver(fmt.Sprint("producers-", p), offset, 1)
		runs += run
	}
	for client := 2; client <= 5; client++ {
		g.add("poll %d %d %d %[3]d ok from=%d%s", client, p, g.now, first, runs)
	}
}

func (g *generator) transact(topic int, end string) {
	g.add("txn %d 0 %d %s %[2]d ok", g.transactions, g.now, end)
	for p := range generatedPartitions {
		partition, reader := fmt.Sprintf("%s-%d", transactedTopics[topic], p), 4*p+2*topic
		g.offsets[partition] += 2
		record := fmt.Sprintf("%d.%d@%d", g.transactions, p, g.offsets[partition])
		g.add("txn-write %s %s", record, partition)
		g.add("txn-read %d %d %s final", reader+1, g.now, record)
		if end == "commit" {
			g.add("txn-read %d %d %s", reader, g.now, record)
			g.add("txn-read %d %d %s final", reader, g.now, record)
			if topic == 0 {
				g.deliver(partition, g.offsets[partition], 1)
			}
		}
	}
	g.transactions++
}

func (g *generator) deliver(partition string, offset, count int) {
	g.sessions++
	delivery, ack := fmt.Sprintf("%d %s %d", g.sessions, partition, offset), "accept"
	if g.sessions%10 == 0 {
		ack = "release"
	}
	g.add("share-acquire %d %s %[1]d %[3]d e0", g.now, delivery, count)
	g.add("share-ack %d %s %s", g.now, delivery, ack)
	g.add("share-ack-ok %d %s", g.now, delivery)
	if ack == "release" {
		g.add("share-alive %d %d %[1]d", g.now, g.sessions)
		g.deliver(partition, offset, count+1)
	}
}

func (g *generator) setAndGet(key string, value int) {
	g.add("set 2 %d %[1]d ok %s=%d", g.now, key, value)
	g.add("get 2 %d %[1]d ok %s=%d", g.now, key, value)
}
