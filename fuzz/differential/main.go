package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/pflag"
)

const (
	exitFailed = 1
	exitUsage  = 2
)

type options struct {
	kafka, barnabas string
	workloads       []string
	seed            uint64
	sequences       int
	steps           []int // nil selects all
	jobs            int
	timeout         time.Duration
	shrinkTime      time.Duration
	verbose         bool
}

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) int {
	o, err := parseOptions(args, stdout)
	if errors.Is(err, pflag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(stderr, "differential:", err)
		return exitUsage
	}
	p, err := connect(o.kafka, o.barnabas, o.timeout)
	if err != nil {
		fmt.Fprintln(stderr, "differential:", err)
		return exitFailed
	}
	if !runCampaign(o, p, stdout) {
		return exitFailed
	}
	return 0
}

func parseOptions(args []string, help io.Writer) (options, error) {
	var o options
	all := slices.Sorted(maps.Keys(workloads))
	flags := pflag.NewFlagSet("differential", pflag.ContinueOnError)
	flags.SetOutput(help)
	flags.StringVar(&o.kafka, "kafka", "", "HOST:PORT of Apache Kafka (required)")
	flags.StringVar(&o.barnabas, "barnabas", "", "HOST:PORT of Barnabas (required)")
	flags.StringSliceVar(&o.workloads, "workloads", all, "the workloads to run")
	flags.Uint64Var(&o.seed, "seed", 1, "seed of the first sequence of each workload")
	flags.IntVar(&o.sequences, "sequences", 100, "number of sequences of each workload")
	flags.IntSliceVar(&o.steps, "steps", nil, "run only the steps with these indexes, to replay a shrunk sequence")
	flags.IntVar(&o.jobs, "jobs", 32, "number of sequences that run concurrently")
	flags.DurationVar(&o.timeout, "timeout", time.Minute, "how long to wait for a response or a condition")
	flags.DurationVar(&o.shrinkTime, "shrink-time", time.Minute, "how long to shrink one sequence")
	flags.BoolVar(&o.verbose, "verbose", false, "print every step with its results")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	switch {
	case flags.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case o.kafka == "" || o.barnabas == "":
		return o, errors.New("--kafka and --barnabas are required")
	case o.sequences < 1 || o.jobs < 1 || o.timeout <= 0:
		return o, errors.New("--sequences, --jobs and --timeout must be positive")
	case len(o.workloads) == 0:
		return o, errors.New("--workloads is empty")
	case o.steps != nil && (o.sequences != 1 || len(o.workloads) != 1):
		return o, errors.New("--steps requires one workload and --sequences 1")
	}
	o.workloads = slices.Compact(slices.Sorted(slices.Values(o.workloads)))
	for _, name := range o.workloads {
		if workloads[name] == nil {
			return o, fmt.Errorf("unknown workload %q, want one of %v", name, all)
		}
	}
	for _, i := range o.steps {
		if n := len(workloads[o.workloads[0]](o.seed).texts); i < 0 || i >= n {
			return o, fmt.Errorf("--steps: index %d is out of range: the sequence has %d steps", i, n)
		}
	}
	return o, nil
}
