package main

import (
	"testing"
)

func TestMeasureTicket(t *testing.T) {
	const name, last = "no-check-quorum", ticketFirstSeed + ticketSeeds - 1
	for _, c := range []struct {
		name     string
		violated func(uint64, bool) string
		want     measurement
	}{
		{"in the last seed", onlySeed(last, "AckedOnDisk"), measurement{seeds: ticketSeeds, invariant: "AckedOnDisk"}},
		{"too late", onlySeed(last+1, "AckedOnDisk"), measurement{}},
		{"also without the mutant", func(uint64, bool) string { return "AckedOnDisk" }, measurement{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeSimulator(t)
			f.violated = c.violated
			if err := f.suite().measureTickets([]string{name}); err != nil {
				t.Fatal(err)
			}
			results, err := loadMeasurements(f.dir)
			if got, ok := results[name]; err != nil || !ok || got != c.want {
				t.Errorf("measurement: got %v (recorded: %t, error: %v), want %v", got, ok, err, c.want)
			}
			// A miss in this short search does not exempt the mutant from the nightly one.
			targets, err := loadTargets(f.dir, []string{name})
			if err != nil || len(targets) == 0 {
				t.Errorf("got %d targets and error %v", len(targets), err)
			}
		})
	}
}
