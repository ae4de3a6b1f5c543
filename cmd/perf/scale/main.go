//go:build linux

// Command scale measures real brokers at two or more sizes, and prints a Markdown table with the
// ratio between the last size and the first:
//
//	scale [FLAGS] BARNABAS DIR MEASUREMENT [SIZE...]
//
// BARNABAS is the binary. The brokers use a temporary directory in DIR, listen on loopback and have
// default configs. A measurement fails unless it can read back every acknowledged record. CPU time,
// memory and bytes hardly depend on other load; elapsed times need an idle machine.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/perf/internal/scratch"
)

type measurement struct {
	name  string
	unit  string // what a size counts
	sizes []int
	run   func(r *run, size int)
}

var measurements = []measurement{
	{"partitions", "partitions", []int{10_000, 100_000}, measurePartitions},
	{"producers", "producers", []int{160, 1600}, measureProducers},
	{"cold-reads", "partitions", []int{30, 300}, measureColdReads},
	{"cluster", "partitions", []int{10_000, 100_000}, measureCluster},
	{"memory", "MiB", []int{256}, measureMemory},
	{"neighbors", "clients", []int{200}, measureNeighbors},
	{"wide-requests", "partitions", []int{400}, measureWideRequests},
	{"tiered-latency", "MB/s", []int{20}, measureTieredLatency},
	{"tiered-reads", "MiB", []int{1024}, measureTieredReads},
	{"tiered-memory", "MiB", []int{1024}, measureTieredMemory},
	{"tiered-replica", "MiB", []int{1024, 10_240}, measureTieredReplica},
}

type options struct {
	binary, dir       string
	configs           []string
	durabilities      []string
	bounds            []string
	idle, timeout     time.Duration
	batchBytes        int
	partitionBytes    int
	consumers         int
	crashes           bool
	steadyBytes       int
	killsController   bool
	phase, storeDelay time.Duration
}

func main() {
	var o options
	flags := pflag.NewFlagSet("scale", pflag.ExitOnError)
	flags.StringArrayVar(&o.configs, "set", nil, "a broker config, as KEY=VALUE")
	flags.StringArrayVar(&o.bounds, "at-most", nil, "fail if a row exceeds a bound at the last size, as ROW=BOUND")
	flags.DurationVar(&o.idle, "idle", 3*time.Second, "how long a broker must be idle for its deferred work to count as done")
	flags.DurationVar(&o.timeout, "timeout", 5*time.Minute, "the limit for each wait")
	flags.StringSliceVar(&o.durabilities, "durability", []string{"fsync", "replicated"}, "cold-reads: the modes to measure")
	flags.IntVar(&o.batchBytes, "batch-bytes", 16_000, "cold-reads, memory, neighbors: the size of a batch")
	flags.IntVar(&o.partitionBytes, "partition-bytes", 7_680_000, "cold-reads: the size of a partition")
	flags.IntVar(&o.consumers, "consumers", 1, "cold-reads: the number of consumers, which divide the partitions")
	flags.BoolVar(&o.crashes, "crash", false, "cold-reads: restart after kill -9 instead of a clean stop")
	flags.IntVar(&o.steadyBytes, "steady-bytes", 500_000_000, "producers: the size of the load on one partition")
	flags.BoolVar(&o.killsController, "kill-controller", false, "cluster: kill the active controller instead of another broker")
	flags.DurationVar(&o.phase, "phase", 10*time.Second, "tiered-latency: the length of each of the five phases; memory: the length of the load; neighbors: of each sample")
	flags.DurationVar(&o.storeDelay, "store-delay", 50*time.Millisecond, "tiered-reads, tiered-memory: the time added to each request to the object store")
	flags.Usage = func() {
		fmt.Fprint(os.Stderr, "usage: scale [FLAGS] BARNABAS DIR MEASUREMENT [SIZE...]\n\nMeasurements and default sizes:\n")
		for _, m := range measurements {
			fmt.Fprintf(os.Stderr, "  %-16s%v %s\n", m.name, m.sizes, m.unit)
		}
		fmt.Fprint(os.Stderr, "\nFlags:\n", flags.FlagUsages())
	}
	_ = flags.Parse(os.Args[1:]) // exits on an error
	m, err := o.parse(flags.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "scale:", err)
		flags.Usage()
		os.Exit(2)
	}
	if err := measure(&o, m); err != nil {
		fmt.Fprintf(os.Stderr, "scale: %s: %v\n", m.name, err)
		os.Exit(1)
	}
}

// parse validates the flags and arguments, and returns the measurement with the requested sizes.
func (o *options) parse(args []string) (m measurement, err error) {
	if len(args) < 3 {
		return m, errors.New("missing arguments")
	}
	o.binary, o.dir = args[0], args[1]
	i := slices.IndexFunc(measurements, func(m measurement) bool { return m.name == args[2] })
	if i < 0 {
		return m, fmt.Errorf("measurement %q does not exist", args[2])
	}
	if m = measurements[i]; len(args) > 3 {
		m.sizes = nil
	}
	for _, arg := range args[3:] {
		size, err := strconv.Atoi(arg)
		if err != nil || size < 1 {
			return m, fmt.Errorf("size %q is not a positive integer", arg)
		}
		m.sizes = append(m.sizes, size)
	}
	if o.batchBytes < minBatchBytes || o.partitionBytes < o.batchBytes || o.steadyBytes < steadyBatchBytes {
		return m, fmt.Errorf("want %d <= --batch-bytes <= --partition-bytes, and --steady-bytes >= %d", minBatchBytes, steadyBatchBytes)
	}
	if o.consumers < 1 {
		return m, errors.New("want --consumers >= 1")
	}
	if o.phase < time.Second {
		return m, errors.New("want --phase >= 1s")
	}
	for _, bound := range o.bounds {
		if _, _, err := parseBound(bound); err != nil {
			return m, err
		}
	}
	return m, nil
}

// measure prints the table, which is incomplete after a failure.
func measure(o *options, m measurement) error {
	dir, remove, err := scratch.Create(o.dir)
	if err != nil {
		return err
	}
	defer remove()
	o.dir = dir
	t := &table{title: m.name, unit: m.unit}
	defer t.print(os.Stdout)
	for _, size := range m.sizes {
		t.sizes = append(t.sizes, size)
		r := &run{options: o, table: t}
		r.ctx, r.fail = context.WithCancelCause(context.Background())
		m.run(r, size)
		if r.removeBrokers(); r.err != nil {
			return fmt.Errorf("%d %s: %w", size, m.unit, r.err)
		}
	}
	return t.check(o.bounds)
}
