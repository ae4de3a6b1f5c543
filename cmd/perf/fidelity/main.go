//go:build linux

// Command fidelity runs the same loads in the simulator and on real brokers, and compares the results.
// The real brokers have emulated volumes and delayed links, and their clients are franz-go, Java's and
// librdkafka. The script run builds everything and rewrites the tables in docs/internals/ACCURACY.md.
//
//	fidelity measure BINARY RESULTS [PATTERN]   runs the cases that match, and adds them to RESULTS
//	fidelity table RESULTS [PAGE]               simulates the cases of RESULTS, and prints the tables
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
)

// results has the values of the real runs, by case and metric.
type results map[string]map[string]float64

func main() {
	log.SetFlags(0)
	err := errors.New("usage: fidelity measure BINARY RESULTS [PATTERN] | fidelity table RESULTS [PAGE]")
	switch count, args := len(os.Args)-1, append(os.Args[1:], ""); {
	case args[0] == "measure" && (count == 3 || count == 4):
		err = measure(args[1], args[2], args[3])
	case args[0] == "table" && (count == 2 || count == 3):
		err = writeTables(args[1], args[2])
	}
	if err != nil {
		log.Fatal(err)
	}
}

func measure(binary, file, pattern string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	selected, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	all, err := readResults(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	cases := slices.DeleteFunc(slices.Concat(hardwareCases, clientCases), func(c testCase) bool { return !selected.MatchString(c.name) })
	if len(cases) == 0 {
		return fmt.Errorf("no case matches %q", pattern)
	}
	var failures error // one failed case does not waste the others
	for _, c := range cases {
		log.Print(c.name)
		values, err := c.measure(ctx, binary, filepath.Dir(file))
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("%s: %w", c.name, err))
			continue
		}
		all[c.name] = values
		content, err := json.Marshal(all)
		if err := errors.Join(err, os.WriteFile(file, content, 0o644)); err != nil {
			return err
		}
	}
	return failures
}

func readResults(file string) (results, error) {
	all := make(results)
	content, err := os.ReadFile(file)
	if err != nil {
		return all, err
	}
	if err := json.Unmarshal(content, &all); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return all, nil
}

func (c *testCase) measure(ctx context.Context, binary, parent string) (_ map[string]float64, err error) {
	study, err := c.study()
	if err != nil {
		return nil, err
	}
	cluster := newCluster(ctx, study.Plan(0, 1))
	defer func() { err = errors.Join(err, cluster.close()) }()
	if err := cluster.start(binary, parent, study.Arms[0].DiskLimits()); err != nil {
		return nil, err
	}
	result, err := runLoad(cluster, &study.Arms[0], c.isStock())
	if err != nil {
		return nil, err
	}
	return study.Arms[0].Load.Summarize(result).Values, nil
}
