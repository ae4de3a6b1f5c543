//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
)

// The columns of the tables. Each mode of Barnabas is compared with the Kafka of equal guarantees.
const (
	replicated = "replicated"
	fsync      = "fsync"
	kafka      = "Kafka"
	kafkaFlush = "Kafka, flush.messages=1"
	posix      = "posix" // fsync with this disk.backend
	ioUring    = "io_uring"

	// beforeSuffix marks a system or column of the earlier binary.
	beforeSuffix = " before"
)

var (
	pairedColumns = []string{replicated, kafka, fsync, kafkaFlush}
	// systems are started separately. One Kafka cluster serves both of its columns.
	systems = []string{replicated, kafka, fsync, posix, ioUring}
)

func systemOf(column string) string {
	if column == kafkaFlush {
		return kafka
	}
	return column
}

// withBefore returns each system, followed by that of the earlier binary.
func withBefore(systems []string) (all []string) {
	for _, system := range systems {
		all = append(all, system, system+beforeSuffix)
	}
	return all
}

// metric is the name of a measured value.
type metric string

const (
	megabytes     metric = "MB/s"
	cpuPerGB      metric = "CPU s/GB"
	cores         metric = "broker cores"
	peakMemory    metric = "peak memory, MB"
	p50           metric = "p50, ms"
	p99           metric = "produce p99, ms"
	longest       metric = "longest wait, ms"
	commits       metric = "transactions/s"
	commitP99     metric = "commit p99, ms"
	readMegabytes metric = "read MB/s"
	syncs         metric = "syncs/s"
	seconds       metric = "seconds"
	jitPercent    metric = "JIT percent"
	capped        metric = "capped"

	window           metric = "window, s"
	deliveryP50      metric = "end-to-end p50, ms"
	deliveryP99      metric = "end-to-end p99, ms"
	p50Ratio         metric = "produce p50 relative to none"
	cpuRatio         metric = "CPU relative to none"
	cpuPerRecord     metric = "CPU µs per record"
	loopPercent      metric = "event loop's percent of CPU"
	clientJITPercent metric = "client JIT percent"
	unwrittenPercent metric = "unwritten percent" // growth of the dirty pages, relative to the load

	systemCalls     metric = "system calls per record"
	contextSwitches metric = "context switches per record"
	ioCalls         metric = "file and socket calls per record"
	allocations     metric = "allocations per record"
	readPerByte     metric = "device bytes read per byte"
	writtenPerByte  metric = "device bytes written per byte"

	cachedWrites   metric = "cached writes, CPU s/GB"
	cachedRewrites metric = "cached writes into freed memory, CPU s/GB"
	pauseCores     metric = "busy cores in a pause"
	otherCores     metric = "cores of other processes"
	otherMegabytes metric = "disk MB/s of other processes"
	kernelCores    metric = "cores of kernel threads"
	stealPercent   metric = "steal percent"
)

func (m metric) isHigherBetter() bool { return m == megabytes || m == commits }

type values map[metric]float64

// row is the result of one load in one round, and a line of the raw file.
type row struct {
	Load     string `json:"load"`
	Column   string `json:"column,omitempty"`
	Round    int    `json:"round,omitempty"`
	Values   values `json:"values,omitempty"`
	Error    string `json:"error,omitempty"`
	TimedOut bool   `json:"timed_out,omitempty"`

	// Only the device's rows have these.
	Congestion string `json:"congestion_control,omitempty"`
	Machine    string `json:"machine,omitempty"`
}

const deviceLoad = "device"

func warmupLoad(brokers int) string { return countBrokers(brokers) + ", warm-up" }

func find(rows []row, load, column string) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.Load != load || r.Column != column })
}

// appendRow logs the main values of a row, and appends all of it to the file.
func appendRow(file string, r row) error {
	shown, progress := []metric{megabytes, seconds}, r.Error
	if i := slices.IndexFunc(loads, func(l load) bool { return l.title() == r.Load }); i >= 0 {
		shown = loads[i].shown
	}
	for _, m := range shown {
		if value, ok := r.Values[m]; ok {
			progress += fmt.Sprintf("%s %s; ", m, formatNumber(value))
		}
	}
	if r.wasBusy() {
		progress += "the machine is not idle"
	}
	log.Printf("round %d | %s | %s | %s", r.Round, r.Load, r.Column, progress)
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(f).Encode(r), f.Close())
}

func readRows(files []string) (rows []row, err error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return rows, err
		}
		for d := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff")))); d.More(); {
			var r row
			if err := d.Decode(&r); err != nil {
				return rows, fmt.Errorf("%s: %w", file, err)
			}
			rows = append(rows, r)
		}
	}
	return rows, nil
}
