//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/fuzz/harness"
)

func (t *trial) toolCommand(class string, records int64, args ...string) []string {
	return slices.Concat([]string{"java", "-Xmx512M", "-Duser.language=en", "-Duser.timezone=UTC"}, javaOptions, []string{
		"org.apache.kafka.tools." + class, "--bootstrap-server", t.plainAddress, "--topic", t.topic, "--num-records", fmt.Sprint(records),
	}, args)
}

// producerTool returns a load that sends as fast as possible with kafka-producer-perf-test. The
// tool's own summary includes its cold start, so the load follows the topic's end offsets instead.
func producerTool(batchBytes int) func(context.Context, *trial) (values, error) {
	return func(ctx context.Context, t *trial) (values, error) {
		// Without a payload file, the tool spends much of its time generating values.
		payload := filepath.Join(t.root, "payload")
		if err := os.WriteFile(payload, bytes.Repeat([]byte{'x'}, recordBytes), 0o644); err != nil {
			return nil, err
		}
		args := t.toolCommand("ProducerPerformance", 2e9, "--throughput", "-1", "--payload-file", payload,
			"--command-property", "acks=all", fmt.Sprint("batch.size=", batchBytes))
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		options := harness.Options{Name: "the producer tool", LogFile: filepath.Join(t.root, "tool.log"), Fail: cancel}
		options.Expects = func(string) bool { return true } // the alarms are for Barnabas's log
		tool, err := harness.Start(exec.Command(args[0], args[1:]...), options)
		if err != nil {
			return nil, err
		}
		defer tool.Kill()
		v, err := t.followProducer(ctx, processes{tool})
		if log := tool.Log(); strings.Contains(log, "Exception") { // the tool continues after errors
			err = errors.Join(err, fmt.Errorf("the producer tool failed: %s", tail([]byte(log))))
		}
		return v, err
	}
}

// followProducer waits until a running Java producer is warm, and then measures a window.
func (t *trial) followProducer(ctx context.Context, client processes) (values, error) {
	var errOffsets error
	records := func() (sum int64) {
		offsets, err := t.admin.ListEndOffsets(ctx, t.topic)
		offsets.Each(func(o kadm.ListedOffset) { sum += o.Offset })
		if errOffsets == nil {
			errOffsets = errors.Join(err, offsets.Error())
		}
		return sum
	}
	initial := records()
	if err := poll(ctx, 200*time.Millisecond, func() bool { return records() > initial }); err != nil {
		return nil, err
	}
	client.setCompilerNice(warmupNice)
	if _, err := client.awaitSteady(ctx, t.maxWarmup/4, records, func() bool { return true }); err != nil {
		return nil, err
	}
	client.setCompilerNice(0)
	cpu, jit := client.cpuSeconds(), client.compilerSeconds()
	v, err := valuesOf(t.observe(ctx, recordBytes, func() (int64, error) {
		before := records()
		err := harness.Sleep(ctx, t.duration)
		return records() - before, err
	}))
	v[clientJITPercent] = 100 * (client.compilerSeconds() - jit) / max(client.cpuSeconds()-cpu, 0.01)
	return v, errors.Join(err, errOffsets)
}

// consumerTool reads a backlog with kafka-consumer-perf-test.
func consumerTool(ctx context.Context, t *trial) (values, error) {
	p := t.consumePlan(ctx, 8e9)
	records, err := p.Prefill(ctx)
	if err != nil {
		return nil, err
	}
	interval := fmt.Sprint(t.duration.Milliseconds() / 100)
	out, err := output(ctx, t.toolCommand("ConsumerPerformance", records, "--group", t.topic, "--show-detailed-stats", "--reporting-interval", interval)...)
	if err != nil {
		return nil, err
	}
	return parseConsumerProgress(out, records)
}

// consumerProgress matches a line of the consumer tool. The groups are the time, its milliseconds,
// and the number of records so far.
var consumerProgress = regexp.MustCompile(`(?m)^(\d[\d-]+ \d\d:\d\d:\d\d):(\d{3}), (?:[^,\n]*, ){3}(\d+), `)

// parseConsumerProgress returns the rate after the first third of the records, which warms up the
// JVM. The tool exits with 0 even if records are missing.
func parseConsumerProgress(out string, records int64) (values, error) {
	var times []time.Time
	var counts []int64
	for _, match := range consumerProgress.FindAllStringSubmatch(out, -1) {
		at, err := time.Parse(time.DateTime, match[1]+"."+match[2])
		if count, _ := strconv.ParseInt(match[3], 10, 64); err == nil && count >= records/3 {
			times, counts = append(times, at), append(counts, count)
		}
	}
	last := len(times) - 1
	if last < 1 || !times[last].After(times[0]) || strings.Contains(out, "WARNING: Exiting") {
		return nil, fmt.Errorf("the consumer tool did not report reading %d records: %s", records, tail([]byte(out)))
	}
	elapsed := times[last].Sub(times[0]).Seconds()
	return values{window: elapsed, megabytes: float64(counts[last]-counts[0]) * recordBytes / 1e6 / elapsed}, nil
}
