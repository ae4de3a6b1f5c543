package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// campaign is the output of one barnabas sim run.
type campaign struct {
	profile string
	seeds   []seed
	summary *summary
}

type seed struct {
	Seed, Acked uint64
	Violations  []struct{ Signature, Detail string }
}

type summary struct {
	Seeds  int
	Missed []string `json:"sometimes_missed"`
	Pairs  []struct {
		Feature, Fault string
		Seeds          int
	}
	Checks []struct {
		Check               string
		Applicable, Active  int
		Evaluated, Enforced int64
	}
}

// readCampaigns reads the complete campaigns of a directory, which must have some.
func (c *checker) readCampaigns(dir string) (all []campaign) {
	paths, _ := filepath.Glob(filepath.Join(dir, "*.json"))
	if len(paths) == 0 {
		c.failf("%s has no results", dir)
	}
	for _, path := range paths {
		if one, err := readCampaign(path); err != nil {
			c.failf("%s: %v", path, err)
		} else {
			all = append(all, one)
		}
	}
	return all
}

func readCampaign(path string) (c campaign, err error) {
	c.profile, _, _ = strings.Cut(filepath.Base(path), ".")
	text, err := os.ReadFile(path)
	if err != nil {
		return c, err
	}
	for line := range bytes.Lines(text) {
		var object struct {
			seed
			Summary *summary
		}
		if err := json.Unmarshal(line, &object); err != nil {
			return c, err
		}
		if c.summary = object.Summary; c.summary == nil {
			c.seeds = append(c.seeds, object.seed)
		}
	}
	if c.summary == nil || c.summary.Seeds != len(c.seeds) {
		return c, fmt.Errorf("incomplete after %d seeds", len(c.seeds))
	}
	return c, nil
}

// readLines returns the lines of a file, without comments and empty lines.
func (c *checker) readLines(path string) (lines []string) {
	text, err := os.ReadFile(path)
	if err != nil {
		c.failf("%v", err)
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			line, _, _ = strings.Cut(line, " #")
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

// readNumbers returns the number in a column of each line, keyed by the first column.
func (c *checker) readNumbers(path string, column int) map[string]int {
	numbers := make(map[string]int)
	for _, line := range c.readLines(path) {
		fields := strings.Fields(line)
		n, err := strconv.Atoi(fields[min(column, len(fields)-1)])
		if err != nil || column >= len(fields) {
			c.failf("%s: %q: want a number in column %d", path, line, column+1)
		}
		numbers[fields[0]] = n
	}
	return numbers
}
