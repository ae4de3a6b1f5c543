//go:build linux

package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// writeCauses holds the bytes that a broker's current process has written, by cause.
type writeCauses struct {
	journal       float64 // commits, with their tables and padding
	preallocation float64 // the size of the journal's segments, which are filled with zeros once
	checkpoints   float64
}

// readMetrics returns the samples of a broker that serves metrics, by name and labels.
func (b *broker) readMetrics() (map[string]float64, error) {
	response, err := http.Get("http://" + b.metricsAddress + "/metrics") //nolint:noctx // a local process
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	samples := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if number, err := strconv.ParseFloat(value, 64); err == nil { // not a comment
			samples[name] = number
		}
	}
	return samples, err
}

// readWriteCauses reads the counters of a broker that serves metrics. A counter that the broker
// lacks is 0.
func (b *broker) readWriteCauses() (c writeCauses, err error) {
	samples, err := b.readMetrics()
	if err != nil {
		return c, err
	}
	c.journal, c.checkpoints = samples["barnabas_journal_written_bytes_total"], samples["barnabas_checkpoint_written_bytes_total"]
	segments, err := filepath.Glob(filepath.Join(b.dataDir, "journal-*.segment"))
	for _, path := range segments {
		if info, err := os.Stat(path); err == nil { // a segment may be renamed meanwhile
			c.preallocation += float64(info.Size())
		}
	}
	return c, err
}

// measureWrites runs a step on the only broker, and reports its CPU time and the bytes written per
// byte of the load, in total and by cause.
func (r *run) measureWrites(name string, load *topics, actions ...func() error) {
	var before, after writeCauses
	read := func(c *writeCauses) func() error {
		return func() (err error) {
			*c, err = r.brokers[0].readWriteCauses()
			return err
		}
	}
	r.step(name, read(&before))
	step := r.step(name, actions...)
	r.step(name, read(&after))
	journal, preallocation := after.journal-before.journal, after.preallocation-before.preallocation
	checkpoints := after.checkpoints - before.checkpoints
	r.report(name+": CPU s", step.cpu.Seconds())
	r.report(name+": bytes written per byte", float64(step.written)/load.bytes())
	r.report(name+": of these, checkpoints", checkpoints/load.bytes())
	r.report(name+": of these, journal commits", journal/load.bytes())
	r.report(name+": of these, journal preallocation", preallocation/load.bytes())
	r.report(name+": of these, partition logs", (float64(step.written)-journal-preallocation-checkpoints)/load.bytes())
}
