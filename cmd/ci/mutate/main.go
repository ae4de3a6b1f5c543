package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

var defaultPackages = []string{"core/controller", "core/raft", "core/replica", "core/storage", "core/txn"}

type options struct {
	checkout, out, changedSince string
	packages, testPackages      []string
	seed                        uint64
	sample, seeds, jobs         int
	pool, budget, testBudget    time.Duration
	memoryMiB                   int
}

func main() {
	o, err := parseOptions(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(2)
	}
	if err := o.run(os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "mutate:", err)
		os.Exit(1)
	}
}

func parseOptions(args []string) (*options, error) {
	o, f := new(options), flag.NewFlagSet("mutate [flags] [PACKAGE...]", flag.ExitOnError)
	f.StringVar(&o.out, "out", "_mutate", "`directory` for the lists and the binaries")
	f.StringVar(&o.changedSince, "changed", "", "run every mutant in the lines of core that differ from this `commit`")
	f.Uint64Var(&o.seed, "seed", 1, "chooses the sample, and is the first seed of the simulations")
	f.IntVar(&o.sample, "sample", 60, "mutants per package; 0 only lists the unreached lines")
	f.IntVar(&o.seeds, "seeds", 100, "the most seeds of one profile or scenario")
	f.DurationVar(&o.pool, "pool", 4*time.Minute, "CPU time for the simulations that learn which mutants they reach")
	f.IntVar(&o.jobs, "jobs", 2, "processes in parallel")
	f.DurationVar(&o.budget, "budget", 1500*time.Millisecond, "CPU time after which a mutant gets no further simulation")
	f.DurationVar(&o.testBudget, "test-budget", 3*time.Second, "likewise for unit tests; 0 omits them")
	f.IntVar(&o.memoryMiB, "memory", 2048, "memory limit of each process, in `MiB`")
	tests := f.String("tests", "core", "`packages` whose tests run beside those of the mutated ones, separated by commas")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	if min(o.seeds, o.jobs, o.memoryMiB) < 1 || min(o.pool, o.budget) <= 0 || o.sample < 0 || o.testBudget < 0 {
		return nil, errors.New("-seeds, -jobs, -memory, -pool and -budget must be positive, and no number may be negative")
	}
	if o.changedSince != "" && f.NArg() > 0 {
		return nil, errors.New("give either -changed or packages")
	}
	for _, dir := range f.Args() {
		o.packages = append(o.packages, path.Clean(dir))
	}
	if len(o.packages) == 0 {
		o.packages = defaultPackages
	}
	o.testPackages = strings.FieldsFunc(*tests, func(r rune) bool { return r == ',' })
	// Other packages reach the operating system, where a mutant could remove real files.
	for _, dir := range slices.Concat(o.packages, o.testPackages) {
		if !isBrokerPackage(path.Clean(dir)) {
			return nil, fmt.Errorf("%q is not a package of the broker, such as core/storage", dir)
		}
	}
	var checkoutErr, outErr error
	o.checkout, checkoutErr = os.Getwd()
	o.out, outErr = filepath.Abs(o.out)
	return o, errors.Join(checkoutErr, outErr)
}

func (o *options) run(out, progress io.Writer) error {
	sites, err := o.writeOverlay()
	if err != nil {
		return err
	}
	if len(sites) == 0 {
		fmt.Fprintln(out, "the selected code has no mutants")
		return nil
	}
	fmt.Fprintf(progress, "compiling %d mutants\n", len(sites))
	families, err := o.buildSimulations()
	if err != nil {
		return err
	}
	tests, err := o.buildTests(packagesOf(sites))
	if err != nil {
		return err
	}
	fmt.Fprintf(progress, "running %d profiles and scenarios, and %d tests, without a mutant\n", len(families), len(tests))
	simulations, err := o.growPool(families, sites)
	if err != nil {
		return err
	}
	if err := o.measureAll(tests, sites); err != nil {
		return err
	}
	trials := slices.Concat(simulations, tests)
	sample := o.chooseSample(sites)
	fmt.Fprintf(progress, "running %d mutants, with %d simulations to choose from\n", len(sample), len(simulations))
	err = inParallel(o.jobs, sample, func(m *mutant) (err error) {
		m.simulator, err = o.search(m.site, sites, simulations, o.budget)
		if err == nil && m.simulator.status != found {
			m.tests, err = o.search(m.site, sites, tests, o.testBudget)
		}
		return err
	})
	if err != nil {
		return err
	}
	o.printScores(out, sites, sample)
	return errors.Join(o.writeLists(out, sites, sample, simulations, tests), baselineFailures(trials))
}
