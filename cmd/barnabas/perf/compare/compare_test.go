//go:build linux

package main

import (
	"context"
	"errors"
	"io"
	"math"
	"strings"
	"testing"
	"time"
)

func TestIsSteady(t *testing.T) {
	for _, c := range []struct {
		totals []float64
		want   bool
	}{
		{[]float64{0, 100, 200, 300, 400, 500}, false},
		{[]float64{0, 10, 50, 150, 250, 352, 454}, true},
		{[]float64{0, 10, 50, 150, 250, 360, 470}, false},
		{[]float64{0, 100, 200, 300, 400, 400, 400}, false},
	} {
		if got := isSteady(c.totals); got != c.want {
			t.Errorf("isSteady(%v): got %v, want %v", c.totals, got, c.want)
		}
	}
}

func TestParseConsumerProgress(t *testing.T) {
	const out = `time, threadId, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec
2026-01-01 10:00:00:000, 0, 0.1, 0.1, 100, 100.0, 0, 1000, 0.1, 100.0
2026-01-01 10:00:09:500, 0, 2.0, 0.2, 2000, 200.0, 0, 9500, 0.2, 200.0
2026-01-01 10:00:12:000, 0, 4.4, 1.0, 4500, 1000.0, 0, 2500, 1.0, 1000.0
`
	if v, err := parseConsumerProgress(out, 5000); err != nil || v[megabytes] != 1.024 || v[window] != 2.5 {
		t.Errorf("got %v, %v, want 1.024 MB/s in 2.5 s", v, err)
	}
	if _, err := parseConsumerProgress(out+"WARNING: Exiting before consuming the expected number of records", 5000); err == nil {
		t.Error("missing records were not reported")
	}
	if _, err := parseConsumerProgress(out, 12_000); err == nil {
		t.Error("a single line of progress gave a rate")
	}
}

func TestParsePerf(t *testing.T) {
	const report = "2900,,raw_syscalls:sys_enter,1342515,100.00,,\n0,,context-switches:u,1342515,100.00,,\n"
	if n, err := parsePerfCount(report, systemCallEvent); err != nil || n != 2900 {
		t.Errorf("system calls: got %v, %v, want 2900", n, err)
	}
	if _, err := parsePerfCount(report, contextSwitchEvent); err == nil {
		t.Error("a count that excludes the kernel was accepted")
	}
	const others = "\n\t1 runtime.futex\n\n\t2 runtime.sysmon\n\n"
	const loop = "\t3 write\n\t4 barnabas/net/host.(*Host).step\n\n\t5 barnabas/core/task.(*Task).run\n\n"
	if percent, err := parseLoopPercent(others + loop); err != nil || percent != 50 {
		t.Errorf("loop: got %v, %v, want 50", percent, err)
	}
	if _, err := parseLoopPercent(others); err == nil {
		t.Error("a profile without the loop was accepted")
	}
}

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
	l, _ := findLoad("lone-io")
	rows := []row{{Load: l.title(), Values: values{ioCalls: 4}}, {Load: l.title(), Values: values{ioCalls: 4}}, {Load: l.title(), Values: values{ioCalls: 5}}}
	for text, want := range map[string]string{
		"lone-io:file and socket calls per record=5":   "",
		"lone-io:file and socket calls per record=4.5": "got 4.00 (4.00–5.00), want at most 4.5",
		"lone-io:allocations per record=9":             "got –",
		"lone-io:CPU s/GB=9":                           "want ROW:COUNT=BOUND",
		"other:allocations per record=9":               "want ROW:COUNT=BOUND",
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

// TestBounded checks that a load that hangs is abandoned at the limits of time and of disk use.
func TestBounded(t *testing.T) {
	hang := func(context.Context) (values, error) { <-t.Context().Done(); return nil, nil }
	c := &cluster{options: &options{dir: t.TempDir(), maxDiskGB: 1}, ctx: t.Context()}
	if _, err := c.bounded(time.Millisecond, hang); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
	c.freeAtStart = math.Inf(1)
	if _, err := c.bounded(time.Minute, hang); err == nil || !strings.Contains(err.Error(), "--max-disk") {
		t.Errorf("got %v, want the disk limit", err)
	}
}
