package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
)

// ticket is a public bug of Kafka or Redpanda, with the mutant that plants it in Barnabas.
type ticket struct {
	area   string
	name   string
	source string // what describes the bug, as a path on github.com
	mutant string
}

const (
	kafka    = "apache/kafka/commit/"
	redpanda = "redpanda-data/redpanda/"
)

// areaProfiles has the profile that someone who works on an area would run.
var areaProfiles = map[string]string{
	"Replication": "cluster", "KRaft": "cluster", "Storage": "single", "Transactions": "transactions", "Groups": "groups",
}

var tickets = []ticket{
	{"Replication", "KAFKA-6361", kafka + "9679c44d2b5", "leaders-end-alone"},
	{"Replication", "KAFKA-7128", kafka + "70c51633f2f", "joins-behind-epoch-start"},
	{"Replication", "KAFKA-7415", kafka + "f2dd6aa2698", "empty-epoch-unrecorded"},
	{"Replication", "KAFKA-13091", kafka + "26ee78f3923", "shrunk-unnoticed"},
	{"Replication", "KAFKA-14704", kafka + "bd32d98bd7c", "watermark-before-truncation"},
	{"Replication", "redpanda#3003", redpanda + "commit/c230235cfa", "deposed-leader-acknowledges"},

	{"KRaft", "KAFKA-10527", kafka + "05f9803d72b", "leads-on-after-restart"},
	{"KRaft", "KAFKA-10533", kafka + "a72f0c1eac6", "voter-fetches-unsynced"},
	{"KRaft", "KAFKA-12619", kafka + "d2c06c9c3c3", "old-epoch-committed"},
	{"KRaft", "KAFKA-15489", kafka + "37416e1aeba", "no-check-quorum"},
	{"KRaft", "KAFKA-16530", kafka + "f880ad6ccfe", "removed-leader-counted"},

	{"Storage", "KAFKA-4529", kafka + "a9687bc0d8d", "tombstone-too-early"},
	{"Storage", "KAFKA-5490", kafka + "cb0325d484b", "producers-last-removed"},
	{"Storage", "KAFKA-5634", kafka + "6bd7302645a", "retention-above-watermark"},
	{"Storage", "redpanda#3039", redpanda + "issues/3039", "duplicate-rejected"},

	{"Transactions", "KAFKA-5355", kafka + "6a5a908b1cf", "woken-reads-all"},
	{"Transactions", "KAFKA-5522", kafka + "9238aeaa217", "timestamp-above-lso"},
	{"Transactions", "KAFKA-6119", kafka + "501a5e26270", "epoch-kept-at-timeout"},
	{"Transactions", "KAFKA-8351", kafka + "6afb0ca735c", "marker-removed-across-segments"},
	{"Transactions", "KAFKA-9144", kafka + "dbc9cd638f3", "marker-timestamp-ignored"},
	{"Transactions", "KAFKA-9749", kafka + "4c96b7deba5", "marker-error-fatal"},
	{"Transactions", "KAFKA-14884", kafka + "ea0bb001262", "verified-before-marker"},
	{"Transactions", "redpanda#3036", redpanda + "commit/498031126c", "lso-inclusive"},
	{"Transactions", "redpanda#3616", redpanda + "pull/3616", "commit-retry-rejected"},

	{"Groups", "KAFKA-2000", kafka + "b22a4f0782d", "offsets-outlive-topic"},
	{"Groups", "KAFKA-9801", kafka + "94ef25ab912", "static-replaced-silently"},
	{"Groups", "KAFKA-10284", kafka + "7ca299b8c0f", "static-replacement-unwritten"},
	{"Groups", "KAFKA-12890", kafka + "d294b946ca7", "unsynced-waited-for"},
	{"Groups", "KAFKA-13636", kafka + "78a37894965", "offsets-expire-in-rebalance"},
	{"Groups", "KAFKA-16973", kafka + "ee550c4b770", "uncommitted-offsets-told"},
}

const (
	ticketsFile     = "tickets.txt"
	ticketFirstSeed = 9_000_001
	ticketSeeds     = 12
)

// measurement is the result of one search for a ticket's mutant.
type measurement struct {
	seeds     int    // 0 if it was missed
	invariant string // the released name
	scenario  string // "" for the random phase
}

// updateTickets measures the named mutants, or all, and writes the page.
func (s *suite) updateTickets(names []string) error {
	if !slices.Equal(names, []string{"none"}) {
		if err := s.measureTickets(names); err != nil {
			return err
		}
	}
	return writePage(s.dir)
}

// measureTickets searches for the named mutants of tickets, or all, and saves each result.
func (s *suite) measureTickets(names []string) error {
	results, err := loadMeasurements(s.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.ContainsFunc(tickets, func(t ticket) bool { return t.mutant == name }) {
			return fmt.Errorf("%q is not the mutant of a ticket", name)
		}
	}
	for _, one := range tickets {
		if len(names) > 0 && !slices.Contains(names, one.mutant) {
			continue
		}
		results[one.mutant] = s.measure(one.mutant, areaProfiles[one.area])
		fmt.Fprintln(s.out, one.name, one.mutant, results[one.mutant])
		if err := saveMeasurements(s.dir, results); err != nil {
			return err
		}
	}
	return nil
}

// measure runs seeds of a profile until one fails with the mutant and passes without it.
func (s *suite) measure(name, profile string) measurement {
	e, _ := mutant.Find(name)
	t := &target{mutant: e, profile: profile, virtual: time.Minute}
	for first := uint64(ticketFirstSeed); ; {
		p, v := s.firstDetectingSeed(t, seedRange{first: first, seeds: int(ticketFirstSeed + ticketSeeds - first)})
		if p == nil {
			return measurement{}
		}
		if r := s.runPlan(failingPart(p, v), sim.Options{}); !isClean(&r) {
			fmt.Fprintf(s.out, "%v: seed %d also fails without the mutant: %s\n", t, p.Seed, describe(&r))
			first = p.Seed + 1
			continue
		}
		return measurement{seeds: int(p.Seed-ticketFirstSeed) + 1, invariant: v.Invariant, scenario: scenarioOf(v)}
	}
}

// String returns the columns of ticketsFile that follow the mutant.
func (m measurement) String() string {
	if m.seeds == 0 {
		return "missed"
	}
	return strings.TrimSpace(fmt.Sprintln(m.seeds, m.invariant, m.scenario))
}

// loadMeasurements returns the recorded measurements by mutant.
func loadMeasurements(dir string) (map[string]measurement, error) {
	results := make(map[string]measurement)
	return results, forEachRow(filepath.Join(dir, ticketsFile), func(row []string) (err error) {
		var m measurement
		switch {
		case len(row) == 2 && row[1] == "missed":
		case len(row) == 3 || len(row) == 4:
			m.invariant, m.scenario = row[2], strings.Join(row[3:], "")
			m.seeds, err = strconv.Atoi(row[1])
		default:
			err = fmt.Errorf("got %d columns, want 3 or 4, or the word missed", len(row))
		}
		results[row[0]] = m
		return err
	})
}

func saveMeasurements(dir string, results map[string]measurement) error {
	text := "# For the mutant of each ticket: the seeds that it took, the invariant and the scenario (just tickets).\n"
	for _, one := range tickets {
		if m, ok := results[one.mutant]; ok {
			text += fmt.Sprintln(one.mutant, m)
		}
	}
	return os.WriteFile(filepath.Join(dir, ticketsFile), []byte(text), 0o644)
}
