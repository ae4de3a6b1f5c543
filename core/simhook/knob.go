package simhook

import "time"

// Knob is a size, count or time of core that small simulations would never reach, so the simulator
// may choose a smaller value. Times are in milliseconds.
type Knob uint16

// Period is a Knob for a time.
type Period struct{ Knob }

type knobRow struct {
	name                string
	production, minimum int
}

var knobRows []knobRow //core:variable written only while the package is initialized

func size(name string, production, minimum int) Knob {
	knobRows = append(knobRows, knobRow{name, production, minimum})
	return Knob(len(knobRows) - 1)
}

func period(name string, production, minimum time.Duration) Period {
	return Period{size(name, int(production.Milliseconds()), int(minimum.Milliseconds()))}
}

// AllKnobs returns the knobs in the order of their declaration.
func AllKnobs() (all []Knob) {
	for i := range knobRows {
		all = append(all, Knob(i))
	}
	return all
}

// String returns the knob's name as it appears in plans.
func (k Knob) String() string { return knobRows[k].name }

// Default returns the knob's value in production.
func (k Knob) Default() int { return knobRows[k].production }

// Min returns the smallest value with which brokers still make timely progress.
func (k Knob) Min() int { return knobRows[k].minimum }

// DefaultDuration returns the period's value in production.
func (p Period) DefaultDuration() time.Duration { return Knobs(nil).Duration(p) }

// Knobs holds overrides, indexed by Knob. A zero or missing entry selects the default.
type Knobs []int

// Of returns the value of a knob. The value never changes, so callers can cache it.
func (all Knobs) Of(k Knob) int {
	if int(k) < len(all) && all[k] > 0 {
		return all[k]
	}
	return k.Default()
}

// Duration returns the value of a period.
func (all Knobs) Duration(p Period) time.Duration {
	return time.Duration(all.Of(p.Knob)) * time.Millisecond
}

// With returns a copy in which the knob has the value.
func (all Knobs) With(k Knob, value int) Knobs {
	changed := make(Knobs, len(knobRows))
	copy(changed, all)
	changed[k] = value
	return changed
}
