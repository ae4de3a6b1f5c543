//go:build linux

package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// layout is what loads must have in common to share a cluster.
type layout struct {
	brokers int
	isWide  bool
}

// turn is the measurement of one system in one round.
type turn struct {
	layout
	round       int // from 0
	system      string
	selected    []selection // with only this system's columns
	keepRunning bool        // the cluster also serves the system's next turn
}

// schedule returns the turns in order. All rounds of a layout are consecutive, so at most one
// cluster waits for its next turn. That is Kafka, whose warm-up takes longer than its loads. With
// thousands of partitions, it would not be idle meanwhile.
func (o *options) schedule() (turns []turn) {
	for _, shape := range []layout{{1, false}, {3, false}, {3, true}} {
		var present []string
		for _, system := range withBefore(systems) {
			if len(o.selectFor(shape, system, 0)) > 0 {
				present = append(present, system)
			}
		}
		for round := range o.rounds {
			for _, system := range orderOfRound(present, round) {
				keepRunning := system == kafka && !shape.isWide && round < o.rounds-1
				turns = append(turns, turn{shape, round, system, o.selectFor(shape, system, round), keepRunning})
			}
		}
	}
	return turns
}

func (o *options) selectFor(shape layout, system string, round int) (selected []selection) {
	for _, s := range o.selected {
		columns := slices.DeleteFunc(slices.Clone(s.columns), func(column string) bool { return systemOf(column) != system })
		if len(columns) > 0 && shape == (layout{s.nodes, s.isWide()}) {
			selected = append(selected, selection{s.load, orderOfRound(columns, round)})
		}
	}
	return selected
}

// orderOfRound rotates the items every second round and reverses them in between. Rotation alone
// would keep most neighbors in the same order.
func orderOfRound[T any](items []T, round int) []T {
	first := round / 2 % max(len(items), 1)
	ordered := slices.Concat(items[first:], items[:first])
	if round%2 == 1 {
		slices.Reverse(ordered)
	}
	return ordered
}

// estimate returns the expected duration on two idle cores.
func (o *options) estimate() (total time.Duration) {
	if o.measuresDevice() {
		total = time.Duration(o.rounds) * o.duration
	}
	isRunning := false // Kafka
	for _, t := range o.schedule() {
		n := time.Duration(t.brokers)
		if t.system != kafka {
			total += min(minWarmup, o.warmupLimit(t.brokers)) + n*time.Second/2
		} else if !isRunning {
			total += min((20+20*n)*time.Second, o.warmupLimit(t.brokers)) + n*7*time.Second
		}
		if t.system == kafka {
			isRunning = t.keepRunning
		}
		for _, s := range t.selected {
			// A load takes its window and a quarter as much to warm up. Its topic takes the rest.
			each := cmp.Or(s.cost, 1.25)*o.duration.Seconds() + 0.5 + float64(s.partitions)/250
			total += time.Duration(each * float64(len(s.columns)) * float64(time.Second))
		}
	}
	return total
}

// describe says what a run measures, and how long that takes.
func (o *options) describe() string {
	text := fmt.Sprintf("Expected duration: about %v. Rounds: %d. Windows: %v.\n", o.estimate().Round(time.Second), o.rounds, o.duration)
	for _, s := range o.selected {
		text += fmt.Sprintf("  %-20s%s\n", s.id, strings.Join(s.columns, "; "))
	}
	return text
}
