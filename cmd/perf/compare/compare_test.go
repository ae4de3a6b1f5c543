//go:build linux

package main

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestParseIOCalls(t *testing.T) {
	const trace = `71 read(9<socket:[5]>, ""..., 4096) = 170
72 epoll_pwait(4<anon_inode:[eventpoll]>,  <unfinished ...>
71 write(5<anon_inode:[eventfd]>, ""..., 8) = 8
71 fdatasync(8</data/journal-1.segment> <unfinished ...>
72 --- SIGURG {si_signo=SIGURG} ---
71 <... fdatasync resumed>) = 0
`
	if got := parseIOCalls(trace); got != 2 {
		t.Errorf("got %v, want 2", got)
	}
}

func TestParseProcessStat(t *testing.T) {
	parent, isKernel, cpu := parseProcessStat([]byte("7 (a) 1 (b) S 3 7 7 0 -1 4194560 9 9 9 9 100 200 300 400 20 0 1"))
	if parent != 3 || isKernel || cpu != 10 {
		t.Errorf("got parent %d, kernel thread %v, %v s, want 3, false, 10 s", parent, isKernel, cpu)
	}
	if _, isKernel, _ := parseProcessStat([]byte("9 (kworker/0:1) I 2 0 0 0 -1 69238880 0 0 0 0 0 5 0 0 20 0 1")); !isKernel {
		t.Error("a kernel thread was not recognized")
	}
}

func TestBounds(t *testing.T) {
	rows := roundsOf("lone-io", fsync, ioCalls, 4, 4, 5)
	for text, want := range map[string]string{
		"lone-io:file and socket calls per record=5":   "",
		"lone-io:file and socket calls per record=4.5": "got 4.00 (4.00–5.00), want at most 4.5",
		"lone-io:allocations per operation=9":          "got –",
		"lone-io:CPU s/GB=9":                           "want ROW:COUNT=BOUND",
		"other:allocations per operation=9":            "want ROW:COUNT=BOUND",
	} {
		bounds, err := parseBounds([]string{text})
		if err == nil {
			err = checkBounds(io.Discard, bounds, rows)
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestSelection(t *testing.T) {
	for _, c := range []struct {
		flags       systemFlags
		loads, want string
	}{
		{systemFlags{}, "backlog,keyed", "Kafka: keyed 1m\nfsync: keyed 1m\nreplicated: 1m\n"},
		{systemFlags{before: "old", only: []string{replicated}}, "keyed", "replicated: keyed\nreplicated before: keyed\n"},
		{systemFlags{also: []string{"0.6=old"}, only: []string{fsync}}, "first,tls", "fsync: first tls\nfsync 0.6: first\n"},
		{systemFlags{also: []string{"old"}}, "all", `--also "old": want NAME=BINARY`},
		{systemFlags{only: []string{"other"}}, "all", `unknown system "other"`},
		{systemFlags{}, "volume-readers", "Kafka: volume-1m\nfsync: volume-1m\nreplicated: volume-1m\n"},
		{systemFlags{only: []string{kafka}}, "volume-cluster", "Kafka: volume-cluster-16k volume-cluster-10 volume-catch-up\n"},
		{systemFlags{}, "keyed,", `unknown load ""`},
	} {
		o := options{duration: time.Second}
		err := o.parse([]string{t.TempDir() + "/data", "1", c.loads}, c.flags, nil)
		got := o.describe()
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestRunContinuesAfterAFailure(t *testing.T) {
	dir := t.TempDir()
	o := &options{dir: dir, rowsFile: dir + "/rows", rounds: 2, systems: []system{{mode: fsync, binary: dir + "/missing"}}}
	p := &phase{options: o, brokers: 1, selected: loads[:2], deadline: time.Now().Add(time.Hour)}
	for range 2 { // the second run replaces the results of the first
		errRun := p.measure(t.Context())
		results, err := readResults([]string{o.rowsFile})
		if errRun == nil || err != nil || len(filter(results, result.hasFailed)) != 4 {
			t.Errorf("got %v and the errors %v and %v, want four failed results", results, errRun, err)
		}
	}
}

func TestRawConsumerChecksOffsets(t *testing.T) {
	batch := smallBatches.newBatch()
	response := kmsg.FetchResponse{Version: 11, Topics: []kmsg.FetchResponseTopic{{
		Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 30, RecordBatches: slices.Concat(batch, batch[:100])}},
	}}}
	for _, from := range []int64{0, 1} {
		c := &rawConsumer{trial: &trial{topic: "t", bytes: new(atomic.Int64)}, offsets: []int64{from}}
		c.reader = bufio.NewReader(bytes.NewReader(response.AppendTo(make([]byte, 8))))
		_, isBehind := c.readResponse()
		isAccepted := c.err == nil && isBehind && c.offsets[0] == 15 && c.bytes.Load() == int64(len(batch))
		if isAccepted != (from == 0) {
			t.Errorf("from offset %d: got offset %d, %d bytes and error %v", from, c.offsets[0], c.bytes.Load(), c.err)
		}
	}
}
