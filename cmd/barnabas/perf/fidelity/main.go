//go:build linux

// Command fidelity runs the same loads in the simulator and on real brokers, and compares the results.
// The real brokers have emulated volumes and delayed links, and their clients are franz-go. The script
// run builds everything and rewrites the table in docs/RESEARCH.md.
//
//	fidelity measure BINARY RESULTS [PATTERN]   runs the real brokers of the cases that match
//	fidelity table RESULTS [PAGE]               simulates the cases of RESULTS, and prints the table
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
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
		err = writeTable(args[1], args[2])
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
	all := make(results)
	for _, c := range cases {
		if !selected.MatchString(c.name) {
			continue
		}
		log.Print(c.name)
		all[c.name], err = c.measure(ctx, binary, filepath.Dir(file))
		if err != nil {
			return fmt.Errorf("%s: %w", c.name, err)
		}
		content, err := json.Marshal(all)
		if err := errors.Join(err, os.WriteFile(file, content, 0o644)); err != nil {
			return err
		}
	}
	if len(all) == 0 {
		return fmt.Errorf("no case matches %q", pattern)
	}
	return nil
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
	result, err := runLoad(cluster, study.Load.Partitions)
	if err != nil {
		return nil, err
	}
	return study.Load.Summarize(result).Values, nil
}
