package config

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/assert"
)

// TopicRow defines a topic config of Kafka 4.4.
type TopicRow struct {
	Name    string
	About   string // documentation; "" to use that of the broker config
	Rule    Rule
	Default string    // "" for a number means unset by default
	Broker  []Synonym // broker configs that override Default; the first with a value wins
	Effect  bool      // false if the config is only stored and described
}

// Synonym is a broker config that a topic config falls back to.
type Synonym struct {
	Name   string
	Factor int64 // converts a number from the broker's unit to the topic's
}

func synonymOf(name string) []Synonym { return []Synonym{{name, 1}} }

// isOptional reports whether the config can be unset.
func (r TopicRow) isOptional() bool { return r.Default == "" && r.Rule.isNumber() }

// Meaning returns the config's documentation.
func (r TopicRow) Meaning() string {
	about := r.About
	if about == "" {
		about = brokerTable[rowIndex(r.Broker[0].Name)].Meaning
	}
	if !r.Effect {
		about += " (no effect here)"
	}
	return about
}

const (
	msPerMinute = 60_000
	msPerHour   = 60 * msPerMinute
)

// TopicRows returns all topic configs, sorted by name.
func TopicRows() []TopicRow { return slices.Clone(topicTable) }

// FindTopic returns the topic config with the given name.
func FindTopic(name string) (TopicRow, bool) {
	if i := findTopic(name); i >= 0 {
		return topicTable[i], true
	}
	return TopicRow{}, false
}

// findTopic returns the index of a topic config, or -1.
func findTopic(name string) int {
	for i := range topicTable {
		if topicTable[i].Name == name {
			return i
		}
	}
	return -1
}

// topicRowIndex returns the index of a topic config that must exist.
func topicRowIndex(name string) int {
	i := findTopic(name)
	assert.That(i >= 0, "a topic config that is read must be in the table")
	return i
}

// ValidateTopicConfig validates one topic config. The error is worded for the client.
func ValidateTopicConfig(name, text string) error {
	row, found := FindTopic(name)
	if !found {
		all := make([]string, len(topicTable))
		for i, r := range topicTable {
			all[i] = r.Name
		}
		return fmt.Errorf("%s: unknown topic config; the nearest is %s", name, Nearest(name, all))
	}
	v, err := row.Rule.parse(text)
	if err == nil && strings.HasSuffix(name, ".throttled.replicas") {
		err = checkReplicas(v.list)
	}
	if err == nil && name == "compression.gzip.level" && v.number == 0 {
		err = fmt.Errorf("is not a gzip level: use 1 to 9, or -1 for the default")
	}
	if err != nil {
		return fmt.Errorf("%s=%s %w", name, v.text, err)
	}
	return nil
}

// ValidateTopicConfig validates one topic config, including against this broker's limits.
func (s *Settings) ValidateTopicConfig(name, text string) error {
	if err := ValidateTopicConfig(name, text); err != nil {
		return err
	}
	if name != "max.message.bytes" {
		return nil
	}
	row, _ := FindTopic(name)
	v, _ := row.Rule.parse(text)
	return s.checkMessageSize(name+"="+v.text, v.number)
}

// Replicas returns a predicate for the replicas that a throttled.replicas config lists, or nil if
// it is empty.
func (t TopicSettings) Replicas(name string) func(partition, broker int32) bool {
	words := t.List(name)
	if len(words) == 0 {
		return nil
	}
	return func(partition, broker int32) bool {
		return words[0] == "*" || slices.Contains(words, fmt.Sprintf("%d:%d", partition, broker))
	}
}

// checkReplicas validates a throttled.replicas list: PARTITION:BROKER entries, or a single *.
func checkReplicas(words []string) error {
	if len(words) == 1 && words[0] == "*" {
		return nil
	}
	for _, word := range words {
		partition, broker, _ := strings.Cut(word, ":")
		for _, number := range []string{partition, broker} {
			if _, err := atLeast(Int, 0).parse(number); err != nil {
				return fmt.Errorf("contains %q; want PARTITION:BROKER, or * for all", word)
			}
		}
	}
	return nil
}
