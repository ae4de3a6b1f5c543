package topicrestore

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// resolveRanges turns --from and --until into a new state, unless an earlier run has stored one.
func (r *replay) resolveRanges(ctx context.Context) error {
	if r.isStored && !r.wasComplete {
		r.logf("continuing the copy that began at %s", formatMillis(r.state.began))
		return nil
	}
	ranges, stableEnds, err := r.listRanges()
	if err != nil {
		return err
	}
	if r.wasComplete {
		return r.checkNewOffsets(ranges)
	}
	r.state = &replayState{nonce: rand.Int64(), began: time.Now().UnixMilli()}
	for _, partition := range slices.Sorted(maps.Keys(ranges)) {
		in := ranges[partition]
		if in.end > in.start {
			r.state.ranges = append(r.state.ranges, sourceRange{partition, in.start, in.start, in.start, in.end})
		}
		isListed := int(partition) < len(r.sourceState.offsets)
		if isListed && in.end == stableEnds[partition] && in.end < r.sourceState.offsets[partition].end {
			r.logf("warning: an open transaction ends the range of %s-%d at offset %d instead of %d",
				r.source.name, partition, in.end, r.sourceState.offsets[partition].end)
		}
	}
	return r.warnOfEarlyRecords(ctx, ranges, stableEnds)
}

// listRanges returns the offsets that the flags select now, and the last stable offsets.
func (r *replay) listRanges() (ranges map[int32]offsetRange, stableEnds map[int32]int64, err error) {
	s, name := r.source.session, r.source.name
	selection := client.Selection{Topics: []string{name}, Partitions: r.sourcePartitions, From: r.from, ReadCommitted: true}
	partitions := map[string][]int32{name: r.sourcePartitions}
	for i := range int32(len(r.sourceState.leaders)) {
		if len(r.sourcePartitions) == 0 {
			partitions[name] = append(partitions[name], i)
		}
	}
	for _, i := range r.sourcePartitions {
		if i < 0 || int(i) >= len(r.sourceState.leaders) {
			return nil, nil, permanentf("topic %q has no partition %d; its partitions are 0 to %d", name, i, len(r.sourceState.leaders)-1)
		}
	}
	starts, err := selection.ListRanges(s, partitions, r.logf)
	ends := starts
	if err == nil && r.until.Kind != client.AtOffset && r.until.Kind != client.AtEnd {
		selection.From = r.until
		ends, err = selection.ListRanges(s, partitions, r.logf)
	}
	if err != nil && strings.Contains(err.Error(), " with -o, or partitions with -p") {
		return nil, nil, permanentf("%s", strings.Replace(err.Error(), "-o, or partitions with -p", "--from, or add --source-partitions", 1))
	}
	if err != nil {
		return nil, nil, err
	}
	ranges, stableEnds = map[int32]offsetRange{}, map[int32]int64{}
	for partition, from := range starts[name] {
		end := min(ends[name][partition].Start, from.End)
		switch r.until.Kind {
		case client.AtEnd:
			end = from.End
		case client.AtOffset:
			end = min(r.until.Value, from.End)
		}
		ranges[partition], stableEnds[partition] = offsetRange{from.Start, max(from.Start, end)}, from.End
	}
	return ranges, stableEnds, nil
}

// checkNewOffsets compares a finished copy with the offsets that its flags select now. A repetition
// finds a few newer ones if the source is in use. If most are newer, as with --from -1h on the next
// day, the user means another range, and success would claim that it was copied.
func (r *replay) checkNewOffsets(ranges map[int32]offsetRange) error {
	var selected int64
	for _, in := range ranges {
		selected += in.end - in.start
	}
	r.newerOffsets = 0
	for _, copied := range r.state.ranges {
		in := ranges[copied.partition]
		ranges[copied.partition] = offsetRange{max(in.start, copied.end), in.end}
	}
	for _, in := range ranges {
		r.newerOffsets += max(in.end-in.start, 0)
	}
	if r.newerOffsets > selected/2 {
		return permanentf("nothing was copied: the copy with these flags that began at %s is finished, but lacks %d of the %s "+
			"that they select now; to copy the whole range, add --id with a new name",
			formatMillis(r.state.began), r.newerOffsets, cli.Pluralize(int(selected), "offset"))
	}
	if r.newerOffsets > 0 {
		r.logf("warning: the range now includes %s that the finished copy lacks; another --id copies the whole range again",
			cli.Pluralize(int(r.newerOffsets), "newer offset"))
	}
	return nil
}

// checkOverlap rejects a new copy that shares offsets with an earlier one under other flags, such as
// --from -70m ten minutes after --from -1h was killed.
func (r *replay) checkOverlap(ctx context.Context) error {
	if r.isStored || !r.targetState.exists() {
		return nil
	}
	listed, err := r.target.session.Admin.ListGroups(ctx)
	if err != nil {
		return fmt.Errorf("cannot look for earlier copies: %w", err)
	}
	for _, group := range listed.Groups() {
		if !strings.HasPrefix(group, r.groupPrefix()) || group == r.lease.group {
			continue
		}
		earlier, err := (&lease{topic: r.target, layout: r.lease.layout, group: group}).read(ctx)
		if err != nil {
			return err
		}
		if earlier == nil || r.state.commonOffsets(earlier) == 0 {
			continue
		}
		status, remedy := "finished", "choose a range without them"
		if !earlier.isComplete() {
			status, remedy = "unfinished", "continue that copy with its --from, --until and --source-partitions"
		}
		return permanentf("the range shares %s with the %s copy that began at %s; %s, or add --id with a new name to copy them again",
			cli.Pluralize(int(r.state.commonOffsets(earlier)), "offset"), status, formatMillis(earlier.began), remedy)
	}
	return nil
}

// warnOfEarlyRecords looks at one fetch after each range for records that a time in --until leaves out only
// because they follow a later one.
func (r *replay) warnOfEarlyRecords(ctx context.Context, ranges map[int32]offsetRange, stableEnds map[int32]int64) error {
	if r.until.Kind != client.AtTime {
		return nil
	}
	partitions := slices.Sorted(maps.Keys(ranges))
	counts := make([]int, len(partitions))
	err := forEachIndex(ctx, len(partitions), func(ctx context.Context, _ *worker, i int) error {
		rest := r.newReader(r.source, r.sourceState.layout, partitions[i], offsetRange{ranges[partitions[i]].end, stableEnds[partitions[i]]})
		rest.onDeleted = func(*partition, offsetRange) error { return nil }
		err := rest.fill(ctx)
		for _, record := range rest.buffered {
			if record.timestamp < r.until.Value && (r.from.Kind != client.AtTime || record.timestamp >= r.from.Value) {
				counts[i]++
			}
		}
		return err
	})
	if most := slices.Max(counts); err == nil && most > 0 {
		worst := partitions[slices.Index(counts, most)]
		r.logf("warning: --until leaves out at least %s with an earlier timestamp, because they follow a later record "+
			"at offset %d of %s-%d; an offset in --until can include them",
			cli.Pluralize(most, "record"), ranges[worst].end, r.source.name, worst)
	}
	return err
}

// lostRanges are the offsets that the source has deleted before they were copied.
type lostRanges struct {
	mu          sync.Mutex
	byPartition map[int32]offsetRange
}

// noteLoss may be called concurrently, and by both passes for the same offsets.
func (r *replay) noteLoss(p *partition, deleted offsetRange) error {
	if !r.acceptsLoss {
		return permanentf("offsets %d to %d were deleted before they were copied; add --partial to copy the rest", deleted.start, deleted.end-1)
	}
	r.lost.mu.Lock()
	defer r.lost.mu.Unlock()
	if r.lost.byPartition == nil {
		r.lost.byPartition = map[int32]offsetRange{}
	}
	if earlier, isKnown := r.lost.byPartition[p.index]; isKnown {
		deleted = offsetRange{min(earlier.start, deleted.start), max(earlier.end, deleted.end)}
	}
	r.lost.byPartition[p.index] = deleted
	return nil
}

func (l *lostRanges) describe(topic string) (lines []string) {
	for _, partition := range slices.Sorted(maps.Keys(l.byPartition)) {
		lines = append(lines, fmt.Sprintf("%s-%d, offsets %d to %d", topic, partition, l.byPartition[partition].start, l.byPartition[partition].end-1))
	}
	return lines
}

func formatMillis(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }
