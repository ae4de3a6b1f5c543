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

	"barnabas/cmd/perf/internal/volume"
)

const usage = `usage: run [flags] DIR [ROUNDS [LOAD,...]]
       run --print [--page FILE] [--summary FILE] ROWS...

The brokers use a temporary directory in DIR, on the disk to measure. The machine should be idle.
The default is three rounds of "published", the loads of docs/PERFORMANCE.md, which describes the
method. "all" adds the loads that are marked with *. "volume" selects the loads on emulated
cloud volumes instead, which need root, GCC 16 and libfuse3-dev; "volume-single" and "volume-cluster"
select those of one and of three brokers. "endurance" selects the loads that run for minutes, which
need a JDK and 12 GB of disk space; give them one round.

Each result is appended to the file of --rows at once, and replaces those of earlier runs for the
same row and system. A load that fails or is skipped makes the exit code 1, and the run continues.

`

// options are the arguments of a run.
type options struct {
	dir, rowsFile              string
	rounds                     int
	loads                      []load
	systems                    []system
	bounds                     []bound
	duration, maxWarmup, limit time.Duration
	timeout, endurance         time.Duration
	cores                      []int            // one for the clients and one for the brokers
	volumes                    []*volume.Volume // one for each broker, once the loads on volumes have begun
}

func main() {
	var o options
	var chosen systemFlags
	pflag.StringVar(&chosen.binary, "barnabas", "barnabas", "the broker's `binary`")
	pflag.StringVar(&chosen.before, "before", "", "compare with this earlier `binary` instead of Kafka")
	pflag.StringArrayVar(&chosen.also, "also", nil, "also measure the main loads on an earlier binary, given as `NAME=BINARY`")
	pflag.StringSliceVar(&chosen.only, "systems", nil, "measure only these of Kafka, fsync and replicated, each in every load")
	pflag.StringVar(&o.rowsFile, "rows", "", "`file` to append the results to; the tables cover all of it (default DIR-TIME.jsonl)")
	pflag.DurationVar(&o.duration, "duration", defaultWindow, "measurement window, times 2.5 on a volume; fixed amounts of data scale with it")
	pflag.DurationVar(&o.endurance, "endurance", defaultEndurance, "measurement window of the endurance loads")
	pflag.DurationVar(&o.maxWarmup, "max-warmup", 5*time.Minute, "cap on the warm-up of three Kafka brokers; one gets half of it, and volumes a third of either")
	pflag.DurationVar(&o.limit, "limit", 24*time.Hour, "shorten the warm-up and skip the last loads to end within this time")
	pflag.DurationVar(&o.timeout, "timeout", 40*time.Second, "a load fails after this time, plus five windows for each of its rows")
	page := pflag.String("page", "", "write the tables into this Markdown `file`, and the chart beside it")
	summary := pflag.String("summary", "", "write the main results into this Markdown `file`")
	bounds := pflag.StringArray("at-most", nil, "print no tables, and fail if a count exceeds its bound, given as `ROW:COUNT=BOUND`")
	dryRun := pflag.Bool("dry-run", false, "only print what would be measured")
	printOnly := pflag.Bool("print", false, "measure nothing, and use the results in the files ROWS")
	pflag.Usage = func() { fmt.Fprint(os.Stderr, usage, listLoads(), "\n", pflag.CommandLine.FlagUsages()) }
	pflag.Parse()
	log.SetFlags(log.Ltime)
	files, errRun := pflag.Args(), error(nil)
	if !*printOnly || len(files) == 0 {
		if err := o.parse(pflag.Args(), chosen, *bounds); err != nil {
			fmt.Fprintf(os.Stderr, "compare: %v (see --help)\n", err)
			os.Exit(2)
		}
		if *dryRun {
			fmt.Print(o.describe())
			return
		}
		files, errRun = []string{o.rowsFile}, o.run()
	}
	if err := errors.Join(errRun, report(files, o.bounds, *page, *summary)); err != nil {
		log.Fatal(err)
	}
}

func report(files []string, bounds []bound, page, summary string) error {
	results, err := readResults(files)
	if err != nil {
		return err
	}
	if len(bounds) > 0 {
		return checkBounds(os.Stdout, bounds, results)
	}
	fmt.Print(formatComparison(results), formatChanges(results))
	if page != "" {
		err = writePage(page, results)
	}
	if summary != "" {
		err = errors.Join(err, replaceGenerated(summary, formatSummary(results)))
	}
	return err
}

func (o *options) parse(args []string, chosen systemFlags, bounds []string) (err error) {
	if len(args) < 1 || len(args) > 3 {
		return errors.New("want DIR [ROUNDS [LOAD,...]]")
	}
	args = append(args, []string{"", strconv.Itoa(minRounds), "published"}[len(args):]...)
	if o.rounds, err = strconv.Atoi(args[1]); err != nil || o.rounds < 1 {
		return fmt.Errorf("ROUNDS %q is not a positive number", args[1])
	}
	if o.systems, err = chosen.systems(); err != nil {
		return err
	}
	if o.loads, err = selectLoads(strings.Split(args[2], ",")); err != nil {
		return err
	}
	if o.bounds, err = parseBounds(bounds); err != nil {
		return err
	}
	if o.duration < 100*time.Millisecond || o.duration > 4*defaultWindow { // the data must fit into memory
		return fmt.Errorf("--duration must be between 100ms and %v", 4*defaultWindow)
	}
	if o.endurance < time.Second && slices.ContainsFunc(o.loads, func(l load) bool { return l.isEndurance }) {
		return errors.New("--endurance must be at least 1s")
	}
	if o.dir, err = filepath.Abs(args[0]); err != nil {
		return err
	}
	if o.rowsFile == "" {
		o.rowsFile = o.dir + time.Now().Format("-20060102-150405.jsonl")
	}
	return nil
}

func (o *options) describe() (text string) {
	for _, s := range o.systems {
		text += s.name() + ":"
		for _, l := range o.loads {
			if s.runs(l) {
				text += " " + l.id
			}
		}
		text += "\n"
	}
	return text
}
