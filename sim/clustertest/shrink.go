package clustertest

import (
	"slices"
	"time"
)

// shrink removes faults for as long as fails reports that the remaining ones still fail the test.
// It removes halves, then quarters and so on. If fails returns an error, shrink returns it with the
// best result so far.
func shrink(faults []Fault, fails func([]Fault) (bool, error)) ([]Fault, error) {
	var err error
	try := func(candidate []Fault) (isAccepted bool) {
		if err == nil {
			if isAccepted, err = fails(candidate); isAccepted {
				faults = candidate
			}
		}
		return isAccepted
	}
	if try(nil) {
		return nil, nil
	}
	for size := (len(faults) + 1) / 2; len(faults) > 1 && err == nil; {
		before := len(faults)
		for end := len(faults); end > 0; end -= size { // late faults are the least likely causes
			if start := max(0, end-size); end-start < len(faults) {
				try(slices.Delete(slices.Clone(faults), start, end))
			}
		}
		if size == 1 && len(faults) == before {
			break
		}
		size = (min(size, len(faults)) + 1) / 2
	}
	if rounded := truncateTimes(faults); !slices.Equal(rounded, faults) {
		try(rounded)
	}
	return faults, err
}

// truncateTimes returns the faults with times in whole milliseconds.
func truncateTimes(faults []Fault) []Fault {
	faults = slices.Clone(faults)
	for at := range faults {
		f := &faults[at]
		if f.At = f.At.Truncate(time.Millisecond); f.For > time.Millisecond {
			f.For = f.For.Truncate(time.Millisecond)
		}
	}
	return faults
}
