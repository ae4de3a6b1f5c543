//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
)

// metric is the name of a measured value. An operation is a batch of the raw generator, a record, a
// transaction or an offset commit.
type metric string

const (
	megabytes       metric = "MB/s"
	operations      metric = "commits/s"
	cpuPerGB        metric = "CPU s/GB"
	cpuPerOperation metric = "CPU µs each"
	memory          metric = "memory MB"
	ackP50          metric = "acknowledgement p50 ms"
	ackP99          metric = "acknowledgement p99 ms"
	deliveryP50     metric = "p50 ms"
	deliveryP99     metric = "p99 ms"

	seconds     metric = "seconds"
	brokerCores metric = "broker cores"
	clientCores metric = "client cores"
	jitPercent  metric = "JIT percent"

	ioCalls        metric = "file and socket calls per record"
	allocations    metric = "allocations per operation"
	readPerByte    metric = "device bytes read per byte"
	writtenPerByte metric = "device bytes written per byte"

	deviceIOPS          metric = "IOPS"
	backgroundMegabytes metric = "backlog MB/s"
	readersPercent      metric = "percent of the remaining bandwidth"
	emulatorCores       metric = "emulator cores"

	otherCores     metric = "cores of other processes"
	otherMegabytes metric = "disk MB/s of other processes"
	kernelCores    metric = "cores of kernel threads"
	stealPercent   metric = "steal percent"
)

func (m metric) isHigherBetter() bool {
	return m == megabytes || m == operations || m == backgroundMegabytes || m == readersPercent
}

type values map[metric]float64

// result is the outcome of a row in one round, or a description of the machine.
type result struct {
	Row     string  `json:"row,omitempty"`
	System  string  `json:"system,omitempty"`
	Round   int     `json:"round,omitempty"`
	Values  values  `json:"values,omitempty"`
	Series  *series `json:"series,omitempty"`
	Error   string  `json:"error,omitempty"`
	Machine string  `json:"machine,omitempty"`
}

func (r result) isCold() bool { return r.Values[jitPercent] >= warmJITPercent }

func (r result) hasFailed() bool { return r.Error != "" }

func find(results []result, id, system string) []result {
	return filter(results, func(r result) bool { return r.Row == id && r.System == system })
}

func (r result) String() string {
	text := fmt.Sprintf("%s, %s: %s", r.Row, r.System, r.Error)
	shown := []metric{megabytes, operations, cpuPerGB, deliveryP99, memory, readPerByte, jitPercent}
	if r.isOnVolume() {
		shown = []metric{megabytes, ackP50, ackP99, backgroundMegabytes, readersPercent, writtenPerByte, deviceIOPS, jitPercent}
	}
	for _, m := range shown {
		if r.Values[m] > 0 {
			text += fmt.Sprintf("%s %s; ", formatNumber(r.Values[m]), m)
		}
	}
	if r.wasBusy() {
		text += "the machine is not idle"
	}
	return text
}

func appendResult(file string, r result) error {
	for m, value := range r.Values {
		r.Values[m] = math.Round(value*1e4) / 1e4
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(r), f.Close())
}

// readResults returns the last run of each row and system. A run begins with its first round.
func readResults(files []string) (results []result, err error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		for d.More() {
			var r result
			if err := d.Decode(&r); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
			if r.Round <= 1 {
				results = slices.DeleteFunc(results, func(old result) bool { return old.Row == r.Row && old.System == r.System })
			}
			results = append(results, r)
		}
	}
	return results, nil
}
