package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// GroupRow defines a per-group config of Kafka 4.4.
type GroupRow struct {
	Name string
	Rule Rule
	// Broker is the broker config that supplies the default. If it is empty, Default applies.
	Broker, Default string

	minConfig, maxConfig string // broker configs that bound the value; "" for no bound
	doc                  string // "" to use that of the broker config
	isIgnored            bool   // internal in Kafka, and only stored here; not described unless it is set
}

// Meaning returns the config's documentation.
func (r GroupRow) Meaning() string {
	if r.doc != "" {
		return r.doc
	}
	return brokerTable[rowIndex(r.Broker)].Meaning
}

// boundedGroupRow returns a group config whose default, minimum and maximum are broker configs.
func boundedGroupRow(kind, rest string, rule Rule) GroupRow {
	return GroupRow{
		Name: kind + "." + rest, Rule: rule, Broker: "group." + kind + "." + rest,
		minConfig: "group." + kind + ".min." + rest, maxConfig: "group." + kind + ".max." + rest,
	}
}

func ignoredGroupRow(name string, rule Rule, value string) GroupRow {
	return GroupRow{Name: name, Rule: rule, Default: value, doc: NoEffect, isIgnored: true}
}

const (
	offsetResetConfig = "share.auto.offset.reset"
	// DeadLetterTopicConfig is the group config that names a share group's dead-letter topic.
	DeadLetterTopicConfig = "errors.deadletterqueue.topic.name"
)

// groupTable is sorted by name.
var groupTable = []GroupRow{
	boundedGroupRow("consumer", "assignment.interval.ms", atLeast(Duration, 0)),
	ignoredGroupRow("consumer.assignor.offload.enable", Rule{Type: Bool}, "true"),
	boundedGroupRow("consumer", "heartbeat.interval.ms", atLeast(Duration, 1)),
	boundedGroupRow("consumer", "session.timeout.ms", atLeast(Duration, 1)),
	{
		Name: "errors.deadletterqueue.copy.record.enable", Rule: Rule{Type: Bool}, Default: "false",
		doc: "whether the dead letters in " + DeadLetterTopicConfig + " have the record's key and value, and not only headers that locate it",
	},
	{
		Name: DeadLetterTopicConfig, Rule: Rule{Type: String},
		doc: "the topic for records that a share group gives up on; it must have errors.deadletterqueue.group.enable=true",
	},
	boundedGroupRow("share", "assignment.interval.ms", atLeast(Duration, 0)),
	ignoredGroupRow("share.assignor.offload.enable", Rule{Type: Bool}, "true"),
	{
		Name: offsetResetConfig, Rule: Rule{Type: String}, Default: "latest",
		doc: "where a share group starts in a partition: earliest, latest, or by_duration:PT1H for the last hour",
	},
	boundedGroupRow("share", "delivery.count.limit", atLeast(Int, 1)),
	boundedGroupRow("share", "heartbeat.interval.ms", atLeast(Duration, 1)),
	{
		Name: "share.isolation.level", Rule: oneOf("read_committed", "read_uncommitted"), Default: "read_uncommitted",
		doc: "whether a share group receives transactional records only after they are committed",
	},
	boundedGroupRow("share", "partition.max.record.locks", atLeast(Int, 1)),
	boundedGroupRow("share", "record.lock.duration.ms", atLeast(Duration, 1)),
	{
		Name: "share.renew.acknowledge.enable", Rule: Rule{Type: Bool}, Default: "true",
		doc: "whether share consumers may renew the acquisition lock on a record",
	},
	boundedGroupRow("share", "session.timeout.ms", atLeast(Duration, 1)),
	ignoredGroupRow("streams.acceptable.recovery.lag", atLeast(Long, 0), "10000"),
	boundedGroupRow("streams", "assignment.interval.ms", atLeast(Duration, 0)),
	{Name: "streams.assignor.name", Rule: oneOf("sticky"), Broker: "group.streams.assignors", doc: "the task assignor of a streams group"},
	ignoredGroupRow("streams.assignor.offload.enable", Rule{Type: Bool}, "true"),
	boundedGroupRow("streams", "heartbeat.interval.ms", atLeast(Duration, 1)),
	{Name: "streams.initial.rebalance.delay.ms", Rule: atLeast(Duration, 0), Broker: "group.streams.initial.rebalance.delay.ms"},
	{
		Name: "streams.num.standby.replicas", Rule: atLeast(Int, 0), Broker: "group.streams.num.standby.replicas",
		maxConfig: "group.streams.max.standby.replicas",
	},
	ignoredGroupRow("streams.num.warmup.replicas", atLeast(Int, 0), "2"),
	{Name: "streams.rack.aware.assignment.tags", Rule: Rule{Type: List}, Broker: streamsTagsConfig},
	boundedGroupRow("streams", "session.timeout.ms", atLeast(Duration, 1)),
	ignoredGroupRow("streams.task.offset.interval.ms", atLeast(Duration, 1), "60000"),
}

// GroupRows returns all group configs, sorted by name.
func GroupRows() []GroupRow { return slices.Clone(groupTable) }

func findGroup(name string) (GroupRow, bool) {
	i := slices.IndexFunc(groupTable, func(r GroupRow) bool { return r.Name == name })
	if i < 0 {
		return GroupRow{}, false
	}
	return groupTable[i], true
}

// parse parses and validates a value.
func (r GroupRow) parse(text string) (value, error) {
	v, err := r.Rule.parse(text)
	if err == nil && r.Name == offsetResetConfig {
		_, err = parseOffsetReset(v.text)
	}
	if err == nil && len(slices.Compact(slices.Sorted(slices.Values(v.list)))) < len(v.list) {
		err = errors.New("has a duplicate element")
	}
	if err == nil && r.Name == DeadLetterTopicConfig && strings.HasPrefix(v.text, "__") {
		err = errors.New("must not start with __, which is reserved for internal topics")
	}
	return v, err
}

// clamp limits a value to the broker's bounds.
func (r GroupRow) clamp(s *Settings, n int64) int64 {
	if r.minConfig != "" {
		n = max(n, s.values[rowIndex(r.minConfig)].number)
	}
	if r.maxConfig != "" {
		n = min(n, s.values[rowIndex(r.maxConfig)].number)
	}
	return n
}

// describeBounds returns the end of an error message about a value outside the bounds.
func (r GroupRow) describeBounds(s *Settings) string {
	if r.minConfig == "" {
		return "is greater than " + s.describe(r.maxConfig)
	}
	return fmt.Sprintf("is not between %s and %s", s.describe(r.minConfig), s.describe(r.maxConfig))
}

// GroupSettings are one group's configs, falling back to the broker's.
type GroupSettings struct {
	broker    *Settings
	overrides func(name string) (string, bool)
}

// OfGroup returns the settings of a group whose overrides are looked up with own.
func (s *Settings) OfGroup(own func(name string) (string, bool)) GroupSettings {
	return GroupSettings{s, own}
}

// GroupTimes holds a group's session timeout, heartbeat interval, and the minimum interval between
// assignments of a large group.
type GroupTimes struct{ Session, Heartbeat, AssignmentInterval time.Duration }

// Times returns the timing configs for a group type: consumer, share or streams. The broker's
// bounds may have changed since the overrides were set, so values are clamped. If the session
// timeout does not exceed the heartbeat interval, both fall back to the broker's.
func (g GroupSettings) Times(kind string) GroupTimes {
	t := GroupTimes{
		Session: g.Duration(kind + ".session.timeout.ms"), Heartbeat: g.Duration(kind + ".heartbeat.interval.ms"),
		AssignmentInterval: g.Duration(kind + ".assignment.interval.ms"),
	}
	if t.Session <= t.Heartbeat {
		t.Session = g.broker.Duration("group." + kind + ".session.timeout.ms")
		t.Heartbeat = g.broker.Duration("group." + kind + ".heartbeat.interval.ms")
	}
	return t
}

// effective returns a config's value, clamped to the broker's bounds.
func (g GroupSettings) effective(name string) value {
	row, _ := findGroup(name)
	if text, given := g.overrides(name); given {
		if v, err := row.parse(text); err == nil {
			v.number = row.clamp(g.broker, v.number)
			return v
		}
	}
	if row.Broker != "" {
		return g.broker.values[rowIndex(row.Broker)].value
	}
	v, _ := row.parse(row.Default)
	return v
}

// Duration returns a config of type Duration.
func (g GroupSettings) Duration(name string) time.Duration {
	return milliseconds(g.effective(name).number)
}

// Int returns a config of type Int.
func (g GroupSettings) Int(name string) int { return int(g.effective(name).number) }

// Bool returns a config of type Bool.
func (g GroupSettings) Bool(name string) bool { return g.effective(name).number == 1 }

// String returns a config of type String or Enum.
func (g GroupSettings) String(name string) string { return g.effective(name).text }

// List returns the elements of a config of type List.
func (g GroupSettings) List(name string) []string { return slices.Clone(g.effective(name).list) }

// OffsetReset returns the group's share.auto.offset.reset.
func (g GroupSettings) OffsetReset() OffsetReset {
	reset, _ := parseOffsetReset(g.String(offsetResetConfig))
	return reset
}

// ValidateGroupConfig validates one group config.
func (s *Settings) ValidateGroupConfig(name, text string) error {
	row, found := findGroup(name)
	if !found {
		all := make([]string, len(groupTable))
		for i, r := range groupTable {
			all[i] = r.Name
		}
		return fmt.Errorf("%s: unknown group config; the nearest is %s", name, Nearest(name, all))
	}
	v, err := row.parse(text)
	if err != nil {
		return fmt.Errorf("%s=%s %w", name, v.text, err)
	}
	if row.clamp(s, v.number) != v.number {
		return fmt.Errorf("%s=%s %s", name, v.text, row.describeBounds(s))
	}
	return nil
}

// Check returns an error if the group's effective configs conflict.
func (g GroupSettings) Check() error {
	for _, kind := range []string{"consumer", "share", "streams"} {
		session, heartbeat := kind+".session.timeout.ms", kind+".heartbeat.interval.ms"
		if g.Duration(session) <= g.Duration(heartbeat) {
			return fmt.Errorf("%s=%d must be greater than %s=%d, or sessions would expire between heartbeats",
				session, g.Duration(session).Milliseconds(), heartbeat, g.Duration(heartbeat).Milliseconds())
		}
	}
	return nil
}

// Describe describes the group's configs, sorted by name.
func (g GroupSettings) Describe() []Description {
	var all []Description
	for _, row := range groupTable {
		d := Description{Name: row.Name, HasValue: true, Type: row.Rule.Type, Meaning: row.Meaning()}
		if text, given := g.overrides(row.Name); given {
			d.Synonyms = []DescribedSynonym{{row.Name, text, SourceGroup}}
		} else if row.isIgnored {
			continue
		}
		switch {
		case row.Broker != "":
			d.Synonyms = append(d.Synonyms, g.broker.synonyms(Synonym{row.Broker, 1})...)
		case row.isIgnored:
			d.Synonyms = append(d.Synonyms, DescribedSynonym{"group." + row.Name, row.Default, SourceDefault})
		default:
			d.Synonyms = append(d.Synonyms, DescribedSynonym{row.Name, row.Default, SourceDefault})
		}
		d.Value, d.Source = d.Synonyms[0].Value, d.Synonyms[0].Source
		all = append(all, d)
	}
	return all
}
