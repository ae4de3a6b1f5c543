//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

// The summary lines of Kafka's tools. The groups are the number of records and their rate; the
// consumer's rate excludes joining the group.
var (
	producerSummary = regexp.MustCompile(`(?m)^(\d+) records sent, ([\d.]+) records/sec .* 99th`)
	consumerSummary = regexp.MustCompile(`(?m)^\d(?:[^,\n]*, ){4}(\d+), (?:[^,\n]*, ){4}([\d.]+)$`)
)

// producerTool returns a load that sends bytesPerSecond for each second of --duration, as fast as
// possible, with kafka-producer-perf-test.
func producerTool(batchBytes int, bytesPerSecond float64) func(context.Context, *trial) (values, error) {
	return func(ctx context.Context, t *trial) (values, error) {
		// Without a payload file, the tool spends much of its time generating values.
		payload := filepath.Join(t.root, "payload")
		if err := os.WriteFile(payload, bytes.Repeat([]byte{'x'}, recordBytes), 0o644); err != nil {
			return nil, err
		}
		records := int64(bytesPerSecond * t.duration.Seconds() / recordBytes)
		return t.runTool(ctx, producerSummary, records, "ProducerPerformance", "--throughput", "-1", "--payload-file", payload,
			"--command-property", "acks=all", fmt.Sprint("batch.size=", batchBytes))
	}
}

// consumerTool is the consume load with kafka-consumer-perf-test as the client.
func consumerTool(ctx context.Context, t *trial) (values, error) {
	p := t.consumePlan(ctx)
	if _, err := p.Prefill(ctx); err != nil {
		return nil, err
	}
	return t.runTool(ctx, consumerSummary, p.PrefillBytes/recordBytes, "ConsumerPerformance", "--group", t.topic)
}

func (t *trial) runTool(ctx context.Context, summary *regexp.Regexp, records int64, class string, args ...string) (values, error) {
	out, err := output(ctx, slices.Concat([]string{"java", "-Xmx512M", "-Duser.language=en"}, javaOptions, []string{
		"org.apache.kafka.tools." + class, "--bootstrap-server", t.plainAddress, "--topic", t.topic, "--num-records", fmt.Sprint(records),
	}, args)...)
	if err != nil {
		return nil, err
	}
	return parseSummary(summary, out, records)
}

// parseSummary checks the number of records, because the tools exit with 0 after errors.
func parseSummary(summary *regexp.Regexp, out string, records int64) (values, error) {
	match := summary.FindStringSubmatch(out)
	if match == nil {
		return nil, fmt.Errorf("no summary in the tool's output: %s", tail([]byte(out)))
	}
	if got, _ := strconv.ParseInt(match[1], 10, 64); got < records {
		return nil, fmt.Errorf("records: got %d, want %d", got, records)
	}
	rate, err := strconv.ParseFloat(match[2], 64)
	return values{megabytes: rate * recordBytes / 1e6}, err
}
