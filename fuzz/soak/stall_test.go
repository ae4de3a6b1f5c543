//go:build unix

package main

import (
	"testing"
	"time"
)

func at(second int) time.Time { return time.Unix(int64(second), 0) }

// acknowledgeFrom acknowledges a record on the given partition and all higher ones.
func (d *stallDetector) acknowledgeFrom(partition, second int) {
	for p := partition; p < partitions; p++ {
		d.acknowledged(at(second), p, at(second))
	}
}

func TestStallDetector(t *testing.T) {
	outage := func(d *stallDetector) {
		d.setAvailable(at(10), false)
		d.setAvailable(at(100), true)
	}
	cases := []struct {
		name   string
		events func(d *stallDetector)
		now    int
		want   string
	}{
		{"at the limit", func(*stallDetector) {}, 15, ""},
		{"over the limit", func(*stallDetector) {}, 16, "stall"},
		{"progress", func(d *stallDetector) { d.acknowledgeFrom(0, 10) }, 25, ""},
		{"one partition", func(d *stallDetector) { d.acknowledgeFrom(1, 10) }, 16, "partition 0"},
		{"ended between checks", func(d *stallDetector) { d.acknowledgeFrom(0, 16) }, 17, "16.0 s"},
		{"ended by a fault", func(d *stallDetector) { d.setAvailable(at(16), false) }, 17, "16.0 s"},
		{"a minority fails", func(d *stallDetector) { d.setAvailable(at(10), true) }, 16, "stall"},
		{"no majority", func(d *stallDetector) { d.setAvailable(at(10), false) }, 100, ""},
		{"prompt recovery", outage, 115, ""},
		{"slow recovery", outage, 116, "16.0 s"},
		{"no load", func(d *stallDetector) { d.unwatch(at(10)) }, 100, ""},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			var d stallDetector
			d.setAvailable(at(-100), true)
			d.watch(at(0))
			c.events(&d)
			checkError(t, d.check(at(c.now)), c.want)
		})
	}
}

func TestProgressNeedsNewRecordsOnEveryPartition(t *testing.T) {
	var d stallDetector
	d.acknowledgeFrom(1, 11)
	d.acknowledged(at(11), 0, at(9))
	checkError(t, d.progressedSince(at(10)), "partition 0")
	d.acknowledgeFrom(0, 12)
	checkError(t, d.progressedSince(at(10)), "")
}
