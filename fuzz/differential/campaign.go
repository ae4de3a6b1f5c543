package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	// confirmations is how often a difference must recur before it fails the run.
	confirmations = 4
	// A run fails if more than unstableAllowance plus unstablePercent of its sequences are
	// unstable.
	unstableAllowance = 3
	unstablePercent   = 5
)

// A campaign runs the sequences that the options select, and reports the results.
type campaign struct {
	options
	pair *pair

	mu       sync.Mutex // guards the fields below
	out      io.Writer
	tallies  map[string]*tally // by workload
	excused  map[string]int    // by intended difference
	reported map[string]bool   // by signature
}

type tally struct{ sequences, steps, different, unstable int }

// runCampaign reports whether the run passed.
func runCampaign(o options, p *pair, out io.Writer) bool {
	c := &campaign{
		options: o, pair: p, out: out,
		tallies: map[string]*tally{}, excused: map[string]int{}, reported: map[string]bool{},
	}
	for _, name := range o.workloads {
		c.tallies[name] = &tally{}
	}
	var wg sync.WaitGroup
	slots := make(chan struct{}, o.jobs)
	for i := range o.sequences {
		for _, name := range o.workloads {
			slots <- struct{}{}
			wg.Go(func() {
				c.check(name, o.seed+uint64(i))
				<-slots
			})
		}
	}
	wg.Wait()
	return c.summarize()
}

// check runs one sequence. It confirms and shrinks the first difference of each signature.
func (c *campaign) check(name string, seed uint64) {
	q := workloads[name](seed)
	var indexes []int
	for i := range q.texts {
		if c.steps == nil || slices.Contains(c.steps, i) {
			indexes = append(indexes, i)
		}
	}
	e := c.pair.execute(name, q, indexes)
	title := fmt.Sprintf("%s, seed %d", name, seed)
	t := c.tallies[name]
	known := false
	c.locked(func() {
		t.sequences++
		t.steps += len(e.trace)
		for _, row := range e.excused {
			c.excused[row]++
		}
		if c.verbose {
			fmt.Fprintf(c.out, "%s\n%s", title, formatTrace(e.trace))
		}
		known = e.differs && c.reported[e.last().signature()]
	})
	if !e.differs {
		return
	}

	d := e.last()
	indexes = indexes[:slices.Index(indexes, d.index)+1]
	for i := 0; i < confirmations && !known; i++ {
		if !c.pair.execute(name, q, indexes).differs {
			c.locked(func() {
				t.unstable++
				fmt.Fprintf(c.out, "unstable: %s\n%s", title, formatTrace([]difference{d}))
			})
			return
		}
	}
	c.locked(func() {
		t.different++
		known = c.reported[d.signature()]
		c.reported[d.signature()] = true
	})
	if known {
		return
	}

	deadline := time.Now().Add(c.shrinkTime)
	indexes = shrink(indexes, func(candidate []int) bool {
		if !time.Now().Before(deadline) {
			return false
		}
		shorter := c.pair.execute(name, q, candidate)
		same := shorter.differs && shorter.last().index == d.index && shorter.last().failed() == d.failed()
		if same {
			e = shorter
		}
		return same
	})
	c.locked(func() {
		fmt.Fprintf(c.out, "DIFFERENT: %s\n%s  replay: just differential 1 --workloads %s --seed %d%s --verbose\n\n",
			title, formatTrace(e.trace), name, seed, stepsFlag(indexes))
	})
}

func (c *campaign) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *campaign) summarize() (passed bool) {
	for _, row := range slices.Sorted(maps.Keys(c.excused)) {
		fmt.Fprintf(c.out, "intended, %d times: %s\n", c.excused[row], row)
	}
	passed = true
	total := 0
	for _, name := range c.workloads {
		t := c.tallies[name]
		fmt.Fprintf(c.out, "%s: %d sequences, %d steps, %d different, %d unstable\n",
			name, t.sequences, t.steps, t.different, t.unstable)
		total += t.sequences
		if limit := unstableAllowance + t.sequences*unstablePercent/100; t.unstable > limit {
			fmt.Fprintf(c.out, "%s: unstable sequences: got %d, want at most %d\n", name, t.unstable, limit)
			passed = false
		}
		passed = passed && t.different == 0
	}
	verdict := "passed"
	if !passed {
		verdict = "FAILED"
	}
	fmt.Fprintf(c.out, "%s: %d sequences, seeds %d to %d\n", verdict, total, c.seed, c.seed+uint64(c.sequences)-1)
	return passed
}

// formatTrace shows each step with its result. Lines that only one broker returned carry its name.
func formatTrace(trace []difference) string {
	var b strings.Builder
	for _, d := range trace {
		fmt.Fprintf(&b, "  %3d %s\n", d.index, d.step)
		kafka, barnabas := d.lines()
		for line := range strings.SplitSeq(d.kafka, "\n") {
			source := ""
			if slices.Contains(kafka, line) {
				source = "Kafka:"
			}
			fmt.Fprintf(&b, "      %-9s %s\n", source, line)
		}
		for _, line := range barnabas {
			fmt.Fprintf(&b, "      %-9s %s\n", "Barnabas:", line)
		}
		if d.kafka != d.barnabas && len(kafka)+len(barnabas) == 0 {
			fmt.Fprintf(&b, "      Barnabas: the same lines in another order: %q\n", d.barnabas)
		}
	}
	return b.String()
}

func stepsFlag(indexes []int) string {
	if len(indexes) == 0 {
		return ""
	}
	var numbers []string
	for _, i := range indexes {
		numbers = append(numbers, strconv.Itoa(i))
	}
	return " --steps " + strings.Join(numbers, ",")
}
