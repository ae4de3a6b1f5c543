//go:build linux

package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"barnabas/fuzz/harness"
)

// broker is a process of "barnabas start", which may run several nodes.
type broker struct {
	*harness.Process
	address  string
	metrics  []string // a URL for each node
	registry string   // "" without one
}

// The scrub reads at a fixed rate, which would be charged to whichever row runs.
const startLine = `exec env BARNABAS_HEALTH_SOCKET=health%[1]d barnabas start --data data%[1]d --listen 127.0.0.1:0 ` +
	`--metrics-listen 127.0.0.1:0 --set scrub.bytes.per.second=0 --set group.initial.rebalance.delay.ms=0 %[2]s "$0" "$@"`

// These match the summary that a broker logs when it is ready.
var (
	metricsPattern  = regexp.MustCompile(`http://\S+/metrics`)
	registryPattern = regexp.MustCompile(`(?m)^ +registry +(\S+)`)
)

// startBrokers starts a broker for each element of flags, and sets the variables of the rows.
func (t *trial) startBrokers(flags []string) error {
	for i, more := range flags {
		name := fmt.Sprint("broker", i)
		files := harness.Options{Name: name, LogFile: t.path(name + ".log"), ReadyFile: t.path(name + ".ready")}
		process, err := harness.Start(t.shell(t.ctx, fmt.Sprintf(startLine, i, more)), files)
		if err != nil {
			return err
		}
		b := &broker{Process: process}
		t.brokers = append(t.brokers, b)
		addresses, err := b.AwaitReady(t.ctx, t.timeout)
		if err != nil {
			return fmt.Errorf("%w\n%s", err, files.LogTail())
		}
		b.address = addresses[0]
		if err := t.poll(b.readSummary); err != nil {
			return err
		}
	}
	if len(flags) > 0 {
		first := t.brokers[0]
		t.env = append(t.env, "BROKER="+first.address, "BARNABAS_BOOTSTRAP_SERVER="+first.address,
			fmt.Sprint("PID=", first.Cmd.Process.Pid), "REGISTRY="+first.registry, "TARGET="+t.brokers[len(flags)-1].address)
	}
	return nil
}

func (b *broker) readSummary() error {
	log := b.Log()
	if !strings.Contains(log, "\nready in ") {
		return fmt.Errorf("the broker has logged no summary:\n%s", log)
	}
	b.metrics = metricsPattern.FindAllString(log, -1)
	if match := registryPattern.FindStringSubmatch(log); match != nil {
		b.registry = match[1]
	}
	return nil
}

func (t *trial) stopBrokers() error {
	for _, b := range t.brokers {
		b.End(syscall.SIGTERM)
		if err := harness.Await(t.ctx, b.Exited, t.timeout, "the broker has not stopped"); err != nil {
			return err
		}
	}
	t.brokers = nil
	return nil
}

// scrape returns a function that adds up the series with a prefix, over all brokers.
func (t *trial) scrape() (sum func(prefix string) float64, err error) {
	var text []byte
	for _, b := range t.brokers {
		for _, url := range b.metrics {
			body, err := t.request("GET", url, "")
			if err != nil {
				return nil, err
			}
			text = append(text, body...)
		}
	}
	return func(prefix string) (total float64) {
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, prefix) {
				value, _ := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' '):]), 64)
				total += value
			}
		}
		return total
	}, nil
}
