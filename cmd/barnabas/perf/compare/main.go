//go:build linux

// Command compare benchmarks Barnabas against Apache Kafka or against an earlier binary, and prints
// Markdown tables. The script run in this directory builds it and puts Kafka's jars in CLASSPATH.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

const usage = `usage: run [flags] DIR [ROUNDS [WHAT,...]]
       run --print FILE...

DIR is created on the disk to measure, and removed. The machine should be idle. WHAT is a row, a
suite or "all"; the default is three rounds of the suite "targets". That suite, and a row that has
a target, run only on the systems that the target compares; for a row, --systems selects others.

Each round starts Barnabas again, changes the order of the systems, and measures the device. Kafka
keeps running between rounds, to stay warm, except with 1,000 partitions or more. Producers at full
speed write to topics that retain 8 GB, in segments of a quarter of a replica's share. Bursts and
backlogs are repeated on new topics until they fill the window.

Cells hold the median and the range of the rounds. Overlapping ranges are inconclusive, and a target
within the range is undecided. Equal systems differ in one comparison of 10 with three rounds, and in
one of 126 with five. A result names what makes it unreliable: a busy machine, windows under 10 s,
or a cold JVM. A load that fails is marked in the tables, and makes the exit code 1.

`

// options are the arguments of a run.
type options struct {
	dir, binary, before, rowsFile string
	rounds                        int
	selected                      []selection
	bounds                        []bound
	duration, maxWarmup           time.Duration
	maxDiskGB                     float64
	freeAtStart                   float64 // GB
}

func main() {
	var o options
	pflag.StringVar(&o.binary, "barnabas", "barnabas", "the broker's `binary`")
	pflag.StringVar(&o.before, "before", "", "compare with this earlier `binary` instead of Kafka")
	pflag.StringVar(&o.rowsFile, "rows", "", "`file` to append the raw rows to; the tables cover all of it (default DIR-TIME.jsonl)")
	only := pflag.StringSlice("systems", nil, "measure only these of "+strings.Join(systems, ", "))
	pflag.DurationVar(&o.duration, "duration", minWindow, "measurement window of a load; fixed amounts of data scale with it")
	pflag.DurationVar(&o.maxWarmup, "max-warmup", defaultMaxWarmup, "cap on the warm-up of a cluster; one broker gets half, a Java client a quarter")
	pflag.Float64Var(&o.maxDiskGB, "max-disk", 22, "disk use in `GB` at which a load is aborted; 2 GB always stay free")
	bounds := pflag.StringArray("at-most", nil, "print no tables, and fail if a count exceeds its bound, given as `ROW:COUNT=BOUND`")
	dryRun := pflag.Bool("dry-run", false, "only print what would be measured, and how long that takes")
	printOnly := pflag.Bool("print", false, "only print the tables for files of raw rows")
	pflag.Usage = func() { fmt.Fprint(os.Stderr, usage, listLoads(), "\n", pflag.CommandLine.FlagUsages()) }
	pflag.Parse()
	log.SetFlags(log.Ltime)
	files, err := pflag.Args(), error(nil)
	if !*printOnly || len(files) == 0 {
		if err := o.parse(pflag.Args(), *only, *bounds); err != nil {
			fmt.Fprintf(os.Stderr, "compare: %v (see --help)\n", err)
			os.Exit(2)
		}
		if *dryRun {
			fmt.Print(o.describe())
			return
		}
		if err := o.checkTools(); err != nil {
			log.Fatal(err)
		}
		fmt.Fprint(os.Stderr, o.describe())
		files, err = []string{o.rowsFile}, o.run()
	}
	rows, errRead := readRows(files)
	if len(o.bounds) > 0 {
		errRead = errors.Join(errRead, checkBounds(os.Stdout, o.bounds, rows))
	} else {
		fmt.Print(formatTables(rows))
	}
	if err = errors.Join(err, errRead); err != nil {
		log.Fatal(err)
	}
}

func (o *options) parse(args, only, bounds []string) (err error) {
	if len(args) < 1 || len(args) > 3 {
		return errors.New("want DIR [ROUNDS [WHAT,...]]")
	}
	args = append(args, []string{"", strconv.Itoa(minRounds), targetSuite}[len(args):]...)
	if o.rounds, err = strconv.Atoi(args[1]); err != nil || o.rounds < 1 {
		return fmt.Errorf("ROUNDS %q is not a positive number", args[1])
	}
	for _, system := range only {
		if !slices.Contains(systems, system) {
			return fmt.Errorf("unknown system %q", system)
		}
	}
	if o.selected, err = selectLoads(strings.Split(args[2], ","), only, o.before != ""); err != nil {
		return err
	}
	if o.bounds, err = parseBounds(bounds); err != nil {
		return err
	}
	if o.duration < 100*time.Millisecond || !(o.maxDiskGB >= 1) {
		return errors.New("--duration must be at least 100ms, and --max-disk at least 1")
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
