//go:build unix

package main

import (
	"fmt"
	"sync"
	"time"
)

const stallLimit = 15 * time.Second

// stallDetector finds stalls. A stall is an interval in which producers have records for a
// partition, a majority of the brokers is up throughout, and the partition acknowledges none.
//
// A broker is up from the moment its process is started or gets SIGCONT until it gets SIGKILL,
// SIGTERM or SIGSTOP. So recovery, elections and failover all count toward a stall, and the loss of
// one of three brokers does not restart the clock. Any majority must be enough, because every ISR
// is complete when a fault begins.
type stallDetector struct {
	mu        sync.Mutex
	watching  bool                  // producers have records for every partition
	available bool                  // a majority of the brokers is up
	since     [partitions]time.Time // start of the current stall
	newest    [partitions]time.Time // when the newest acknowledged record was produced
	longest   time.Duration
	partition int // the partition with the longest stall
}

func (d *stallDetector) watch(now time.Time)   { d.set(now, &d.watching, true) }
func (d *stallDetector) unwatch(now time.Time) { d.set(now, &d.watching, false) }

func (d *stallDetector) setAvailable(now time.Time, available bool) {
	d.set(now, &d.available, available)
}

// set changes one of the two conditions of a stall. A change restarts the clock of every partition.
func (d *stallDetector) set(now time.Time, condition *bool, value bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if *condition == value {
		return
	}
	for p := range partitions {
		d.measure(now, p)
		d.since[p] = now
	}
	*condition = value
}

// acknowledged ends the partition's stall.
func (d *stallDetector) acknowledged(now time.Time, partition int, produced time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.measure(now, partition)
	d.since[partition] = now
	if produced.After(d.newest[partition]) {
		d.newest[partition] = produced
	}
}

func (d *stallDetector) measure(now time.Time, partition int) {
	if stall := now.Sub(d.since[partition]); d.watching && d.available && stall > d.longest {
		d.longest, d.partition = stall, partition
	}
}

// check fails if any stall so far, finished or not, has exceeded the limit.
func (d *stallDetector) check(now time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for p := range partitions {
		d.measure(now, p)
	}
	if d.longest > stallLimit {
		return fmt.Errorf("stall: partition %d acknowledged nothing for %.1f s while a majority of the brokers was up",
			d.partition, d.longest.Seconds())
	}
	return nil
}

// progressedSince checks that every partition has acknowledged a record that was produced after t.
func (d *stallDetector) progressedSince(t time.Time) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for p, newest := range d.newest {
		if !newest.After(t) {
			return fmt.Errorf("partition %d has acknowledged no new record", p)
		}
	}
	return nil
}

func (d *stallDetector) longestStall() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.longest
}
