package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
)

// Selection specifies which partitions to read and where to start and stop.
type Selection struct {
	Topics        []string
	Patterns      []*regexp.Regexp // if not nil, select the matching topics instead of Topics
	Partitions    []int32          // nil for all
	From          Position
	Until         *Position // exclusive; nil for the end
	ReadCommitted bool      // end at the last stable offset
	CountsOffsets bool      // a position of -N counts offsets instead of records
}

// OffsetRange is the part of a partition to read. End is exclusive. The range is empty unless
// Start is less than End.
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

// Resolve returns the offset ranges of the selected partitions. With ReadCommitted, undecided has
// the offsets that the ranges lack because of open transactions. It warns through logf if the start
// offset has been deleted. After an interrupt it returns no ranges and no error.
func (w *Selection) Resolve(s *Session, logf func(format string, args ...any)) (found, undecided OffsetRanges, err error) {
	partitions, err := w.ListPartitions(s)
	if err == nil {
		found, undecided, err = w.listRanges(s, partitions, logf)
	}
	if err != nil && s.Ctx.Err() != nil {
		return nil, nil, nil
	}
	return found, undecided, err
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

// ListRanges returns, for each partition, the range from the From position to the Until position or
// the current end offset.
func (w *Selection) ListRanges(s *Session, partitions map[string][]int32, logf func(string, ...any)) (OffsetRanges, error) {
	found, _, err := w.listRanges(s, partitions, logf)
	return found, err
}

func (w *Selection) listRanges(
	s *Session, partitions map[string][]int32, logf func(string, ...any),
) (found, undecided OffsetRanges, err error) {
	topics := slices.Sorted(maps.Keys(partitions))
	lookup, err := w.listBounds(s, topics)
	if err != nil {
		return nil, nil, err
	}
	found, undecided = make(OffsetRanges), make(OffsetRanges)
	for _, topic := range topics {
		aheadOfFrom := w.planReads(&w.From, topic, partitions[topic], lookup)
		aheadOfUntil := w.planReads(w.Until, topic, partitions[topic], lookup)
		for _, n := range partitions[topic] {
			b, err := lookup(topic, n)
			if err != nil {
				return nil, nil, fmt.Errorf("%s[%d]: %w", topic, n, BrokerError(err, ""))
			}
			from, errFrom := w.resolve(s, topic, n, w.From, b, b.fromTime, aheadOfFrom)
			until, errUntil := b.highWatermark, error(nil)
			if w.Until != nil && w.Until.Kind != AtEnd {
				until, errUntil = w.resolve(s, topic, n, *w.Until, b, b.untilTime, aheadOfUntil)
			}
			if err := cmp.Or(errFrom, errUntil); err != nil {
				return nil, nil, err
			}
			if from > b.highWatermark {
				return nil, nil, fmt.Errorf("%s[%d] has no offset %d; its end offset is %d; choose another with -o, or partitions with -p",
					topic, n, from, b.highWatermark)
			}
			if from < b.start {
				logf("%s[%d] starts at offset %d; earlier records have been deleted", topic, n, b.start)
				from = b.start
			}
			found.Add(topic, n, OffsetRange{from, min(until, b.end)})
			if hidden := (OffsetRange{max(from, b.end), min(until, b.highWatermark)}); hidden.Start < hidden.End {
				undecided.Add(topic, n, hidden)
			}
		}
	}
	return found, undecided, nil
}

// countsRecords reports whether a position can only be resolved by reading.
func (w *Selection) countsRecords(at Position) bool {
	return at.Kind == BeforeEnd && at.Value > 0 && !w.CountsOffsets
}

// planReads lists the first fetches with which resolve will count records. at may be nil.
func (w *Selection) planReads(at *Position, topic string, partitions []int32, lookup func(string, int32) (bounds, error)) *readAhead {
	if at == nil || !w.countsRecords(*at) {
		return nil
	}
	ahead := new(readAhead)
	for _, n := range partitions {
		if b, err := lookup(topic, n); err == nil && b.end-b.start > at.Value {
			ahead.pending = append(ahead.pending, fetchStart{n, b.end - min(at.Value, maxWindowOffsets)})
		}
	}
	return ahead
}

// resolve returns the offset of a position. timed is the first offset at or after its time.
func (w *Selection) resolve(s *Session, topic string, partition int32, at Position, b bounds, timed int64, ahead *readAhead) (int64, error) {
	if !w.countsRecords(at) {
		return at.Resolve(b.start, b.end, timed), nil
	}
	scanner := w.scanner(s, topic, partition)
	scanner.ahead = ahead
	offset, err := FindLast(at.Value, OffsetRange{b.start, b.end}, scanner.list)
	if err != nil {
		return 0, fmt.Errorf("%s[%d]: cannot read the last %d records: %w", topic, partition, at.Value, err)
	}
	return offset, nil
}

// bounds has the offsets of a partition that positions refer to.
type bounds struct {
	fromTime, untilTime int64 // the first offsets at or after those times, committed or not
	start               int64
	highWatermark       int64
	end                 int64 // the last stable offset with ReadCommitted, and otherwise highWatermark
}

// listBounds lists the offsets of the topics, and returns their lookup.
func (w *Selection) listBounds(s *Session, topics []string) (func(topic string, partition int32) (bounds, error), error) {
	type listing struct {
		offsets kadm.ListedOffsets
		set     func(*bounds, int64)
	}
	var listings []listing
	var failure error
	add := func(set func(*bounds, int64), list func(context.Context, ...string) (kadm.ListedOffsets, error)) {
		offsets, err := list(s.Ctx, topics...)
		listings, failure = append(listings, listing{offsets, set}), cmp.Or(failure, err)
	}
	addTime := func(at *Position, set func(*bounds, int64)) {
		if at != nil && at.Kind == AtTime {
			add(set, func(ctx context.Context, topics ...string) (kadm.ListedOffsets, error) {
				return s.Admin.ListOffsetsAfterMilli(ctx, at.Value, topics...)
			})
		}
	}
	// Offsets grow between the requests. In this order, no time or start is beyond the high watermark,
	// and the last stable offset is below it only because of an open transaction.
	addTime(&w.From, func(b *bounds, offset int64) { b.fromTime = offset })
	addTime(w.Until, func(b *bounds, offset int64) { b.untilTime = offset })
	add(func(b *bounds, offset int64) { b.start = offset }, s.Admin.ListStartOffsets)
	add(func(b *bounds, offset int64) { b.highWatermark, b.end = offset, offset }, s.Admin.ListEndOffsets)
	if w.ReadCommitted {
		add(func(b *bounds, offset int64) { b.highWatermark, b.end = max(b.highWatermark, offset), offset }, s.Admin.ListCommittedOffsets)
	}
	// The requests cover whole topics, so a failure matters only if a wanted partition is missing.
	if shards, isPartial := errors.AsType[*kadm.ShardErrors](failure); isPartial && len(shards.Errs) > 0 {
		failure = shards.Errs[0].Err
	} else if failure != nil {
		return nil, failure
	}
	return func(topic string, partition int32) (b bounds, err error) {
		for _, l := range listings {
			listed, found := l.offsets.Lookup(topic, partition)
			if !found {
				return b, cmp.Or[error](failure, kerr.UnknownTopicOrPartition)
			} else if listed.Err != nil {
				return b, listed.Err
			}
			l.set(&b, listed.Offset)
		}
		return b, nil
	}, nil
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
