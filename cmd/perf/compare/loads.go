//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// defaultWindow is the measurement window for which the loads give their amounts of data.
const defaultWindow = 4 * time.Second

// row is a line of the tables.
type row struct {
	id     string
	name   string // empty if the tables omit the row
	metric metric // the main result
}

// load is what the clients do on a new topic. It yields its own row, and one for each pass.
type load struct {
	row
	run            func(*trial, context.Context) error
	isExtra        bool   // it is not published
	isEndurance    bool   // it runs for --endurance instead of a window
	alsoReplicated bool   // it also runs under durability=replicated
	mainMode       string // the mode in which the binaries of --also run it, if any

	isCluster   bool // three brokers and replicas instead of one; they share both cores with the clients
	sharesCores bool // the same for one broker
	newPages    bool // the brokers get no recycled pages, see supplyPages
	unprimed    bool // Barnabas has not yet grown its journal and buffers
	encrypted   bool
	partitions  int

	onVolume      bool // each broker has an emulated cloud volume, and shares both cores with the clients
	onFirstBroker bool // the topic has no other replicas

	clients   int     // producers; for the raw generator, per broker
	groups    int     // sets of consumers that follow the producers
	rate      float64 // MB/s of the raw generator, or records/s; 0 is unlimited
	megabytes float64 // the fixed work of the raw generator; 0 runs it for a window
	linger    time.Duration
	minBytes  int32 // fetch.min.bytes
	shape     requestShape
	beside    *load // runs on another topic meanwhile, and adds only its bytes to the results
	passes    []pass
}

// pass has consumer groups read the whole topic after the producers have finished.
type pass struct {
	row
	groups  int
	repeats int           // further reads by each group
	stagger time.Duration // between the starts of two groups
	evicts  bool          // the topic leaves the page cache first
	usesTLS bool          // even if the producers did not
}

const recordBytes = 1024

var (
	keyedRequests = requestShape{batches: 25, records: 1, valueBytes: recordBytes}
	smallBatches  = requestShape{batches: 1, records: 15, valueBytes: recordBytes}
	largeBatches  = requestShape{batches: 1, records: 960, valueBytes: recordBytes}

	// primingLoad makes a new Barnabas grow its journal and buffers.
	primingLoad = load{run: (*trial).raw, partitions: 6, clients: 4, groups: 1, shape: keyedRequests, megabytes: 100}

	// clusterPrimingLoad also fills the arena of each replica once.
	clusterPrimingLoad = load{run: (*trial).raw, partitions: 6, clients: 12, groups: 1, shape: smallBatches, megabytes: 200}
)

// loads run in this order.
var loads = slices.Concat(diskLoads, enduranceLoads, volumeLoads)

// diskLoads run on the disk of the given directory.
var diskLoads = []load{
	{
		row: row{"latency", "10,000 records/s, 100 partitions", deliveryP99}, run: (*trial).keyed, mainMode: fsync,
		partitions: 100, clients: 4, groups: 1, rate: 10_000, linger: time.Millisecond, unprimed: true,
	},
	{
		row: row{"mixed", "8 MB/s of keyed records beside 80 MB/s", deliveryP99}, run: (*trial).raw,
		alsoReplicated: true, mainMode: replicated, sharesCores: true,
		partitions: 100, clients: 4, groups: 1, rate: 8, shape: keyedRequests,
		beside: &load{
			partitions: 6, clients: 4, groups: 1, rate: 80,
			shape: requestShape{batches: 1, records: 480, valueBytes: recordBytes},
		},
	},
	{
		row: row{"keyed", "keyed records, 100 partitions", megabytes}, run: (*trial).raw, mainMode: fsync,
		partitions: 100, clients: 16, groups: 1, shape: keyedRequests, megabytes: 300,
	},
	{
		row: row{"16k", "16 KiB batches", megabytes}, run: (*trial).raw, alsoReplicated: true, mainMode: fsync,
		partitions: 6, clients: 32, groups: 1, shape: smallBatches, megabytes: 600,
	},
	{
		row: row{"transactions", "transactions, 16 producers", operations}, run: (*trial).transactions,
		partitions: 24, clients: 16, groups: 1,
	},
	{
		row: row{id: "tiny", metric: megabytes}, run: (*trial).raw,
		partitions: 6, clients: 4, shape: requestShape{batches: 6, records: 1, valueBytes: 100}, megabytes: 9,
		passes: []pass{{row: row{"one-record", "ten groups rereading one-record batches", megabytes}, groups: 10, repeats: 15}},
	},
	{
		row: row{"first", "the first 2.3 GB of 1 MB batches", megabytes}, run: (*trial).raw, mainMode: fsync,
		partitions: 6, clients: 4, shape: largeBatches, megabytes: 2300, sharesCores: true, newPages: true,
	},
	{
		row: row{"1m", "1 MB batches", megabytes}, run: (*trial).raw, alsoReplicated: true, mainMode: fsync,
		partitions: 6, clients: 4, shape: largeBatches, megabytes: 1000,
		passes: []pass{
			{row: row{"lagging-1", "the first lagging group", megabytes}, groups: 1},
			{row: row{"lagging-3", "the next three lagging groups", megabytes}, groups: 3, stagger: 100 * time.Millisecond},
			{row: row{"cached", "three later lagging groups", megabytes}, groups: 3, stagger: 100 * time.Millisecond},
			{
				row:    row{"lagging-tls", "three lagging groups over TLS", megabytes},
				groups: 3, stagger: 100 * time.Millisecond, usesTLS: true,
			},
			{row: row{"backlog", "a backlog from the device", megabytes}, groups: 1, evicts: true},
		},
	},
	{
		row: row{"cluster-transactions", "three brokers: transactions, 32 producers", operations}, run: (*trial).transactions,
		alsoReplicated: true, mainMode: replicated, isCluster: true, partitions: 24, clients: 32, groups: 1,
	},
	{
		row: row{"cluster-16k", "three brokers: 16 KiB batches", megabytes}, run: (*trial).raw,
		alsoReplicated: true, isCluster: true, partitions: 6, clients: 12, groups: 1, shape: smallBatches, megabytes: 600,
	},
	{
		row: row{"cluster-latency", "three brokers: 5,000 records/s", deliveryP99}, run: (*trial).keyed, isExtra: true,
		alsoReplicated: true, isCluster: true, partitions: 100, clients: 4, groups: 1, rate: 5000, linger: 5 * time.Millisecond,
	},
	{
		row: row{"tls", "16 KiB batches over TLS", megabytes}, run: (*trial).raw, isExtra: true,
		partitions: 6, clients: 32, groups: 1, shape: smallBatches, megabytes: 600, encrypted: true,
	},
	{
		row: row{"zstd", "16 KiB batches with zstd", megabytes}, run: (*trial).raw, isExtra: true,
		partitions: 6, clients: 32, megabytes: 150,
		shape: requestShape{batches: 1, records: 15, valueBytes: recordBytes, isCompressed: true},
	},
	{
		row: row{"keyed-1000", "keyed records, 1,000 partitions", megabytes}, run: (*trial).raw, isExtra: true,
		partitions: 1000, clients: 16, groups: 1, shape: keyedRequests, megabytes: 300,
	},
	{
		row: row{"commits", "offset commits for 25 partitions", operations}, run: (*trial).commits, isExtra: true,
		partitions: 25, clients: 16,
	},
	{
		row: row{"min-bytes", "2,000 records/s beside ten groups with fetch.min.bytes", ackP99}, run: (*trial).keyed, isExtra: true,
		partitions: 6, clients: 50, groups: 10, rate: 2000, minBytes: 1_000_000,
	},
	{
		row: row{"lone-io", "a lone produce request (needs strace)", ioCalls}, run: (*trial).loneIO, isExtra: true,
		partitions: 1, sharesCores: true,
	},
}

// bytesPerSecond returns the load's fixed rate.
func (l load) bytesPerSecond() float64 {
	if l.shape == (requestShape{}) {
		return l.rate * recordBytes
	}
	return l.rate * 1e6
}

func (l load) isPinned() bool { return !l.isCluster && !l.sharesCores && !l.onVolume }

func (l load) rows() []row {
	rows := []row{l.row}
	for _, p := range l.passes {
		rows = append(rows, p.row)
	}
	return rows
}

func (l load) hasRow(id string) bool {
	return slices.ContainsFunc(l.rows(), func(r row) bool { return r.id == id })
}

// namedRows yields the rows of the tables.
func namedRows(yield func(load, row) bool) {
	for _, l := range loads {
		for _, r := range l.rows() {
			if r.name != "" && !yield(l, r) {
				return
			}
		}
	}
}

// volumeSet selects the loads on volumes, and starts the IDs of their rows.
const volumeSet = "volume"

func (l load) isSelectedBy(name string) bool {
	if l.isEndurance {
		return name == enduranceSet || l.hasRow(name)
	}
	if l.onVolume {
		subset := volumeSet + "-single"
		if l.isCluster {
			subset = volumeSet + "-cluster"
		}
		return name == volumeSet || name == subset || l.hasRow(name)
	}
	return name == "all" || name == "published" && !l.isExtra || l.hasRow(name)
}

func selectLoads(names []string) ([]load, error) {
	for _, name := range names {
		if !slices.ContainsFunc(loads, func(l load) bool { return l.isSelectedBy(name) }) {
			return nil, fmt.Errorf("unknown load %q", name)
		}
	}
	return filter(loads, func(l load) bool { return slices.ContainsFunc(names, l.isSelectedBy) }), nil
}

func listLoads() (text string) {
	for l, r := range namedRows {
		if l.isExtra {
			r.id += " *"
		}
		text += fmt.Sprintf("  %-25s%s\n", r.id, r.name)
	}
	return text
}

func filter[T any](all []T, isKept func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return !isKept(x) })
}
