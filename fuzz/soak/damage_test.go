//go:build unix

package main

import "testing"

func TestDiskFaultJustifiesOnlyCorruptionOfItsPartition(t *testing.T) {
	b := &broker{}
	b.damaged.Store("soak-1-2", true)
	for line, want := range map[string]bool{
		"DAMAGED: offsets 1 to 2 of soak-1-2 are offline":                                                  false,
		"DAMAGED: offsets 1 to 2 of soak-1-3 are offline":                                                  true,
		"NO COPY: offsets 1 to 2 of soak-1-2 stay offline":                                                 true,
		"12:00 ERROR DAMAGED: offsets 1 to 2 of soak-1-2 are offline [storage.damaged partition=soak-1-2]": false,

		"DATA LOSS: truncating soak-1-2": true,
	} {
		if got := b.isAlarming(line); got != want {
			t.Errorf("%q is alarming: got %t, want %t", line, got, want)
		}
	}
}
