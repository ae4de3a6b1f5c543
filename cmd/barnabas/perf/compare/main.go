//go:build linux

// Command compare benchmarks Barnabas and Apache Kafka alternately with the same loads, and prints
// Markdown tables. The script run in this directory builds it and puts Kafka's jars in CLASSPATH.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
)

const usage = `usage: run [flags] DIR [ROUNDS [SUITE,...]]
       run --print FILE...

DIR is created on the disk to measure, and removed. The machine should be idle. The default is two
rounds of all suites. Suites with the same number of brokers share them, and their warm-up.

  one broker:     single (or durability), catch-up, tls, tools, transactions
  three brokers:  cluster, 1000, 10000 (partitions)
  no broker:      device

A load that fails is marked in the tables, and makes the exit code 1.

`

// options are the arguments of a run.
type options struct {
	dir, binary, rowsFile string
	rounds                int
	suites, systems       []string
	duration, maxWarmup   time.Duration
	maxDiskGB             float64
}

func main() {
	var o options
	pflag.StringVar(&o.binary, "barnabas", "barnabas", "the broker's `binary`")
	pflag.StringVar(&o.rowsFile, "rows", "", "`file` to append the raw rows to; the tables cover all of it (default DIR-TIME.jsonl)")
	pflag.StringSliceVar(&o.systems, "systems", systems, "what to measure")
	pflag.DurationVar(&o.duration, "duration", 2*time.Second, "measurement window of a load; fixed amounts of data scale with it")
	pflag.DurationVar(&o.maxWarmup, "max-warmup", 50*time.Second, "cap on the warm-up of a cluster; one broker gets half")
	pflag.Float64Var(&o.maxDiskGB, "max-disk", 22, "disk use in `GB` at which a load is aborted")
	printOnly := pflag.Bool("print", false, "only print the tables for files of raw rows")
	pflag.Usage = func() { fmt.Fprint(os.Stderr, usage, pflag.CommandLine.FlagUsages()) }
	pflag.Parse()
	log.SetFlags(log.Ltime)
	files, err := pflag.Args(), error(nil)
	if !*printOnly || len(files) == 0 {
		if err := o.parse(pflag.Args()); err != nil {
			fmt.Fprintf(os.Stderr, "compare: %v (see --help)\n", err)
			os.Exit(2)
		}
		files, err = []string{o.rowsFile}, o.run()
	}
	rows, errRead := readRows(files)
	fmt.Print(formatTables(rows))
	if err = errors.Join(err, errRead); err != nil {
		log.Fatal(err)
	}
}

func (o *options) parse(args []string) (err error) {
	if len(args) < 1 || len(args) > 3 {
		return errors.New("want DIR [ROUNDS [SUITE,...]]")
	}
	args = append(args, []string{"", "2", "all"}[len(args):]...)
	if o.rounds, err = strconv.Atoi(args[1]); err != nil || o.rounds < 1 {
		return fmt.Errorf("ROUNDS %q is not a positive number", args[1])
	}
	known := []string{"device"}
	for _, l := range loads {
		known = append(known, l.suites...)
	}
	if o.suites = strings.Split(strings.ReplaceAll(args[2], "durability", "single"), ","); args[2] == "all" {
		o.suites = known
	}
	for _, suite := range o.suites {
		if !slices.Contains(known, suite) {
			return fmt.Errorf("unknown suite %q", suite)
		}
	}
	for _, system := range o.systems {
		if !slices.Contains(systems, system) {
			return fmt.Errorf("unknown system %q", system)
		}
	}
	if o.duration <= 0 {
		return errors.New("--duration must be positive")
	}
	if o.dir, err = filepath.Abs(args[0]); err != nil {
		return err
	}
	if _, err := os.Lstat(o.dir); err == nil {
		return fmt.Errorf("%s already exists", o.dir)
	}
	if o.rowsFile == "" {
		o.rowsFile = o.dir + time.Now().Format("-20060102-150405.jsonl")
	}
	return nil
}

// run measures all rounds, and appends each row to the file as soon as it is known.
func (o *options) run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	debug.SetGCPercent(400) // as in barnabas bench --prepared
	if err := os.MkdirAll(o.dir, 0o755); err != nil {
		return err
	}
	defer os.RemoveAll(o.dir)
	var failures error
	record := func(r row, err error) {
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			r.Error, r.TimedOut = err.Error(), errors.Is(err, context.DeadlineExceeded)
			err = fmt.Errorf("%s, %s: %w", r.Load, r.Column, err)
		}
		failures = errors.Join(failures, err, appendRow(o.rowsFile, r))
	}
	for range o.rounds {
		if slices.Contains(o.suites, "device") {
			record(measureDevice(ctx, o))
		}
		for _, brokers := range []int{1, 3} {
			selected := slices.DeleteFunc(slices.Clone(loads), func(l load) bool {
				return l.nodes != brokers || !slices.ContainsFunc(l.suites, func(s string) bool { return slices.Contains(o.suites, s) })
			})
			for _, system := range o.systems {
				if len(selected) > 0 && ctx.Err() == nil {
					o.measureSystem(ctx, system, selected, record)
				}
			}
		}
	}
	log.Printf("the raw rows are in %s", o.rowsFile)
	return errors.Join(failures, context.Cause(ctx))
}

// measureSystem starts a cluster, warms it up, and records a row for each load and guarantee.
func (o *options) measureSystem(ctx context.Context, system string, selected []load, record func(row, error)) {
	c, errStart := startCluster(ctx, o, system, selected[0].nodes)
	defer c.kill()
	if errStart == nil && o.maxWarmup > 0 {
		record(c.warmUp(selected))
	}
	columns := []string{system}
	if system == kafka {
		// Whatever a load still causes the JVM to compile should not slow down the faster column.
		columns = []string{kafkaFlush, kafka}
	}
	for _, l := range selected {
		for _, column := range columns {
			r, err := row{}, errStart
			if err == nil {
				r, err = c.measure(l, column == kafkaFlush)
			}
			r.Load, r.Column = l.title(), column
			record(r, err)
		}
	}
}
