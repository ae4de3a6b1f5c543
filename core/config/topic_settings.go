package config

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/assert"
)

// TopicSettings are one topic's configs, falling back to the broker's and then to the defaults.
//
// As with Settings, the getters panic if the name is not in the table or has another type.
type TopicSettings struct {
	broker    *Settings
	overrides func(name string) (string, bool)

	defaultMinISR int // 0 for the broker's default
}

const minISRConfig = "min.insync.replicas"

// OfTopic returns the settings of a topic whose overrides are looked up with own. An invalid
// override is skipped, because a more permissive controller may have accepted it.
func (s *Settings) OfTopic(own func(name string) (string, bool)) TopicSettings {
	return TopicSettings{broker: s, overrides: own}
}

// WithDefaultMinISR returns the settings with the value that an unset min.insync.replicas has for
// the topic's number of replicas.
func (t TopicSettings) WithDefaultMinISR(n int) TopicSettings {
	t.defaultMinISR = n
	return t
}

// Has reports whether the config has a value. Only optional numbers can lack one.
func (t TopicSettings) Has(name string) bool {
	return !t.effective(topicTable[topicRowIndex(name)]).unset
}

// IsExplicit reports whether the topic or the broker sets the config.
func (t TopicSettings) IsExplicit(name string) bool {
	row := topicTable[topicRowIndex(name)]
	_, hasOwn := t.explicitValue(row)
	return hasOwn || slices.ContainsFunc(row.Broker, func(s Synonym) bool { return t.broker.IsExplicit(s.Name) })
}

// Int returns a config of type Int.
func (t TopicSettings) Int(name string) int { return int(t.get(name, Int).number) }

// Long returns a config of type Long.
func (t TopicSettings) Long(name string) int64 { return t.get(name, Long).number }

// Duration returns a config of type Duration. A negative value means never.
func (t TopicSettings) Duration(name string) time.Duration {
	return milliseconds(t.get(name, Duration).number)
}

// Bool returns a config of type Bool.
func (t TopicSettings) Bool(name string) bool { return t.get(name, Bool).number == 1 }

// Milliseconds returns a config of type Duration without conversion, for comparison with record
// timestamps.
func (t TopicSettings) Milliseconds(name string) int64 { return t.get(name, Duration).number }

// Millionths returns a config of type Ratio.
func (t TopicSettings) Millionths(name string) int64 { return t.get(name, Ratio).number }

// String returns a config of type String or Enum.
func (t TopicSettings) String(name string) string { return t.get(name, String, Enum).text }

// List returns the elements of a config of type List.
func (t TopicSettings) List(name string) []string { return slices.Clone(t.get(name, List).list) }

func (t TopicSettings) get(name string, types ...Type) value {
	row := topicTable[topicRowIndex(name)]
	assert.That(slices.Contains(types, row.Rule.Type), "a config must be read as its declared type")
	found := t.effective(row)
	assert.That(!found.unset, "a config that is read must have a value")
	return found.value
}

// effective returns the value in effect.
func (t TopicSettings) effective(row TopicRow) entry {
	if v, ok := t.explicitValue(row); ok {
		return entry{value: v}
	}
	if t.defaultMinISR > 0 && row.Name == minISRConfig && !t.broker.IsExplicit(minISRConfig) {
		return entry{value: value{number: int64(t.defaultMinISR), text: strconv.Itoa(t.defaultMinISR)}}
	}
	for _, synonym := range row.Broker {
		if e := t.broker.values[rowIndex(synonym.Name)]; !e.unset {
			return synonym.convert(e)
		}
	}
	if row.isOptional() {
		return entry{unset: true}
	}
	v, err := row.Rule.parse(row.Default)
	assert.That(err == nil, "a default must be a valid value")
	return entry{value: v}
}

// compactionLagConfigs are validated against each other.
var compactionLagConfigs = []string{"min.compaction.lag.ms", "max.compaction.lag.ms"}

// HasCrossConstraint reports whether a topic config is validated against others; see Check.
func HasCrossConstraint(name string) bool { return slices.Contains(compactionLagConfigs, name) }

// Check returns an error if the topic's effective configs conflict.
func (t TopicSettings) Check() error {
	if least, most := t.Milliseconds(compactionLagConfigs[0]), t.Milliseconds(compactionLagConfigs[1]); least > most {
		return fmt.Errorf("%s=%d is greater than %s=%d: no record could be compacted in time", compactionLagConfigs[0], least, compactionLagConfigs[1], most)
	}
	return nil
}

// explicitValue returns the topic's own valid override.
func (t TopicSettings) explicitValue(row TopicRow) (value, bool) {
	text, ok := t.overrides(row.Name)
	if !ok {
		return value{}, false
	}
	v, err := row.Rule.parse(text)
	return v, err == nil
}

// convert converts the broker's value to the topic config's unit.
func (s Synonym) convert(e entry) entry {
	if s.Factor != 1 {
		e.number *= s.Factor // cannot overflow: the value has 32 bits
		e.text = strconv.FormatInt(e.number, 10)
	}
	return e
}
