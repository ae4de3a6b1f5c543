//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sys/unix"

	"barnabas/cmd/perf/internal/volume"
	"barnabas/fuzz/harness"
)

var epoch = time.Now()

// now returns the time stamp that records carry.
func now() time.Duration { return time.Since(epoch) }

// latencies is a histogram for concurrent use. It records nothing before the first reset.
type latencies struct {
	mutex   sync.Mutex
	micros  *hdrhistogram.Histogram
	highest time.Duration // since the last takeHighest
}

func (l *latencies) recordSince(stamp time.Duration) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.micros != nil {
		latency := now() - stamp
		_ = l.micros.RecordValue(latency.Microseconds()) // a trial ends before the range does
		l.highest = max(l.highest, latency)
	}
}

func (l *latencies) takeHighest() (highest time.Duration) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	highest, l.highest = l.highest, 0
	return highest
}

func (l *latencies) reset() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.micros = hdrhistogram.New(1, 1e9, 2)
}

// report sets a metric to a percentile in milliseconds, if anything was recorded.
func (l *latencies) report(v values, m metric, percentile float64) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.micros.TotalCount() > 0 {
		v[m] = float64(l.micros.ValueAtQuantile(percentile)) / 1e3
	}
}

// counters are cumulative, and summed over the brokers.
type counters struct {
	at               time.Duration
	cpu, client      float64 // seconds
	read, written    float64 // bytes of the block device
	bytes, completed float64
	background       float64 // bytes
	volumes          volume.Counters
}

func (t *trial) readCounters() counters {
	var own unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &own) // this clock always exists
	c := counters{at: now(), client: float64(own.Nano()) / 1e9, bytes: float64(t.bytes.Load()), completed: float64(t.completed.Load())}
	for _, p := range t.processes {
		u := p.Usage()
		c.cpu, c.read, c.written = c.cpu+u.CPU.Seconds(), c.read+float64(u.Read), c.written+float64(u.Written)
	}
	for _, v := range t.volumes {
		own := v.Counters()
		c.volumes.Operations += own.Operations
		c.volumes.BytesRead += own.BytesRead
		c.volumes.BytesWritten += own.BytesWritten
		c.volumes.CPUSeconds += own.CPUSeconds
	}
	if t.background != nil {
		c.background = float64(t.background.bytes.Load())
	}
	return c
}

// volumeValues returns the results on volumes between two readings. Device counts are per volume.
func (t *trial) volumeValues(a, b counters) values {
	elapsed, size, brokers := (b.at - a.at).Seconds(), b.bytes-a.bytes, float64(t.brokers)
	written := b.volumes.BytesWritten - a.volumes.BytesWritten
	v := values{
		readPerByte:    (b.volumes.BytesRead - a.volumes.BytesRead) / brokers / size,
		writtenPerByte: written / brokers / size,
		deviceIOPS:     (b.volumes.Operations - a.volumes.Operations) / brokers / elapsed,
		emulatorCores:  (b.volumes.CPUSeconds - a.volumes.CPUSeconds) / elapsed,
	}
	if t.background != nil {
		processed, remaining := b.background-a.background, volume.BytesPerSecond*elapsed-written
		v[backgroundMegabytes] = processed / 1e6 / elapsed
		if processed > 0 { // the producers read nothing
			v[readPerByte] = (b.volumes.BytesRead - a.volumes.BytesRead) / processed
		}
		hasReaders := len(t.background.passes) > 0
		if hasReaders && remaining > 0 {
			v[readersPercent] = 100 * processed / remaining
		}
	}
	return v
}

// window measures a call of work, and adds the result for the row. The costs exclude JIT
// compilation, which a long-running broker has behind it.
func (t *trial) window(ctx context.Context, r row, work func() error) error {
	// The slow readings enclose the fast ones, so that they do not count in the window.
	allocatedBefore, errBefore := t.readAllocations(ctx)
	activityBefore, jitBefore := readActivity(t.waiting), t.processes.compilerSeconds()
	t.ack.reset()
	t.delivery.reset()
	a := t.readCounters()
	peakBytes, err := t.watchMemory(work)
	b := t.readCounters()
	v := values{memory: peakBytes / 1e6}
	t.ack.report(v, ackP50, 50)
	t.ack.report(v, ackP99, 99)
	t.delivery.report(v, deliveryP50, 50)
	t.delivery.report(v, deliveryP99, 99)
	jit := t.processes.compilerSeconds() - jitBefore
	maps.Copy(v, readActivity(t.waiting).since(activityBefore))
	allocated, errAfter := t.readAllocations(ctx)
	if err := cmp.Or(err, errBefore, errAfter); err != nil {
		return err
	}
	elapsed, cpu, size, completed := (b.at - a.at).Seconds(), b.cpu-a.cpu, b.bytes-a.bytes, b.completed-a.completed
	if completed == 0 {
		return errors.New("no operation completed in the measurement window")
	}
	v[seconds], v[jitPercent] = elapsed, 100*jit/max(cpu, 0.01)
	v[brokerCores], v[clientCores] = cpu/elapsed, (b.client-a.client)/elapsed
	if allocated > 0 {
		v[allocations] = (allocated - allocatedBefore) / completed
	}
	if size > 0 {
		v[megabytes], v[cpuPerGB] = size/1e6/elapsed, (cpu-jit)*1e9/size
		v[readPerByte], v[writtenPerByte] = (b.read-a.read)/size, (b.written-a.written)/size
	} else {
		v[operations], v[cpuPerOperation] = completed/elapsed, (cpu-jit)*1e6/completed
	}
	if t.onVolume {
		maps.Copy(v, t.volumeValues(a, b))
		// A broker that waits for its volume is mostly idle, so the share is of at least one core.
		v[jitPercent] = 100 * jit / max(cpu, elapsed)
	}
	t.results = append(t.results, result{Row: r.id, System: t.system.name(), Values: v})
	return nil
}

// watchMemory returns the brokers' highest resident size during work, without mapped files.
func (c *cluster) watchMemory(work func() error) (peakBytes float64, err error) {
	done := make(chan error)
	go func() { done <- work() }()
	for isRunning := true; isRunning; {
		select {
		case err = <-done:
			isRunning = false
		case <-time.After(250 * time.Millisecond):
		}
		peakBytes = max(peakBytes, c.residentBytes())
	}
	return peakBytes, err
}

func (c *cluster) residentBytes() (sum float64) {
	for _, p := range c.processes {
		sum += float64(p.Memory("RssAnon"))
	}
	return sum
}

// settleTime is how long clients run before a window of fixed length.
func (t *trial) settleTime() time.Duration { return t.duration / 4 }

// steadyWindow measures clients that are already running.
func (t *trial) steadyWindow(ctx context.Context) error {
	if err := harness.Sleep(ctx, t.settleTime()); err != nil {
		return err
	}
	consumed := t.consumed.Load()
	return t.window(ctx, t.row, func() error {
		err := harness.Sleep(ctx, t.duration)
		if err == nil && t.groups > 0 && t.consumed.Load() == consumed {
			return errors.New("the consumers got no record in the measurement window")
		}
		return err
	})
}

var mallocsLine = regexp.MustCompile(`(?m)^go_memstats_mallocs_total (\S+)$`)

// readAllocations returns the heap allocations of Barnabas's brokers so far, and 0 for Kafka.
func (c *cluster) readAllocations(ctx context.Context) (sum float64, err error) {
	for _, address := range c.metricsAddresses {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/metrics", nil)
		if err != nil {
			return 0, err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return 0, err
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		match := mallocsLine.FindSubmatch(text)
		if match == nil {
			return 0, errors.Join(err, fmt.Errorf("no count of allocations in the metrics: %s", tail(text)))
		}
		n, err := strconv.ParseFloat(string(match[1]), 64)
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}
