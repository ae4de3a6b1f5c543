//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
)

// load is a row of the tables.
type load struct {
	id         string // selects it on the command line
	nodes      int
	name       string
	suites     []string
	run        func(context.Context, *trial) (values, error)
	shown      []metric // the raw rows have more
	limit      metric   // the measurement of the device to print beside it
	partitions int
	encrypted  bool
	isTrimmed  bool     // it writes at full speed, so retention must bound its topic
	isCount    bool     // it counts events in a fixed amount of work, and needs no long window
	runsOn     []string // its columns, if they are not pairedColumns
	tool       string   // a program that it needs
	cost       float64  // its expected duration in windows, if that is not the usual one
}

func (l load) title() string { return countBrokers(l.nodes) + ", " + l.name }

func (l load) isWide() bool { return l.partitions > 100 }

func (l load) possibleColumns() []string {
	if l.runsOn != nil {
		return l.runsOn
	}
	return pairedColumns
}

func findLoad(id string) (l load, exists bool) {
	i := slices.IndexFunc(loads, func(l load) bool { return l.id == id })
	if i < 0 {
		return l, false
	}
	return loads[i], true
}

func countBrokers(n int) string {
	if n == 1 {
		return "1 broker"
	}
	return fmt.Sprintf("%d brokers", n)
}

var (
	rateOnly     = []metric{megabytes}
	rateAndCPU   = []metric{megabytes, cpuPerGB}
	withMemory   = []metric{megabytes, cpuPerGB, peakMemory}
	durabilities = []string{replicated, fsync}
)

// loads run in this order. Those that show peak memory come first, and the wide topic only grows.
var loads = []load{
	{
		id: "sustained", nodes: 1, name: "1 MB batches", suites: []string{"single", "tls"}, partitions: 6,
		run: largeBatches, shown: withMemory, limit: megabytes, isTrimmed: true, cost: 2,
	},
	{
		id: "burst", nodes: 1, name: "1 MB batches in bursts", suites: []string{"single"}, partitions: 6,
		run: bursts, shown: rateAndCPU, limit: megabytes, cost: 1.8,
	},
	{
		id: "16k", nodes: 1, name: "16 KiB batches", suites: []string{"single"}, partitions: 6,
		run: smallBatches, shown: rateAndCPU, limit: megabytes, isTrimmed: true,
	},
	{
		id: "idempotent", nodes: 1, name: "idempotent producers, 16 KiB", suites: []string{"single"}, partitions: 6,
		run: idempotentProducers, shown: rateAndCPU, limit: megabytes, isTrimmed: true,
	},
	{
		id: "franz-go", nodes: 1, name: "franz-go producer", suites: []string{"single"}, partitions: 6,
		run: ordinaryProducer, shown: rateOnly, limit: megabytes, isTrimmed: true,
	},
	{
		id: "consume", nodes: 1, name: "consume", suites: []string{"single", "tls"}, partitions: 6,
		run: consume(freshBytes), shown: withMemory, limit: readMegabytes, cost: 4,
	},
	{
		id: "backlog", nodes: 1, name: "consume more than the tail cache", suites: []string{"catch-up"}, partitions: 6,
		run: consume(backlogBytes), shown: withMemory, limit: readMegabytes, cost: 4,
	},
	{
		id: "one-record", nodes: 1, name: "consume one-record batches", suites: []string{"single"}, partitions: 6,
		run: oneRecordBatches, shown: rateAndCPU, limit: readMegabytes,
	},
	{
		id: "staggered", nodes: 1, name: "third and fourth lagging group", suites: []string{"catch-up"}, partitions: 6,
		run: staggeredGroups, shown: []metric{readPerByte}, limit: readMegabytes, isCount: true, cost: 0.3,
	},
	{
		id: "latency", nodes: 1, name: "5,000 records/s", suites: []string{"single"}, partitions: 6,
		run: fixedRate, shown: []metric{p99}, limit: syncs,
	},
	{
		id: "end-to-end", nodes: 1, name: "5,000 records/s to a consumer", suites: []string{"single"}, partitions: 6,
		run: endToEnd, shown: []metric{deliveryP50, deliveryP99}, limit: syncs,
	},
	{
		id: "min-bytes", nodes: 1, name: "beside ten consumers with fetch.min.bytes", suites: []string{"single"}, partitions: 6,
		run: parkedFetches, shown: []metric{p50Ratio, cpuRatio}, limit: syncs, cost: 2.1,
	},
	{
		id: "lagging", nodes: 1, name: "catch-up consumer", suites: []string{"catch-up"}, partitions: 6,
		run: catchUp, shown: []metric{megabytes, p99}, limit: readMegabytes, cost: 3,
	},
	{
		id: "tls-sustained", nodes: 1, name: "TLS, 1 MB batches", suites: []string{"tls"}, partitions: 6, encrypted: true,
		run: largeBatches, shown: rateAndCPU, limit: megabytes, isTrimmed: true, cost: 2,
	},
	{
		id: "tls-16k", nodes: 1, name: "TLS, 16 KiB batches", suites: []string{"tls"}, partitions: 6, encrypted: true,
		run: smallBatches, shown: rateAndCPU, limit: megabytes, isTrimmed: true,
	},
	{
		id: "tls-consume", nodes: 1, name: "TLS, consume", suites: []string{"tls"}, partitions: 6, encrypted: true,
		run: consume(freshBytes), shown: rateAndCPU, limit: readMegabytes, cost: 4,
	},
	{
		id: "producer-tool", nodes: 1, name: "Kafka's producer tool", suites: []string{"tools"}, partitions: 6,
		run: producerTool(256 << 10), shown: rateOnly, limit: megabytes, isTrimmed: true, tool: "java", cost: 2.2,
	},
	{
		id: "consumer-tool", nodes: 1, name: "Kafka's consumer tool", suites: []string{"tools"}, partitions: 6,
		run: consumerTool, shown: rateOnly, limit: readMegabytes, tool: "java", cost: 3.5,
	},
	{
		id: "transactions-1", nodes: 1, name: "1 partition", suites: []string{"transactions"}, partitions: 1,
		run: transactions, shown: []metric{commits}, limit: syncs,
	},
	{
		id: "transactions-10", nodes: 1, name: "10 partitions", suites: []string{"transactions"}, partitions: 10,
		run: transactions, shown: []metric{commits, commitP99}, limit: syncs,
	},
	{
		id: "lone", nodes: 1, name: "lone produce", partitions: 1, runsOn: durabilities,
		run: loneSystemCalls, shown: []metric{systemCalls, contextSwitches}, limit: syncs, isCount: true, tool: "perf", cost: 0.3,
	},
	{
		id: "lone-io", nodes: 1, name: "I/O of a lone produce", partitions: 1, runsOn: durabilities,
		run: loneIO, shown: []metric{ioCalls, writtenPerByte}, limit: syncs, isCount: true, tool: "strace", cost: 0.6,
	},
	{
		id: "io-uring", nodes: 1, name: "lone synced produce", partitions: 1, runsOn: []string{posix, ioUring},
		run: loneCPU, shown: []metric{cpuPerRecord}, limit: syncs, cost: 1.1,
	},
	{
		id: "event-loop", nodes: 1, name: "100-byte requests", partitions: 6, runsOn: durabilities,
		run: eventLoopShare, shown: []metric{loopPercent, cpuPerRecord}, limit: syncs, tool: "perf", cost: 1.4,
	},
	{
		id: "cluster-sustained", nodes: 3, name: "1 MB batches", suites: []string{"cluster"}, partitions: 6,
		run: largeBatches, shown: withMemory, limit: megabytes, isTrimmed: true, cost: 2,
	},
	{
		id: "cluster-tls", nodes: 3, name: "TLS, 1 MB batches", suites: []string{"cluster"}, partitions: 6, encrypted: true,
		run: largeBatches, shown: rateAndCPU, limit: megabytes, isTrimmed: true, cost: 2,
	},
	{
		id: "cluster-latency", nodes: 3, name: "5,000 records/s", suites: []string{"cluster"}, partitions: 6,
		run: fixedRate, shown: []metric{p99}, limit: syncs,
	},
	{
		id: "cluster-16k", nodes: 3, name: "16 KiB batches", suites: []string{"cluster", "1000", "10000"}, partitions: 6,
		run: smallBatches, shown: rateAndCPU, limit: megabytes, isTrimmed: true,
	},
	{
		id: "16k-1000", nodes: 3, name: "16 KiB, 1,000 partitions", suites: []string{"1000"}, partitions: 1000,
		run: smallBatches, shown: rateAndCPU, limit: megabytes,
	},
	{
		id: "producer-tool-1000", nodes: 3, name: "Kafka's producer tool, 1,000 partitions", suites: []string{"1000"}, partitions: 1000,
		run: producerTool(16 << 10), shown: rateOnly, limit: megabytes, tool: "java", cost: 3,
	},
	{
		id: "16k-10000", nodes: 3, name: "16 KiB, 10,000 partitions", suites: []string{"10000"}, partitions: 10_000,
		run: smallBatches, shown: withMemory, limit: megabytes,
	},
}
