// Package records has the scenarios about what becomes of records in one partition.
package records

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "records-values", Doc: "values are written in every codec, and read back after faults", Setup: scenario.OneOrThree, Play: values},
	}
}

func values(r *scenario.Run) {
	r.MakeTopic("values", 1)
	var written []string
	for range 8 {
		b := r.Values("one", "two")
		b.Codec = scenario.Codec(r.Below(5))
		r.Step("write a batch with %v", b.Codec)
		scenario.Same(r, "the offset of the batch", r.Write("values", 0, b), int64(len(written)))
		written = append(written, "one", "two")
		if r.OneIn(4) {
			r.Shake(r.Leader("values", 0))
		}
		var read []string
		for _, one := range r.Read("values", 0, 0, r.OneIn(2)) {
			read = append(read, string(one.Value))
		}
		scenario.Same(r, "the values", read, written)
	}
}
