package topicrestore

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	retentionConfig = "retention.ms"
	sizeConfig      = "retention.bytes"
	policyConfig    = "cleanup.policy"
	maxBatchConfig  = "max.message.bytes"
)

// copyConfigs returns the configs that apply during the copy. Under them, a topic accepts whatever
// its source has accepted under any earlier configs, stores it unchanged, and removes nothing.
func copyConfigs(o owner, maxBatchBytes int) map[string]string {
	return map[string]string{
		stampConfig:                      o.stamp.String(),
		runConfig:                        strconv.FormatInt(o.run, 10),
		"message.timestamp.type":         "CreateTime",
		maxBatchConfig:                   strconv.Itoa(maxBatchBytes),
		"max.decompressed.message.bytes": strconv.Itoa(math.MaxInt32 - 8), // the highest valid value
		"compression.type":               "producer",
		policyConfig:                     "delete",
		retentionConfig:                  "-1",
		sizeConfig:                       "-1",
	}
}

// finalConfigs returns the source's configs with the user's overrides. Throttles are left out,
// because they name the source's replicas.
func finalConfigs(s *source, overrides map[string]string) map[string]string {
	configs := maps.Clone(s.configs)
	maps.DeleteFunc(configs, func(name, _ string) bool { return strings.HasSuffix(name, ".replication.throttled.replicas") })
	return merged(configs, overrides)
}

func merged(configs, overrides map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, configs)
	maps.Copy(all, overrides)
	return all
}

// alterations returns the changes that set the configs, and remove the other configs of the copy.
func alterations(configs map[string]string) (changes []kadm.AlterConfig) {
	for _, name := range slices.Sorted(maps.Keys(merged(copyConfigs(owner{}, 0), configs))) {
		change := kadm.AlterConfig{Op: kadm.DeleteConfig, Name: name}
		if value, isSet := configs[name]; isSet {
			change.Op, change.Value = kadm.SetConfig, &value
		}
		changes = append(changes, change)
	}
	return changes
}

// describedConfigs are the configs of a topic in the cluster.
type describedConfigs []kadm.Config

// overrides returns the configs that are set on the topic.
func (d describedConfigs) overrides() map[string]string {
	configs := map[string]string{}
	for _, c := range d {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			configs[c.Key] = c.MaybeValue()
		}
	}
	return configs
}

// effective returns the name and the value of the config that decides on a topic config, if the
// topic has these overrides. Without an override, that is a broker config.
func (d describedConfigs) effective(name string, overrides map[string]string) (decider, value string) {
	if value, isSet := overrides[name]; isSet {
		return name, value
	}
	for _, c := range d {
		if c.Key == name && len(c.Synonyms) == 0 && c.Source != kmsg.ConfigSourceDynamicTopicConfig {
			return name, c.MaybeValue() // the response to CreateTopics has no synonyms
		}
		for _, s := range c.Synonyms {
			if c.Key == name && s.Source != kmsg.ConfigSourceDynamicTopicConfig && s.Value != nil {
				return s.Key, *s.Value
			}
		}
	}
	return "", ""
}

// wouldExpire reports whether retention would delete a record with this timestamp now, if the topic
// had these overrides. A retention time that cannot be determined counts as too short.
func (d describedConfigs) wouldExpire(timestamp int64, overrides map[string]string) bool {
	return timestamp < d.expiredBefore(overrides)
}

// expiredBefore returns the oldest timestamp that retention would keep now.
func (d describedConfigs) expiredBefore(overrides map[string]string) int64 {
	if !d.mayDelete(overrides) {
		return math.MinInt64
	}
	decider, value := d.effective(retentionConfig, overrides)
	retention, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	switch decider {
	case "log.retention.hours":
		retention *= time.Hour.Milliseconds()
	case "log.retention.minutes":
		retention *= time.Minute.Milliseconds()
	}
	switch {
	case err != nil:
		return noLimit
	case retention < 0:
		return math.MinInt64
	}
	return time.Now().UnixMilli() - retention
}

// wouldExceed reports whether retention would delete records of a partition with this size, if the topic
// had these overrides.
func (d describedConfigs) wouldExceed(bytes int64, overrides map[string]string) bool {
	limit := d.number(sizeConfig, overrides, -1)
	return d.mayDelete(overrides) && limit >= 0 && bytes > limit
}

func (d describedConfigs) mayDelete(overrides map[string]string) bool {
	_, policy := d.effective(policyConfig, overrides)
	return policy == "" || strings.Contains(policy, "delete")
}

func (d describedConfigs) compacts(overrides map[string]string) bool {
	_, policy := d.effective(policyConfig, overrides)
	return strings.Contains(policy, "compact")
}

// number returns the effective value of a config, or fallback if that is unknown.
func (d describedConfigs) number(name string, overrides map[string]string, fallback int64) int64 {
	_, value := d.effective(name, overrides)
	if n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil {
		return n
	}
	return fallback
}
