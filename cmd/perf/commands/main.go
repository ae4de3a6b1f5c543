//go:build linux

// Command commands times the commands and features of the real binary at one size and at ten times
// that size, and fails if a cost grows faster than its input:
//
//	commands [FLAGS] BARNABAS DIR [PATTERN]
//
// PATTERN is a regular expression that selects rows by their names, which are SUITE/ROW. The brokers
// listen on loopback, and use a temporary directory in DIR. suites.go has the rows, and
// docs/internals/BENCHMARKS.md the method.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/perf/internal/scratch"
)

type options struct {
	dir     string // has bin/barnabas, and the directory of the current trial
	pattern *regexp.Regexp
	scale   float64
	peers   []string
	timeout time.Duration
}

func main() {
	var o options
	pflag.Float64Var(&o.scale, "scale", 1, "multiply all sizes by this factor")
	pflag.StringSliceVar(&o.peers, "peers", []string{"kcat"}, "the programs to compare with: kcat, kafka or none")
	pflag.DurationVar(&o.timeout, "timeout", 10*time.Minute, "fail a row that takes longer")
	pflag.Usage = func() {
		fmt.Fprintf(os.Stderr, "usage: commands [FLAGS] BARNABAS DIR [PATTERN]\n%s", pflag.CommandLine.FlagUsages())
	}
	pflag.Parse()
	isUnknown := func(peer string) bool { return peer != "kcat" && peer != "kafka" && peer != "none" }
	if pflag.NArg() < 2 || pflag.NArg() > 3 || o.scale <= 0 || slices.ContainsFunc(o.peers, isUnknown) {
		pflag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := o.run(ctx, pflag.Arg(0), pflag.Arg(1), pflag.Arg(2)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (o *options) run(ctx context.Context, binary, parent, pattern string) (err error) {
	if o.pattern, err = regexp.Compile(pattern); err != nil {
		return err
	}
	selected := selectRows(suites, o.pattern)
	if len(selected) == 0 {
		return fmt.Errorf("no row matches %q", pattern)
	}
	dir, remove, err := scratch.Create(parent)
	if err != nil {
		return err
	}
	defer remove()
	if err := o.install(binary, dir); err != nil {
		return err
	}
	var failures []error
	for _, s := range selected {
		failures = append(failures, o.runSuite(ctx, s))
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return errors.Join(failures...)
}

// install gives the binary the name by which the rows call it.
func (o *options) install(binary, dir string) (err error) {
	if o.dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	if binary, err = filepath.Abs(binary); err != nil {
		return err
	}
	bin := filepath.Join(o.dir, "bin")
	return errors.Join(os.Mkdir(bin, 0o755), os.Symlink(binary, filepath.Join(bin, "barnabas")))
}

// runSuite runs a suite at both sizes, and prints its table.
func (o *options) runSuite(ctx context.Context, s suite) error {
	size := 0
	var small []result
	if s.size > 0 {
		size = max(1, int(float64(s.size)*o.scale))
		var err error
		if small, err = runTrial(ctx, o, s, size, nil); err != nil {
			return fmt.Errorf("%s at size %d: %w", s.name, size, err)
		}
	}
	large, err := runTrial(ctx, o, s, factor*size, o.peers)
	if err != nil {
		return fmt.Errorf("%s at size %d: %w", s.name, factor*size, err)
	}
	return report(os.Stdout, s, size, small, large)
}
