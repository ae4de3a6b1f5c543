package config

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/assert"
)

// Settings are the validated, immutable configs of one broker.
//
// The getters panic if the name is not in the table or has another type. That ensures that every
// config in use is documented and simulated.
type Settings struct {
	values              []entry // indexed like brokerTable
	listeners           []Listener
	interBroker         int        // index in listeners
	voters              []Voter    // empty for a standalone broker
	controllerListeners []Listener // the controller listeners that this node opens
	overrides           []listenerOverride
	jaas                []jaasConfig
	ignored             []Pair // the static values of Kafka configs that have no effect
	protective          []Pair // see Protective

	// The following are set by With.
	static                    []entry // values at startup
	staticOverrides           []listenerOverride
	brokerLayer, clusterLayer layer // dynamic configs
}

type entry struct {
	value
	origin     Origin
	isExplicit bool // set by the user rather than defaulted
	unset      bool // not set, and without a default
}

// Setting is an effective config value, for listings.
type Setting struct {
	Name, Value string
	Origin      Origin
}

// Has reports whether the config has a value. Only optional numbers can lack one.
func (s *Settings) Has(name string) bool { return !s.values[rowIndex(name)].unset }

// IsExplicit reports whether the value was configured, rather than being the default.
func (s *Settings) IsExplicit(name string) bool { return s.values[rowIndex(name)].isExplicit }

// WithDefault returns the settings with another default for a numeric config. An explicit value
// stays. The caller must preserve the constraints between configs.
func (s *Settings) WithDefault(name string, n int64) *Settings {
	i := rowIndex(name)
	if s.values[i].isExplicit || s.values[i].number == n && !s.values[i].unset {
		return s
	}
	now := *s
	now.values = slices.Clone(s.values)
	now.values[i].number, now.values[i].text = n, strconv.FormatInt(n, 10)
	now.values[i].unset = false
	return &now
}

// Int returns a config of type Int.
func (s *Settings) Int(name string) int { return int(s.get(name, Int).number) }

// Long returns a config of type Long.
func (s *Settings) Long(name string) int64 { return s.get(name, Long).number }

// Duration returns a config of type Duration. A negative value means never.
func (s *Settings) Duration(name string) time.Duration {
	return milliseconds(s.get(name, Duration).number)
}

// Bool returns a config of type Bool.
func (s *Settings) Bool(name string) bool { return s.get(name, Bool).number == 1 }

// Amount returns the integer part of a config of type Amount.
func (s *Settings) Amount(name string) int64 { return s.get(name, Amount).number }

// String returns a config of type String or Enum.
func (s *Settings) String(name string) string { return s.get(name, String, Enum).text }

// List returns the elements of a config of type List.
func (s *Settings) List(name string) []string { return slices.Clone(s.get(name, List).list) }

// DataDir returns the data directory.
func (s *Settings) DataDir() string { return s.get("log.dirs", List).list[0] }

// Origin returns where the config's value came from.
func (s *Settings) Origin(name string) Origin { return s.values[rowIndex(name)].origin }

// All returns all configs in table order, followed by the listener overrides. Secrets are redacted.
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
	assert.That(slices.Contains(types, brokerTable[i].Rule.Type), "a config must be read as its declared type")
	assert.That(!s.values[i].unset, "a config that is read must have a value")
	return s.values[i].value
}

func rowIndex(name string) int {
	i := findRow(name)
	assert.That(i >= 0, "a config that is read must be in the table")
	return i
}

// milliseconds converts to a Duration, saturating at about 292 years.
func milliseconds(n int64) time.Duration {
	const most = int64(longMax / time.Millisecond)
	return time.Duration(min(max(n, -most), most)) * time.Millisecond
}
