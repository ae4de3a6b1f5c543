//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
)

// The columns of the tables. Each mode of Barnabas is compared with the Kafka of equal guarantees.
const (
	replicated = "replicated"
	fsync      = "fsync"
	kafka      = "Kafka"
	kafkaFlush = "Kafka, flush.messages=1"
)

// systems are started separately. One Kafka cluster serves both of its columns.
var systems = []string{replicated, kafka, fsync}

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
)

type values map[metric]float64

// row is the result of one load in one round, and a line of the raw file.
type row struct {
	Load     string `json:"load"`
	Column   string `json:"column,omitempty"`
	Values   values `json:"values,omitempty"`
	Error    string `json:"error,omitempty"`
	TimedOut bool   `json:"timed_out,omitempty"`
}

const deviceLoad = "device"

func warmupLoad(brokers int) string { return countBrokers(brokers) + ", warm-up" }

func appendRow(file string, r row) error {
	progress := r.Error
	for _, m := range slices.Sorted(maps.Keys(r.Values)) {
		progress += fmt.Sprintf("%s %s; ", m, formatNumber(r.Values[m]))
	}
	log.Printf("%s | %s | %s", r.Load, r.Column, progress)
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
