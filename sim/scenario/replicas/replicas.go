// Package replicas has the scenarios about leaders, in-sync replicas and the controller.
package replicas

import "barnabas/sim/scenario"

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "replicas-absences", Doc: "one broker after the other is away, and the others go on without it", Setup: several, Play: absences},
	}
}

// several draws a cluster that can do without any one broker.
func several(d *scenario.Draws) scenario.Setup {
	return scenario.Pick(d, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 4, Voters: 1, Apart: true}, scenario.Setup{Brokers: 4, Voters: 3})
}

func absences(r *scenario.Run) {
	r.MakeTopic("values", 1)
	for i := range int64(4) {
		id := scenario.Pick(r, r.Brokers()...)
		r.Lead("values", 0, scenario.Pick(r, r.Partition("values", 0).ISR...))
		var back func()
		switch r.Below(3) {
		case 0:
			r.Step("broker %d ends", id)
			r.End(id)
			back = func() { r.Start(id) }
		case 1:
			r.Step("broker %d stands still", id)
			r.Freeze(id)
			back = func() { r.Thaw(id) }
		case 2:
			r.Step("broker %d is cut off", id)
			r.Cut(id)
			back = r.Mend
		}
		r.Settle()
		scenario.Same(r, "the offset of a record", r.Write("values", 0, r.Values("one")), i)
		back()
		r.Calm()
	}
}
