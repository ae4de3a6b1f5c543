package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/protocol"
)

// firstFrom returns the index of the first restore point at or after a time.
func (c catalog) firstFrom(until int64) int {
	return sort.Search(len(c.entries), func(i int) bool { return c.entries[i].Time.UnixMilli() >= until })
}

// findAt returns the restore point that has most of what the topic had at a time. That is the first one
// from then on, because retention and compaction remove more before each later one. If the topic was
// trimmed or deleted before it, the last point before that time is better.
func (c catalog) findAt(ctx context.Context, until int64) (i int, err error) {
	defer func() {
		if isDamage(err) {
			err = fmt.Errorf("%w; choose another restore point with --point", err)
		}
	}()
	first := c.firstFrom(until)
	next, err := c.findFirstWithOffsets(first)
	if err != nil {
		return 0, err
	}
	if next >= 0 {
		if hasRecords, err := c.mayHaveRecords(ctx, next, until); hasRecords || err != nil {
			return c.findLastExtension(next), err
		}
	}
	previous, err := c.findWithRecords(ctx, first, protocol.UUID{})
	if previous >= 0 || err != nil {
		return previous, err
	}
	return c.findNewest(ctx)
}

// findFirstWithOffsets returns the oldest point from an index on in which the topic is not empty, or -1.
func (c catalog) findFirstWithOffsets(from int) (int, error) {
	for i := from; i < len(c.entries); i++ {
		switch s, err := c.read(c.ReadSummary, i); {
		case errors.Is(err, archive.ErrMissing): // it was just pruned
		case err != nil:
			return i, err
		case s != nil && !s.isUnfinishedRestore() && s.hasOffsets():
			return i, nil
		}
	}
	return -1, nil
}

// findLastExtension returns the newest point that has only added records to the topic of another. It may
// have more records with earlier timestamps, since producers choose those.
func (c catalog) findLastExtension(i int) int {
	base, _ := c.read(c.ReadPoint, i)
	if base == nil {
		return i
	}
	isExtended := func(old, l sourceLog) bool {
		return l.start == old.start && len(l.chunks) >= len(old.chunks) && slices.Equal(l.chunks[:len(old.chunks)], old.chunks)
	}
	return i + sort.Search(len(c.entries)-i-1, func(n int) bool {
		s, _ := c.read(c.ReadPoint, i+1+n)
		return s == nil || s.topicID != base.topicID || len(s.logs) < len(base.logs) ||
			!slices.EqualFunc(base.logs, s.logs[:len(base.logs)], isExtended)
	})
}

// findGaps describes the records that the topic may have had at a time, and that the chosen point lacks.
func (c catalog) findGaps(ctx context.Context, chosen int, s *source, until int64) (gaps []string) {
	first := c.firstFrom(until)
	if chosen < first {
		return []string{fmt.Sprintf("restore point %s is from %s, so it lacks what was written between then and --until",
			s.point, c.entries[chosen].Time.Format(time.RFC3339))}
	}
	var previous *source
	if i, err := c.findWithRecords(ctx, first, protocol.UUID{}); i >= 0 && err == nil {
		previous, _ = c.read(c.ReadSummary, i)
	}
	isSameTopic := previous != nil && previous.topicID == s.topicID
	var removed []string
	for i, l := range s.logs {
		start := int64(0)
		if isSameTopic && i < len(previous.logs) {
			start = previous.logs[i].start
		}
		if l.start > start {
			removed = append(removed, fmt.Sprintf("offsets %d to %d of %s", start, l.start-1, l.name))
		}
	}
	if len(removed) > 0 {
		gap := fmt.Sprintf("restore point %s lacks %s", s.point, removed[0])
		if len(removed) > 1 {
			gap += fmt.Sprintf(" and the first offsets of %d more partitions", len(removed)-1)
		}
		gaps = append(gaps, gap+", which may have been removed after --until")
	}
	if strings.Contains(s.configs[policyConfig], "compact") {
		gaps = append(gaps, "the topic is compacted, so a key that was written again after --until may lack its earlier value")
	}
	if len(gaps) > 0 && isSameTopic {
		gaps[len(gaps)-1] += "; the last restore point before that time is --point " + previous.point
	}
	return gaps
}
