package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// where says which partitions to read, and from where on. How they are read and printed is a consumption's.
type where struct {
	topics     []string
	patterns   []*regexp.Regexp // not nil: every topic that one of them matches, instead of those
	partitions []int32          // nil: all
	begin      begin
	committed  bool // the end is that of the last transaction that is over
}

// extent is the part of a partition to read: from one offset on, and with -e up to another, exclusive.
type extent struct{ begin, end int64 }

// extents are those of partitions, by topic.
type extents map[string]map[int32]extent

func (x extents) add(topic string, partition int32, e extent) {
	if x[topic] == nil {
		x[topic] = make(map[int32]extent)
	}
	x[topic][partition] = e
}

// begins are the offsets to begin at, as the client takes them.
func (x extents) begins() map[string]map[int32]kgo.Offset {
	all := make(map[string]map[int32]kgo.Offset)
	for topic, partitions := range x {
		all[topic] = make(map[int32]kgo.Offset)
		for n, e := range partitions {
			all[topic][n] = kgo.NewOffset().At(e.begin)
		}
	}
	return all
}

// partitions are all of them.
func (x extents) partitions() map[string][]int32 {
	all := make(map[string][]int32)
	for topic, partitions := range x {
		for n := range partitions {
			all[topic] = append(all[topic], n)
		}
	}
	return all
}

// find asks the cluster for the partitions, and where in them to begin. say tells of records that are gone. After an interruption
// there is nothing to read, and no error.
func (w *where) find(s *session, say func(format string, arguments ...any)) (extents, error) {
	partitions, err := w.list(s)
	if err == nil {
		var found extents
		if found, err = w.bounds(s, partitions, say); err == nil {
			return found, nil
		}
	}
	if s.ctx.Err() != nil {
		return nil, nil
	}
	return nil, err
}

// list returns the partitions to read.
func (w *where) list(s *session) (map[string][]int32, error) {
	details, err := w.describe(s)
	if err != nil {
		return nil, err
	}
	all := make(map[string][]int32)
	for _, t := range details.Sorted() {
		if t.Err != nil {
			return nil, fmt.Errorf("topic %s: %w", t.Topic, refusal(t.Err, ""))
		}
		there := t.Partitions.Numbers()
		for _, want := range w.partitions {
			if !slices.Contains(there, want) {
				return nil, fmt.Errorf("topic %s has no partition %d: it has 0 to %d", t.Topic, want, len(there)-1)
			}
		}
		if all[t.Topic] = there; len(w.partitions) > 0 {
			all[t.Topic] = w.partitions
		}
	}
	return all, nil
}

// describe asks for the topics to read.
func (w *where) describe(s *session) (kadm.TopicDetails, error) {
	if w.patterns == nil {
		details, err := s.admin.ListTopics(s.ctx, w.topics...)
		for _, topic := range w.topics {
			if _, found := details[topic]; err == nil && !found {
				return nil, fmt.Errorf("there is no topic %s", topic)
			}
		}
		return details, err
	}
	details, err := s.admin.ListTopics(s.ctx)
	if err != nil {
		return nil, err
	}
	for name, t := range details {
		matches := slices.ContainsFunc(w.patterns, func(p *regexp.Regexp) bool { return p.MatchString(name) })
		if !matches || t.IsInternal && !slices.Contains(w.topics, name) {
			delete(details, name)
		}
	}
	if len(details) == 0 {
		return nil, fmt.Errorf("no topic's name matches %s (a regular expression: .* stands for any letters)", strings.Join(w.topics, " or "))
	}
	return details, nil
}

// bounds asks for the bounds of the partitions and picks an offset in each.
func (w *where) bounds(s *session, partitions map[string][]int32, say func(string, ...any)) (extents, error) {
	var topics []string
	for topic := range partitions {
		topics = append(topics, topic)
	}
	slices.Sort(topics)
	list := s.admin.ListEndOffsets
	if w.committed {
		list = s.admin.ListCommittedOffsets
	}
	starts, err := s.admin.ListStartOffsets(s.ctx, topics...)
	ends, errEnds := list(s.ctx, topics...)
	var times kadm.ListedOffsets
	var errTimes error
	if w.begin.kind == atTime {
		times, errTimes = s.admin.ListOffsetsAfterMilli(s.ctx, w.begin.n, topics...)
	}
	if err = errors.Join(err, errEnds, errTimes); err != nil {
		return nil, err
	}
	found := make(extents)
	for _, topic := range topics {
		for _, n := range partitions[topic] {
			start, _ := starts.Lookup(topic, n)
			end, _ := ends.Lookup(topic, n)
			timed, _ := times.Lookup(topic, n)
			if err := errors.Join(start.Err, end.Err, timed.Err); err != nil {
				return nil, fmt.Errorf("%s[%d]: %w", topic, n, refusal(err, ""))
			}
			offset := w.begin.offset(start.Offset, end.Offset, timed.Offset)
			if offset > end.Offset {
				return nil, fmt.Errorf("%s[%d] has no offset %d: it ends before %d; choose another with -o, or partitions with -p",
					topic, n, offset, end.Offset)
			}
			if offset < start.Offset {
				say("%s[%d] begins at offset %d: what was before is gone", topic, n, start.Offset)
				offset = start.Offset
			}
			found.add(topic, n, extent{offset, end.Offset})
		}
	}
	return found, nil
}

// parsePartitions reads words as TOPIC or TOPIC:PARTITION. No partitions are all of them.
func parsePartitions(words []string) (map[string][]int32, error) {
	all := make(map[string][]int32)
	for _, word := range words {
		topic, number, only := strings.Cut(word, ":")
		if topic == "" {
			return nil, usagef("--topic %q names no topic: write TOPIC or TOPIC:PARTITION", word)
		}
		if !only {
			all[topic] = nil
			continue
		}
		n, err := strconv.ParseInt(number, 10, 32)
		if err != nil || n < 0 {
			return nil, usagef("--topic %q: %q is no partition", word, number)
		}
		if of, whole := all[topic]; !whole || of != nil {
			all[topic] = append(all[topic], int32(n))
		}
	}
	return all, nil
}

// isPattern says whether the word has characters that no topic's name has, but a pattern of names.
func isPattern(topic string) bool { return strings.ContainsAny(topic, "*?+^$|()[]{}\\") }
