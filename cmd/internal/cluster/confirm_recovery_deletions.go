package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// pendingDeletion is what one config of a topic removes once a recovery is confirmed.
type pendingDeletion struct {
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

// cleanupConfig is a topic's effective configs.
type cleanupConfig map[string]string

// limit returns the value of a retention config, or -1 if it does not apply.
func (c cleanupConfig) limit(name string) int64 {
	n, err := strconv.ParseInt(c[name], 10, 64)
	if err != nil || n < 0 || !strings.Contains(c["cleanup.policy"], "delete") {
		return -1
	}
	return n
}

// listPendingDeletions returns the deletions that are due at the given time, sorted by topic.
func listPendingDeletions(s *client.Session, now time.Time) ([]pendingDeletion, error) {
	topics, err := s.Admin.ListTopics(s.Ctx)
	if err != nil || len(topics) == 0 {
		return nil, client.ExplainUnavailable(err)
	}
	configs, err := describeCleanupConfigs(s, topics.Names())
	if err != nil {
		return nil, err
	}
	starts, err := s.Admin.ListStartOffsets(s.Ctx, topics.Names()...)
	if err != nil {
		return nil, err
	}
	ends, err := s.Admin.ListEndOffsets(s.Ctx, topics.Names()...)
	if err != nil {
		return nil, err
	}
	retained, err := listRetainedStarts(s, configs, now)
	if err != nil {
		return nil, err
	}
	// A broker that is down is no obstacle, because the leaders have just responded.
	dirs, err := s.Admin.DescribeReachableLogDirs(s.Ctx)
	if len(dirs) == 0 {
		return nil, client.ExplainUnavailable(err)
	}
	var all []pendingDeletion
	for _, name := range topics.Names() {
		var total, expired, excess int64
		for index, start := range starts[name] {
			total += ends[name][index].Offset - start.Offset
			expired += max(retained[name][index].Offset-start.Offset, 0)
			if limit := configs[name].limit("retention.bytes"); limit >= 0 {
				excess += max(largestReplica(dirs, name, index)-limit, 0)
			}
		}
		add := func(config string, offsets, bytes int64) {
			all = append(all, pendingDeletion{name, config, configs[name][config], offsets, bytes, total})
		}
		if expired > 0 {
			add("retention.ms", expired, 0)
		}
		if excess > 0 {
			add("retention.bytes", 0, excess)
		}
		if total > 0 && strings.Contains(configs[name]["cleanup.policy"], "compact") {
			add("cleanup.policy", 0, 0)
		}
	}
	slices.SortStableFunc(all, func(a, b pendingDeletion) int { return cmp.Compare(a.Topic, b.Topic) })
	return all, nil
}

func describeCleanupConfigs(s *client.Session, topics []string) (map[string]cleanupConfig, error) {
	described, err := s.Admin.DescribeTopicConfigs(s.Ctx, topics...)
	if err != nil {
		return nil, client.ExplainUnavailable(err)
	}
	configs := make(map[string]cleanupConfig)
	for _, topic := range described {
		if topic.Err != nil {
			return nil, client.TopicError(topic.Name, topic.Err, topic.ErrMessage)
		}
		configs[topic.Name] = cleanupConfig{}
		for _, c := range topic.Configs {
			configs[topic.Name][c.Key] = c.MaybeValue()
		}
	}
	return configs, nil
}

// listRetainedStarts returns each partition's first offset that retention.ms keeps.
func listRetainedStarts(s *client.Session, configs map[string]cleanupConfig, now time.Time) (kadm.ListedOffsets, error) {
	byRetention := make(map[int64][]string)
	for name, c := range configs {
		if ms := c.limit("retention.ms"); ms >= 0 && ms < now.UnixMilli() {
			byRetention[ms] = append(byRetention[ms], name)
		}
	}
	retained := kadm.ListedOffsets{}
	for ms, topics := range byRetention {
		listed, err := s.Admin.ListOffsetsAfterMilli(s.Ctx, now.UnixMilli()-ms, topics...)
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

func formatDeletions(deletions []pendingDeletion) string {
	const expiry = "The offsets of groups that have been empty for offsets.retention.minutes will expire.\n"
	if len(deletions) == 0 {
		return "No topic has records that are due for deletion.\n" + expiry
	}
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "TOPIC\tCONFIG\tDELETES")
	for _, d := range deletions {
		amount := "all but the last value of each key"
		switch {
		case d.Offsets > 0:
			amount = fmt.Sprintf("up to %d of %d offsets", d.Offsets, d.TopicOffsets)
		case d.Bytes > 0:
			amount = fmt.Sprintf("up to %d bytes", d.Bytes)
		}
		fmt.Fprintf(table, "%s\t%s=%s\t%s\n", cli.SafeName(d.Topic), d.Config, d.Value, amount)
	}
	_ = table.Flush()
	return b.String() + expiry
}
