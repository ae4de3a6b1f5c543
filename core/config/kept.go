package config

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Only a newly given value weakens protection (rule S60). If a start merely lacks pairs that the
// previous one had, because a file, a variable or a flag is missing, the earlier value stays. That
// also holds if the missing pair had overridden another one, such as the log.retention.hours=168 of
// Kafka's sample file.

// protection is a group of configs that together decide one value.
type protection struct {
	names []string
	// isWeaker reports whether now deletes or permits something that earlier did not.
	isWeaker func(now, earlier *Settings) bool
}

var protections = []protection{
	topicLimit("retention.ms"),
	topicLimit("retention.bytes"),
	topicLimit("local.retention.ms"),
	topicLimit("local.retention.bytes"),
	topicLimit("min.compaction.lag.ms"),
	topicLimit("delete.retention.ms"),
	// Each policy removes records that the other one keeps.
	{[]string{"log.cleanup.policy"}, func(now, earlier *Settings) bool {
		policy := func(s *Settings) []string { return slices.Sorted(slices.Values(s.List("log.cleanup.policy"))) }
		return !slices.Equal(policy(now), policy(earlier))
	}},
	{[]string{"offsets.retention.minutes"}, func(now, earlier *Settings) bool {
		return now.Int("offsets.retention.minutes") < earlier.Int("offsets.retention.minutes")
	}},
	// Retention takes a producer's timestamp for the age of a record.
	{[]string{"log.message.timestamp.type"}, func(now, earlier *Settings) bool {
		isAppendTime := func(s *Settings) bool { return s.String("log.message.timestamp.type") == "LogAppendTime" }
		return isAppendTime(earlier) && !isAppendTime(now)
	}},
	saferIfFalse("log.cleaner.enable"),
	saferIfFalse("allow.everyone.if.no.acl.found"),
	saferIfFalse("authorizer.trial"),
}

// topicLimit is the default of a topic config whose larger values keep more, and whose negative
// values set no limit.
func topicLimit(name string) protection {
	row := topicTable[topicRowIndex(name)]
	limit := func(s *Settings) int64 {
		if n := s.OfTopic(func(string) (string, bool) { return "", false }).effective(row).number; n >= 0 {
			return n
		}
		return math.MaxInt64
	}
	p := protection{isWeaker: func(now, earlier *Settings) bool { return limit(now) < limit(earlier) }}
	for _, synonym := range row.Broker {
		p.names = append(p.names, synonym.Name)
	}
	return p
}

func saferIfFalse(name string) protection {
	return protection{[]string{name}, func(now, earlier *Settings) bool { return now.Bool(name) && !earlier.Bool(name) }}
}

// IsProtective reports whether a start that lacks the config keeps its earlier value.
func IsProtective(name string) bool {
	return slices.ContainsFunc(protections, func(p protection) bool { return slices.Contains(p.names, name) })
}

// Protective returns the pairs that the next start must pass to Keep and CheckAccessControls,
// including overridden ones.
func (s *Settings) Protective() []Pair { return slices.Clone(s.protective) }

// Keep returns the static settings with those values of the previous start that their absence would
// weaken. Each warning names such a value, and the way to change it.
func (s *Settings) Keep(earlier []Pair) (*Settings, []Warning) {
	var warnings []Warning
	for _, p := range protections {
		isOther := func(pair Pair) bool { return !slices.Contains(p.names, pair.Name) }
		was := slices.DeleteFunc(slices.Clone(earlier), isOther)
		if len(was) == 0 || hasNewPair(slices.DeleteFunc(s.Protective(), isOther), was) {
			continue
		}
		if kept, isValid := s.withKept(p.names, was); isValid && p.isWeaker(s, kept) {
			warnings, s = append(warnings, keptWarning(p.names, s, kept, was)), kept
		}
	}
	return s, warnings
}

// CompletedBy returns pairs for Keep that add another node's configs to this one's. A config that
// this node sets stays as it is, since the nodes may differ on purpose.
func (s *Settings) CompletedBy(other []Pair) []Pair {
	pairs := slices.DeleteFunc(s.Protective(), func(p Pair) bool { return p.Origin.Source == FromFlag })
	for _, p := range other {
		if !slices.ContainsFunc(s.protective, func(own Pair) bool { return own.Name == p.Name }) {
			pairs = append(pairs, p)
		}
	}
	return pairs
}

// hasNewPair reports whether now is more than earlier with some pairs left out.
func hasNewPair(now, earlier []Pair) bool {
	for _, pair := range now {
		i := slices.IndexFunc(earlier, pair.isRepetitionOf)
		if i < 0 {
			return true
		}
		earlier = earlier[i+1:]
	}
	return false
}

// newFlags returns flags that set the config, and that count as new whatever the earlier pairs were.
// If those had the same flag, it must be given once more than then.
func newFlags(name, value string, earlier []Pair) string {
	flag, one := Pair{name, value, Origin{Source: FromFlag}}, "--set "+name+"="+value
	flags := one
	for _, pair := range earlier {
		if flag.isRepetitionOf(pair) {
			flags += " " + one
		}
	}
	if flags != one {
		flags += " (repeated, because an unchanged flag does not count)"
	}
	return flags
}

func (p Pair) isRepetitionOf(other Pair) bool {
	return p.Name == other.Name && p.Origin.Source == other.Origin.Source &&
		strings.TrimSpace(p.Value) == strings.TrimSpace(other.Value)
}

// withKept returns the settings in which the pairs replace all values of the named configs.
func (s *Settings) withKept(names []string, pairs []Pair) (_ *Settings, isValid bool) {
	kept := *s
	kept.values = slices.Clone(s.values)
	kept.protective = slices.DeleteFunc(s.Protective(), func(p Pair) bool { return slices.Contains(names, p.Name) })
	kept.protective = append(kept.protective, pairs...)
	given := make(map[string]Pair)
	for _, p := range pairs {
		given[p.Name] = Pair{Name: p.Name, Value: p.Value, Origin: Origin{Source: FromEarlierStart}}
	}
	for _, name := range names {
		i := rowIndex(name)
		e, err := readRow(brokerTable[i], given)
		if err != nil { // another release has stored it
			return nil, false
		}
		if e.isExplicit != s.values[i].isExplicit || e.text != s.values[i].text {
			kept.values[i] = e
		}
	}
	return &kept, true
}

func keptWarning(names []string, without, kept *Settings, earlier []Pair) Warning {
	inEffect := func(s *Settings) (name, value string) {
		name = names[slices.IndexFunc(names, s.Has)]
		return name, s.values[rowIndex(name)].text
	}
	keptName, keptValue := inEffect(kept)
	name, value := inEffect(without)
	return Warning(fmt.Sprintf("%s=%s is no longer set, and is kept from an earlier start; set it again or, "+
		"to give it up, start once with %s", keptName, keptValue, newFlags(name, value, earlier)))
}
