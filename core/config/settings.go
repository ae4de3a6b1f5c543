package config

import (
	"slices"
	"time"

	"barnabas/core/assert"
)

// Settings are the checked values of one broker. Nothing changes them.
//
// A getter's name is the programmer's: asking for one that is not in the table, or as another type, is a broken
// assertion. Every name that a getter is asked for stands in the table, so that it is documented and simulated.
type Settings struct {
	values              []entry // of the table's rows, in its order
	listeners           []Listener
	interBroker         int        // the place among them of the one for brokers
	voters              []Voter    // none: a broker of its own
	controllerListeners []Listener // where it takes the requests of other voters
	overrides           []listenerOverride
	jaas                []jaasConfig

	// Of settings with what the metadata say on top, see With.
	static                    []entry // what the process was started with
	staticOverrides           []listenerOverride
	brokerLayer, clusterLayer layer // what is said for this broker, and for all
}

type entry struct {
	value
	origin     Origin
	isExplicit bool // it is not the table's
	unset      bool // it has no value: it was given none, and the table has none
}

// Setting is a value in force, for listings.
type Setting struct {
	Name, Value string
	Origin      Origin
}

// Has says whether the setting has a value; most have one always.
func (s *Settings) Has(name string) bool { return !s.values[rowIndex(name)].unset }

// IsExplicit reports whether the value was configured, rather than being the default.
func (s *Settings) IsExplicit(name string) bool { return s.values[rowIndex(name)].isExplicit }

// Int returns a setting of type Int.
func (s *Settings) Int(name string) int { return int(s.get(name, Int).number) }

// Long returns a setting of type Long.
func (s *Settings) Long(name string) int64 { return s.get(name, Long).number }

// Duration returns a setting of type Duration; a negative one means never.
func (s *Settings) Duration(name string) time.Duration {
	return milliseconds(s.get(name, Duration).number)
}

// Bool returns a setting of type Bool.
func (s *Settings) Bool(name string) bool { return s.get(name, Bool).number == 1 }

// Amount returns the whole part of a setting of type Amount.
func (s *Settings) Amount(name string) int64 { return s.get(name, Amount).number }

// String returns a setting of type String or Enum.
func (s *Settings) String(name string) string { return s.get(name, String, Enum).text }

// List returns the words of a setting of type List.
func (s *Settings) List(name string) []string { return slices.Clone(s.get(name, List).list) }

// DataDir returns the data folder.
func (s *Settings) DataDir() string { return s.get("log.dirs", List).list[0] }

// Origin says where the setting's value comes from.
func (s *Settings) Origin(name string) Origin { return s.values[rowIndex(name)].origin }

// All returns every setting in the table's order, as anybody may see it, and then those of single listeners.
func (s *Settings) All() []Setting {
	all := make([]Setting, len(brokerTable))
	for i, e := range s.values {
		all[i] = Setting{Name: brokerTable[i].Name, Value: e.display(brokerTable[i]), Origin: e.origin}
	}
	for _, o := range s.overrides {
		if s.isUsed(&o) {
			all = append(all, Setting{Name: o.name(), Value: o.display(brokerTable[o.row]), Origin: o.origin})
		}
	}
	for _, j := range s.jaas {
		all = append(all, Setting{Name: j.pair.Name, Value: redacted, Origin: j.pair.Origin})
	}
	return all
}

func (s *Settings) get(name string, types ...Type) value {
	i := rowIndex(name)
	assert.That(slices.Contains(types, brokerTable[i].Rule.Type), "a setting is asked for as what it is")
	assert.That(!s.values[i].unset, "a setting that is asked for has a value")
	return s.values[i].value
}

func rowIndex(name string) int {
	i := findRow(name)
	assert.That(i >= 0, "a setting that is asked for stands in the table")
	return i
}

// milliseconds saturates: 292 years are as good as any longer time.
func milliseconds(n int64) time.Duration {
	const most = int64(longMax / time.Millisecond)
	return time.Duration(min(max(n, -most), most)) * time.Millisecond
}
