package client

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
)

// Selection specifies which partitions to read and where to start.
type Selection struct {
	Topics        []string
	Patterns      []*regexp.Regexp // if not nil, select the matching topics instead of Topics
	Partitions    []int32          // nil for all
	From          Position
	ReadCommitted bool // end at the last stable offset
	CountsOffsets bool // a position of -N counts offsets instead of records
}

// OffsetRange is the part of a partition to read. End is exclusive.
type OffsetRange struct{ Start, End int64 }

// OffsetRanges holds a range for each topic and partition.
type OffsetRanges map[string]map[int32]OffsetRange

// Add sets the range of a partition.
func (x OffsetRanges) Add(topic string, partition int32, e OffsetRange) {
	if x[topic] == nil {
		x[topic] = make(map[int32]OffsetRange)
	}
	x[topic][partition] = e
}

// StartOffsets returns the start offsets in the form that franz-go takes.
func (x OffsetRanges) StartOffsets() map[string]map[int32]kgo.Offset {
	all := make(map[string]map[int32]kgo.Offset)
	for topic, partitions := range x {
		all[topic] = make(map[int32]kgo.Offset)
		for n, e := range partitions {
			all[topic][n] = kgo.NewOffset().At(e.Start)
		}
	}
	return all
}

// Partitions returns the partition numbers by topic.
func (x OffsetRanges) Partitions() map[string][]int32 {
	all := make(map[string][]int32)
	for topic, partitions := range x {
		for n := range partitions {
			all[topic] = append(all[topic], n)
		}
	}
	return all
}

// Resolve returns the selected partitions and their offset ranges. It warns through logf if the
// start offset has been deleted. After an interrupt it returns no ranges and no error.
func (w *Selection) Resolve(s *Session, logf func(format string, args ...any)) (OffsetRanges, error) {
	partitions, err := w.ListPartitions(s)
	if err == nil {
		var found OffsetRanges
		if found, err = w.ListRanges(s, partitions, logf); err == nil {
			return found, nil
		}
	}
	if s.Ctx.Err() != nil {
		return nil, nil
	}
	return nil, err
}

// ListPartitions returns the selected partitions by topic.
func (w *Selection) ListPartitions(s *Session) (map[string][]int32, error) {
	details, err := w.describeTopics(s)
	if err != nil {
		return nil, err
	}
	all := make(map[string][]int32)
	for _, t := range details.Sorted() {
		if t.Err != nil {
			return nil, TopicError(t.Topic, t.Err, "")
		}
		existing := t.Partitions.Numbers()
		for _, want := range w.Partitions {
			if !slices.Contains(existing, want) {
				return nil, fmt.Errorf("topic %s has no partition %d; its partitions are 0 to %d", t.Topic, want, len(existing)-1)
			}
		}
		if all[t.Topic] = existing; len(w.Partitions) > 0 {
			all[t.Topic] = w.Partitions
		}
	}
	return all, nil
}

// describeTopics fetches the metadata of the selected topics.
func (w *Selection) describeTopics(s *Session) (kadm.TopicDetails, error) {
	if w.Patterns == nil {
		details, err := s.Admin.ListTopics(s.Ctx, w.Topics...)
		for _, topic := range w.Topics {
			if _, found := details[topic]; err == nil && !found {
				return nil, fmt.Errorf("topic %q does not exist", topic)
			}
		}
		return details, err
	}
	details, err := s.Admin.ListTopics(s.Ctx)
	if err != nil {
		return nil, err
	}
	for name, t := range details {
		matches := slices.ContainsFunc(w.Patterns, func(p *regexp.Regexp) bool { return p.MatchString(name) })
		if !matches || t.IsInternal && !slices.Contains(w.Topics, name) {
			delete(details, name)
		}
	}
	if len(details) == 0 {
		return nil, fmt.Errorf("no topic matches %s (a regular expression: use .* for any characters)", strings.Join(w.Topics, " or "))
	}
	return details, nil
}

// ListRanges returns, for each partition, the range from the From position to the current end
// offset.
func (w *Selection) ListRanges(s *Session, partitions map[string][]int32, logf func(string, ...any)) (OffsetRanges, error) {
	var topics []string
	for topic := range partitions {
		topics = append(topics, topic)
	}
	slices.Sort(topics)
	list := s.Admin.ListEndOffsets
	if w.ReadCommitted {
		list = s.Admin.ListCommittedOffsets
	}
	starts, err := s.Admin.ListStartOffsets(s.Ctx, topics...)
	ends, errEnds := list(s.Ctx, topics...)
	var times kadm.ListedOffsets
	var errTimes error
	if w.From.Kind == AtTime {
		times, errTimes = s.Admin.ListOffsetsAfterMilli(s.Ctx, w.From.Value, topics...)
	}
	// The requests cover whole topics, so a failure matters only if a wanted partition is missing.
	failure := cmp.Or(err, errEnds, errTimes)
	if shards, isPartial := errors.AsType[*kadm.ShardErrors](failure); isPartial && len(shards.Errs) > 0 {
		failure = shards.Errs[0].Err
	} else if failure != nil {
		return nil, failure
	}
	found := make(OffsetRanges)
	for _, topic := range topics {
		for _, n := range partitions[topic] {
			start, hasStart := starts.Lookup(topic, n)
			end, hasEnd := ends.Lookup(topic, n)
			timed, hasTime := times.Lookup(topic, n)
			if !hasStart || !hasEnd || w.From.Kind == AtTime && !hasTime {
				return nil, fmt.Errorf("%s[%d]: %w", topic, n, BrokerError(cmp.Or[error](failure, kerr.UnknownTopicOrPartition), ""))
			}
			if err := errors.Join(start.Err, end.Err, timed.Err); err != nil {
				return nil, fmt.Errorf("%s[%d]: %w", topic, n, BrokerError(err, ""))
			}
			offset := w.From.Resolve(start.Offset, end.Offset, timed.Offset)
			if w.From.Kind == BeforeEnd && w.From.Value > 0 && !w.CountsOffsets {
				scanner := &partitionScanner{session: s, topic: topic, partition: n, readCommitted: w.ReadCommitted}
				if offset, err = FindLast(w.From.Value, OffsetRange{start.Offset, end.Offset}, scanner.list); err != nil {
					return nil, fmt.Errorf("%s[%d]: cannot read the last %d records: %w", topic, n, w.From.Value, err)
				}
			}
			if offset > end.Offset {
				return nil, fmt.Errorf("%s[%d] has no offset %d; its end offset is %d; choose another with -o, or partitions with -p",
					topic, n, offset, end.Offset)
			}
			if offset < start.Offset {
				logf("%s[%d] starts at offset %d; earlier records have been deleted", topic, n, start.Offset)
				offset = start.Offset
			}
			found.Add(topic, n, OffsetRange{offset, end.Offset})
		}
	}
	return found, nil
}

// ParsePartitions parses TOPIC and TOPIC:PARTITION arguments. A nil slice in the result selects all
// partitions of the topic.
func ParsePartitions(words []string) (map[string][]int32, error) {
	all := make(map[string][]int32)
	for _, word := range words {
		topic, number, only := strings.Cut(word, ":")
		if topic == "" {
			return nil, cli.Usagef("--topic %q has no topic name; want TOPIC or TOPIC:PARTITION", word)
		}
		if !only {
			all[topic] = nil
			continue
		}
		n, err := cli.ParseID(number)
		if err != nil {
			return nil, cli.Usagef("--topic %q: %q is not a partition number", word, number)
		}
		if partitions, seen := all[topic]; !seen || partitions != nil {
			all[topic] = append(all[topic], n)
		}
	}
	return all, nil
}

// LooksLikePattern reports whether a name contains regular expression syntax that is illegal in
// topic names.
func LooksLikePattern(topic string) bool { return strings.ContainsAny(topic, "*?+^$|()[]{}\\") }
