// Package cleanup tells which records retention and compaction remove: under the current configs, or
// after a change of them.
package cleanup

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/client"
)

// The topic configs that decide which records may be removed.
const (
	policyConfig  = "cleanup.policy"
	ageConfig     = "retention.ms"
	bytesConfig   = "retention.bytes"
	lagConfig     = "min.compaction.lag.ms"
	tieringConfig = "remote.storage.enable"
)

// Deletion is what one config of a topic removes.
type Deletion struct {
	Topic  string `json:"topic"`
	Config string `json:"config"`
	Value  string `json:"value"`
	// An upper bound of what retention.ms deletes, in offsets, or retention.bytes, in bytes of one
	// replica. Compaction has neither.
	Offsets int64 `json:"offsets,omitempty"`
	Bytes   int64 `json:"bytes,omitempty"`
	// TopicOffsets is the number of offsets that the topic has.
	TopicOffsets int64 `json:"topic_offsets"`
}

// topicConfig is a topic's effective configs.
type topicConfig map[string]string

// limit returns the value of a retention config, or -1 if it does not apply.
func (c topicConfig) limit(name string) int64 {
	n, err := strconv.ParseInt(c[name], 10, 64)
	if err != nil || n < 0 || !c.has("delete") {
		return -1
	}
	return n
}

func (c topicConfig) has(policy string) bool {
	return strings.Contains(strings.ToLower(c[policyConfig]), policy)
}

func (c topicConfig) isTiered() bool { return strings.EqualFold(c[tieringConfig], "true") }

// Pending returns the deletions that are due at the given time, sorted by topic.
func Pending(s *client.Session, now time.Time) (all []Deletion, err error) {
	topics, err := s.Admin.ListTopics(s.Ctx)
	if err != nil || len(topics) == 0 {
		return nil, client.ExplainUnavailable(err)
	}
	configs, err := describeCleanupConfigs(s, topics.Names())
	if err != nil {
		return nil, err
	}
	measured, err := measure(s.Ctx, s.Admin, configs, now)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		a := measured[name]
		add := func(config string, offsets, bytes int64) {
			all = append(all, Deletion{name, config, configs[name][config], offsets, bytes, a.total})
		}
		if a.expired > 0 {
			add(ageConfig, a.expired, 0)
		}
		if a.excessBytes > 0 {
			add(bytesConfig, 0, a.excessBytes)
		}
		if a.total > 0 && configs[name].has("compact") {
			add(policyConfig, 0, 0)
		}
	}
	return all, nil
}

// amounts are sums over a topic's partitions.
type amounts struct {
	total, expired, remote int64 // offsets
	excessBytes            int64 // of the largest replicas
}

// measure returns how much of each topic exceeds its retention at the given time.
func measure(ctx context.Context, admin *client.Admin, configs map[string]topicConfig, now time.Time) (map[string]amounts, error) {
	names := slices.Sorted(maps.Keys(configs))
	starts, err := admin.ListStartOffsets(ctx, names...)
	if err != nil {
		return nil, err
	}
	ends, err := admin.ListEndOffsets(ctx, names...)
	if err != nil {
		return nil, err
	}
	localStarts, err := admin.ListLocalLogStartOffsets(ctx, names...)
	if err != nil {
		return nil, err
	}
	retained, err := listRetainedStarts(ctx, admin, configs, now)
	if err != nil {
		return nil, err
	}
	var dirs kadm.DescribedAllLogDirs
	if slices.ContainsFunc(names, func(name string) bool { return configs[name].limit(bytesConfig) >= 0 }) {
		// A broker that is down is no obstacle, because the leaders have just responded.
		if dirs, err = admin.DescribeReachableLogDirs(ctx); len(dirs) == 0 {
			return nil, client.ExplainUnavailable(err)
		}
	}
	measured := make(map[string]amounts)
	for _, name := range names {
		var a amounts
		for index, start := range starts[name] {
			a.total += ends[name][index].Offset - start.Offset
			a.expired += max(retained[name][index].Offset-start.Offset, 0)
			a.remote += max(localStarts[name][index].Offset-start.Offset, 0)
			if limit := configs[name].limit(bytesConfig); limit >= 0 {
				a.excessBytes += max(largestReplica(dirs, name, index)-limit, 0)
			}
		}
		measured[name] = a
	}
	return measured, nil
}

func describeCleanupConfigs(s *client.Session, topics []string) (map[string]topicConfig, error) {
	described, err := s.Admin.DescribeTopicConfigs(s.Ctx, topics...)
	if err != nil {
		return nil, client.ExplainUnavailable(err)
	}
	configs := make(map[string]topicConfig)
	for _, topic := range described {
		if topic.Err != nil {
			return nil, client.TopicError(topic.Name, topic.Err, topic.ErrMessage)
		}
		configs[topic.Name] = topicConfig{}
		for _, c := range topic.Configs {
			configs[topic.Name][c.Key] = c.MaybeValue()
		}
	}
	return configs, nil
}

// listRetainedStarts returns each partition's first offset that retention.ms keeps.
func listRetainedStarts(ctx context.Context, admin *client.Admin, configs map[string]topicConfig, now time.Time) (kadm.ListedOffsets, error) {
	byRetention := make(map[int64][]string)
	for name, c := range configs {
		if ms := c.limit(ageConfig); ms >= 0 && ms < now.UnixMilli() {
			byRetention[ms] = append(byRetention[ms], name)
		}
	}
	retained := kadm.ListedOffsets{}
	for ms, topics := range byRetention {
		listed, err := admin.ListOffsetsAfterMilli(ctx, now.UnixMilli()-ms, topics...)
		if err != nil {
			return nil, err
		}
		for name, partitions := range listed {
			retained[name] = partitions
		}
	}
	return retained, nil
}

func largestReplica(dirs kadm.DescribedAllLogDirs, topic string, partition int32) (size int64) {
	dirs.Each(func(dir kadm.DescribedLogDir) {
		if replica, found := dir.Topics.Lookup(topic, partition); found {
			size = max(size, replica.Size)
		}
	})
	return size
}
