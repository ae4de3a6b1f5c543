package clustertest

import (
	"errors"
	"slices"
	"testing"
)

func TestShrinkKeepsTheFaultsThatMatter(t *testing.T) {
	var all []Fault
	for id := range 23 {
		all = append(all, Fault{Broker: id})
	}
	for _, want := range [][]Fault{nil, {all[0]}, {all[22]}, {all[3], all[4]}, {all[1], all[11], all[20]}, all} {
		got, err := shrink(all, func(faults []Fault) (bool, error) {
			return !slices.ContainsFunc(want, func(f Fault) bool { return !slices.Contains(faults, f) }), nil
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v (%v), want %v", got, err, want)
		}
	}

	runs, timeout := 0, errors.New("timeout")
	got, err := shrink(all, func(faults []Fault) (bool, error) {
		if runs++; runs > 2 {
			return false, timeout
		}
		return len(faults) > 0, nil
	})
	if !errors.Is(err, timeout) || len(got) != 11 || runs != 3 {
		t.Errorf("after a timeout: got %d faults after %d runs (%v), want 11 after 3", len(got), runs, err)
	}
}
