//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// factor is the ratio between the two sizes.
const factor = 10

// limit bounds the growth of a cost from the smaller size to the larger.
type limit struct {
	name   string
	of     func(cost) float64
	growth float64
	floor  float64 // a cost up to this is noise, and may grow by any factor
}

// Counts get a margin for longer names and numbers. CPU time gets a larger one, because the speed
// of a shared host varies twofold. A broker also serves the smaller size from memory, and the larger
// from files. Wall time has no limit.
var limits = []limit{
	{"requests", func(c cost) float64 { return c.requests }, 1.5 * factor, 500},
	{"broker bytes", func(c cost) float64 { return c.brokerBytes }, 1.5 * factor, 1e6},
	{"I/O bytes", func(c cost) float64 { return c.ioBytes }, 1.5 * factor, 1e6},
	{"memory", func(c cost) float64 { return c.memory }, 1.5 * factor, 0},
	{"broker memory", func(c cost) float64 { return c.brokerMemory }, 1.5 * factor, 0},
	{"CPU", func(c cost) float64 { return c.cpu }, 2.5 * factor, 0.5},
	{"broker CPU", func(c cost) float64 { return c.brokerCPU }, 4 * factor, 0.5},
}

// checkGrowth returns the costs that have grown faster than the input.
func checkGrowth(small, large cost) error {
	var excesses []string
	for _, l := range limits {
		if from, to := l.of(small), l.of(large); to > l.floor && to > l.growth*from {
			excesses = append(excesses, fmt.Sprintf("%s grew from %.4g to %.4g, more than %g times", l.name, from, to, l.growth))
		}
	}
	if excesses == nil {
		return nil
	}
	return errors.New(strings.Join(excesses, "; "))
}

// report prints the costs at the larger size, each with its growth, and returns the failures. small is
// nil for a suite without a size.
func report(out io.Writer, s suite, size int, small, large []result) error {
	title := s.name
	if small != nil {
		title = fmt.Sprintf("%s: %d %s (growth from %d)", s.name, factor*size, s.unit, size)
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\n%s\nROW\tWALL s\tCPU s\tMB\tI/O MB\tBROKER CPU s\tBROKER MB\tREQUESTS\tTRAFFIC MB\tPEER\n", title)
	var failures []error
	for i, r := range s.rows {
		if r.name == "" {
			continue
		}
		var from result
		if small != nil {
			from = small[i]
		}
		to := large[i]
		err := cmp.Or(from.err, to.err)
		if err == nil && small != nil {
			err = checkGrowth(from.cost, to.cost)
		}
		remark := ""
		if p := to.peer; p != nil {
			remark = fmt.Sprintf("%s: %.2f s, %.3f CPU s, %.0f MB ", r.peerProgram(), p.wall, p.cpu, p.memory/1e6)
		}
		if err != nil {
			remark += "FAILED"
			failures = append(failures, fmt.Errorf("%s/%s: %w", s.name, r.name, err))
		}
		fmt.Fprintf(w, "%s\t%.2f\t%.3f%s\t%.0f\t%.1f%s\t%.2f%s\t%.0f\t%.0f%s\t%.1f%s\t%s\n", r.name, to.wall,
			to.cpu, growth(from.cpu, to.cpu), to.memory/1e6, to.ioBytes/1e6, growth(from.ioBytes, to.ioBytes),
			to.brokerCPU, growth(from.brokerCPU, to.brokerCPU), to.brokerMemory/1e6,
			to.requests, growth(from.requests, to.requests), to.brokerBytes/1e6, growth(from.brokerBytes, to.brokerBytes), remark)
	}
	return errors.Join(append(failures, w.Flush())...)
}

func growth(from, to float64) string {
	if from == 0 {
		return ""
	}
	return fmt.Sprintf(" (%.0fx)", to/from)
}
