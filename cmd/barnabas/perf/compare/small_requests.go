//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// produceOne sends one small record and waits for its acknowledgement.
func (t *trial) produceOne(ctx context.Context, client *kgo.Client, partition int) error {
	return client.ProduceSync(ctx, &kgo.Record{Topic: t.topic, Partition: int32(partition), Value: make([]byte, smallRecordBytes)}).FirstErr()
}

// newLoneProducer returns a function that sends one request at a time, for at least the given number
// of requests and the given time, over a connection that is already in use.
func (t *trial) newLoneProducer(ctx context.Context, requests int64, d time.Duration) (func() (int64, error), error) {
	client, err := t.newClient(ctx, kgo.DisableIdempotentWrite())
	for i := 0; i < 100 && err == nil; i++ {
		err = t.produceOne(ctx, client, 0)
	}
	return func() (sent int64, err error) {
		for end := time.Now().Add(d); err == nil && (sent < requests || time.Now().Before(end)); sent++ {
			err = t.produceOne(ctx, client, 0)
		}
		return sent, err
	}, err
}

// countedRequests is the fixed amount of work of the loads that count events.
func (t *trial) countedRequests() int64 { return int64(500 * t.duration.Seconds()) }

func loneCPU(ctx context.Context, t *trial) (values, error) {
	produce, err := t.newLoneProducer(ctx, 1, t.duration)
	if err != nil {
		return nil, err
	}
	return valuesOf(t.observe(ctx, smallRecordBytes, produce))
}

// loneIO reports the counts that do not depend on the scheduler. The bytes are the fewest of several
// windows, which leaves out background work such as creating a segment of the journal.
func loneIO(ctx context.Context, t *trial) (values, error) {
	const windows = 5
	requests := t.countedRequests() / windows
	produce, err := t.newLoneProducer(ctx, requests, 0)
	if err != nil {
		return nil, err
	}
	written := math.Inf(1)
	calls, err := t.countIOCalls(ctx, func() (err error) {
		for i := 0; i < windows && err == nil; i++ {
			before := t.readCounters()
			_, err = produce()
			written = min(written, t.readCounters().written-before.written)
		}
		return err
	})
	if err == nil && calls < float64(windows*requests) {
		err = fmt.Errorf("strace saw only %v calls for %d requests", calls, windows*requests)
	}
	return values{ioCalls: calls / float64(windows*requests), writtenPerByte: written / float64(requests*smallRecordBytes)}, err
}

func loneSystemCalls(ctx context.Context, t *trial) (values, error) {
	produce, err := t.newLoneProducer(ctx, t.countedRequests(), 0)
	if err != nil {
		return nil, err
	}
	stop, err := t.startPerf(ctx, "stat", "-x,", "-e", systemCallEvent+","+contextSwitchEvent)
	if err != nil {
		return nil, err
	}
	requests, err := produce()
	report, errPerf := stop()
	calls, errCalls := parsePerfCount(report, systemCallEvent)
	switches, errSwitches := parsePerfCount(report, contextSwitchEvent)
	return values{systemCalls: calls / float64(requests), contextSwitches: switches / float64(requests)}, errors.Join(err, errPerf, errCalls, errSwitches)
}

// eventLoopShare samples the broker's stacks while 200 connections send small requests.
func eventLoopShare(ctx context.Context, t *trial) (values, error) {
	file := filepath.Join(t.root, "perf.data")
	p := t.oneRecordPlan(ctx, 200)
	stop, err := t.startPerf(ctx, "record", "-q", "--no-buildid", "-e", "cpu-clock", "-F", "499", "-g", "-o", file)
	if err != nil {
		return nil, err
	}
	v, err := valuesOf(t.runPlan(ctx, p))
	_, errPerf := stop()
	if err = errors.Join(err, errPerf); err != nil {
		return nil, err
	}
	stacks, err := output(ctx, "perf", "script", "--no-inline", "-i", file, "-F", "ip,sym")
	if err != nil {
		return nil, err
	}
	v[loopPercent], err = parseLoopPercent(stacks)
	return v, err
}
