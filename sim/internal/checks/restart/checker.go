// Package restart checks that a restart changes nothing. It recovers a copy of a node's disk in a
// simulation of its own, and compares the result with the live node, field by field: the logs, the
// metadata, the three coordinators and the budget of client state. The run itself is not affected.
//
// The copy is taken at a random moment at which the journal has no write in flight, and suffers a crash
// or a power loss. Some copies are then stopped cleanly, recovered again and compared again. The disk
// that a clean stop of the live process leaves is checked too.
//
// The comparison uses reflection, so it covers a new field of core at once. A field that a restart may
// change needs a row in volatile.go.
package restart

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
)

// Invariant is the name under which differences are reported.
const Invariant = "RestartChangesState"

// The distance between two checks is counted in steps of the brokers, so that the checks take a fixed
// share of the CPU time, and happen where the state changes. It also grows with the cost of the last
// check.
const (
	meanSteps      = 4000
	stepsPerEvent  = 10  // of the copy's simulation
	bytesPerStep   = 500 // that the copy has read or written
	cleanStopOneIn = 3
)

// Checker checks the nodes of one run.
type Checker struct {
	cluster *machine.Cluster
	Report  func(invariant, detail string)

	exempt    []*machine.Broker
	draws     uint64
	stepsLeft uint64
	reported  map[string]bool // fields
	usedRows  map[string]bool

	minExpiration time.Duration                     // the lowest producer.id.expiration.ms so far
	imageEnds     map[*machine.Broker]record.Offset // when each broker's config was last read
}

// New returns the checker of a cluster.
func New(cluster *machine.Cluster, report func(invariant, detail string)) *Checker {
	c := &Checker{
		cluster: cluster, Report: report, reported: make(map[string]bool), usedRows: make(map[string]bool),
		minExpiration: math.MaxInt64, imageEnds: make(map[*machine.Broker]record.Offset),
	}
	c.stepsLeft = c.below(2 * meanSteps)
	return c
}

func (c *Checker) below(n uint64) uint64 {
	c.draws++
	return c.cluster.Kernel.Random.Below(n, rng.StreamRestartCheck, uint64(c.cluster.Now()), c.draws)
}

// AfterStep checks the broker if a check is due and the broker is quiet.
func (c *Checker) AfterStep(b *machine.Broker) {
	if b.Up && c.imageEnds[b] != b.Process.Image().End {
		c.imageEnds[b] = b.Process.Image().End
		configs := fieldAs[*config.Settings](b.Process, "config")
		c.minExpiration = min(c.minExpiration, configs.Duration("producer.id.expiration.ms"))
	}
	if c.stepsLeft > 0 {
		c.stepsLeft--
	} else {
		c.Check(b)
	}
}

// Check checks the broker now, if it is quiet. It must be called between two steps.
func (c *Checker) Check(b *machine.Broker) {
	if !b.Stopping && c.isComparable(b) {
		cost := c.check(b)
		c.stepsLeft = c.below(2 * (meanSteps + cost))
	}
}

// OnStopped must be called when a clean stop has succeeded, before the process ends.
func (c *Checker) OnStopped(b *machine.Broker) {
	if c.isComparable(b) {
		c.stepsLeft += c.check(b)
	}
}

// Exempt ends the checks of a broker, whose disk may be changed in unknown ways.
func (c *Checker) Exempt(b *machine.Broker) {
	if !slices.Contains(c.exempt, b) {
		c.exempt = append(c.exempt, b)
	}
}

// isComparable reports whether the broker's disk must have all of its state.
func (c *Checker) isComparable(b *machine.Broker) bool {
	if !b.Up || slices.Contains(c.exempt, b) || b.Failure != nil || !b.HasIntactDisk() || c.cluster.HasDamagedDirectory(b.Broker) {
		return false
	}
	d := b.Process.Directory()
	if d.Failure() != nil || !coversLastCommit(d, "Written") {
		return false
	}
	for _, log := range d.Logs().All {
		if log.DurableEnd() < log.End() { // a large append bypasses the journal
			return false
		}
	}
	return true
}

// coversLastCommit reports whether a field of journal.Marks has reached the journal's last commit.
func coversLastCommit(d *storage.Directory, mark string) bool {
	return fieldAs[uint64](d, "journal.marks."+mark) >= fieldAs[uint64](d, "journal.sequence")
}

// check restarts a copy of the broker, and returns the cost of that in steps.
func (c *Checker) check(b *machine.Broker) uint64 {
	now := c.momentOf(b)
	cutsPower := c.below(2) == 0 && b.SurvivesPowerLoss() && now.isSynced
	cause, probe := "a crash", "restart-compared-crash"
	if b.Stopping {
		cause, probe = "its clean stop", "restart-compared-stop"
	} else if cutsPower {
		cause, probe = "a power loss", "restart-compared-power-loss"
	}
	n := newNodeCopy(c.cluster, b, cutsPower)
	n.comparison = comparison{moment: now, usedRows: c.usedRows}
	defer n.host.Kernel.End()

	// Opening the quorum may append to the metadata log, so only the last process does that.
	var err error
	if !b.Stopping && c.below(cleanStopOneIn) == 0 {
		err = n.run(n.stop)
		if err == nil && len(n.differences) == 0 {
			cause, probe = cause+" and a clean stop", "restart-compared-crash-and-stop"
		}
	}
	if err == nil {
		err = n.run(n.compareStateMachines)
	}
	c.cluster.Causes.Count(Invariant, err == nil || !n.mayBeDamaged)
	if err == nil {
		c.cluster.Probe(probe)
	} else if !n.mayBeDamaged {
		c.reportOnce("", fmt.Sprintf("a copy of broker %d does not recover after %s: %v", b.ID, cause, err))
	}
	for _, d := range n.differences {
		c.reportOnce(d.field, fmt.Sprintf("%v, in a copy of broker %d after %s", d, b.ID, cause))
	}
	return n.host.Kernel.Events*stepsPerEvent + (n.host.Disk.BytesRead+n.host.Disk.BytesWritten)/bytesPerStep
}

func (c *Checker) reportOnce(field, detail string) {
	if !c.reported[field] {
		c.reported[field] = true
		c.Report("RestartChangesState", detail)
	}
}

// moment has the circumstances of a check on which rows of the table depend.
type moment struct {
	isSynced       bool  // the whole journal is durable
	isCheckpointed bool  // the live process has stopped, and its last checkpoint has all of its state
	mayBeDamaged   bool  // a fault has damaged files, which the live process need not have noticed
	expiredBefore  int64 // a producer may have expired after a batch with an earlier timestamp
	futureAfter    int64 // or with a later one, which says nothing about when the batch arrived
}

func (c *Checker) momentOf(b *machine.Broker) moment {
	return moment{
		isSynced:       coversLastCommit(b.Process.Directory(), "Durable"),
		isCheckpointed: b.Stopping && slices.Contains(b.Disk.Files(), b.Process.Directory().Path()+"/.kafka_cleanshutdown"),
		mayBeDamaged:   b.WasCorrupted || b.RecoverablyCorrupted || len(b.RemovedFiles) > 0,
		expiredBefore:  c.cluster.WallMillis() + c.cluster.MaxClockShift - c.minExpiration.Milliseconds(),
		futureAfter:    c.cluster.WallMillis() + c.cluster.MaxClockShift,
	}
}

// UnusedRows returns the names in the table of volatile fields that none of the checkers has reached.
func UnusedRows(checkers []*Checker) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(rowsByName)), func(name string) bool {
		return slices.ContainsFunc(checkers, func(c *Checker) bool { return c.usedRows[name] })
	})
}
