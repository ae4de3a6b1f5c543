//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"barnabas/cmd/barnabas/internal/bench"
)

// counters are cumulative, and summed over the brokers.
type counters struct {
	cpu, jit      float64 // seconds; cpu includes jit
	read, written float64 // bytes of the block device
	dirty         float64 // bytes that the machine has yet to write back
}

func (c counters) plus(sign float64, d counters) counters {
	return counters{c.cpu + sign*d.cpu, c.jit + sign*d.jit, c.read + sign*d.read, c.written + sign*d.written, c.dirty + sign*d.dirty}
}

func (c *cluster) readCounters() (sum counters) {
	for _, p := range c.processes {
		u := p.Usage()
		sum = sum.plus(1, counters{cpu: u.CPU.Seconds(), read: float64(u.Read), written: float64(u.Written)})
	}
	sum.jit, sum.dirty = c.processes.compilerSeconds(), 1024*sumFields("/proc/meminfo", "Dirty:", "Writeback:")
	return sum
}

// sample is the work of one or more measurement windows, and what it cost the brokers.
type sample struct {
	counters
	records, bytes float64 // bytes of values
	seconds        float64
	peakBytes      float64
	allocations    float64                 // 0 if they were not counted
	latency        *hdrhistogram.Histogram // in microseconds, or nil
}

func (s *sample) add(other sample) {
	s.counters, s.peakBytes = s.plus(1, other.counters), max(s.peakBytes, other.peakBytes)
	s.records, s.bytes, s.seconds = s.records+other.records, s.bytes+other.bytes, s.seconds+other.seconds
	if s.allocations += other.allocations; s.latency == nil {
		s.latency = other.latency
	} else {
		s.latency.Merge(other.latency)
	}
}

// values returns the metrics. CPU per GB and per record exclude JIT compilation, which a
// long-running broker has behind it.
func (s sample) values() values {
	v := values{
		window:         s.seconds,
		jitPercent:     100 * s.jit / max(s.cpu, 0.01),
		megabytes:      s.bytes / 1e6 / s.seconds,
		cpuPerGB:       (s.cpu - s.jit) / (s.bytes / 1e9),
		cpuPerRecord:   (s.cpu - s.jit) * 1e6 / s.records,
		cores:          s.cpu / s.seconds,
		peakMemory:     s.peakBytes / 1e6,
		readPerByte:    s.read / s.bytes,
		writtenPerByte: s.written / s.bytes,
	}
	if s.allocations > 0 {
		v[allocations] = s.allocations / s.records
	}
	if h := s.latency; h != nil {
		v[p50], v[p99], v[longest] = float64(h.ValueAtQuantile(50))/1e3, float64(h.ValueAtQuantile(99))/1e3, float64(h.Max())/1e3
	}
	return v
}

func valuesOf(s sample, err error) (values, error) { return s.values(), err }

var errNoRecords = fmt.Errorf("no records in the measurement window: %w", context.DeadlineExceeded)

// runPlan runs a plan, and returns the sample of its measurement window.
func (t *trial) runPlan(ctx context.Context, p bench.Plan) (sample, error) {
	var before, after counters
	onStart := p.OnWindowStart
	p.OnWindowStart = func() { onStart(); before = t.readCounters() }
	p.OnWindowEnd = func() { after = t.readCounters() }
	result, err := bench.Run(ctx, p)
	switch err = errors.Join(err, result.FirstError); {
	case err != nil:
		return sample{}, err
	case result.Errors > 0:
		return sample{}, fmt.Errorf("%d records were not delivered", result.Errors)
	case result.Bytes == 0:
		return sample{}, errNoRecords
	}
	return sample{
		counters: after.plus(-1, before), records: float64(result.Records), bytes: float64(result.Bytes),
		seconds: result.Window.Seconds(), peakBytes: t.peakBytes(), latency: result.Latency,
	}, nil
}

// observe returns the sample of a call of work, which returns its number of records.
func (t *trial) observe(ctx context.Context, valueBytes int, work func() (int64, error)) (sample, error) {
	allocatedBefore, errBefore := t.readAllocations(ctx)
	before, start := t.readCounters(), time.Now()
	records, err := work()
	s := sample{seconds: time.Since(start).Seconds(), counters: t.readCounters().plus(-1, before), peakBytes: t.peakBytes()}
	allocated, errAfter := t.readAllocations(ctx)
	s.records, s.bytes, s.allocations = float64(records), float64(records)*float64(valueBytes), allocated-allocatedBefore
	if err == nil && records == 0 {
		err = errNoRecords
	}
	return s, errors.Join(err, errBefore, errAfter)
}

// repeat runs a short load on new topics until its windows add up to the trial's.
func (t *trial) repeat(ctx context.Context, once func(context.Context, *trial) (sample, error)) (values, error) {
	var total sample
	for total.seconds < t.duration.Seconds() {
		err := t.onNewTopic(ctx, func(ctx context.Context, t *trial) error {
			s, err := once(ctx, t)
			if err == nil {
				total.add(s)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return total.values(), nil
}

func (c *cluster) peakBytes() (sum float64) {
	for _, p := range c.processes {
		sum += float64(p.Memory("VmHWM"))
	}
	return sum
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
