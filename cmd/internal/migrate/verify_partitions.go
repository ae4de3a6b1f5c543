package migrate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// partition is a partition that exists in both clusters.
type partition struct {
	topic          string
	id             int32
	policy         policy
	source, target partitionLog
	positions      []*position // in order of their source offsets
	isCompared     bool        // the comparison has reached a verdict
	firstCopy      int64       // see comparison

	ignoresTimestamps bool // see compare
}

func partitionName(topic string, id int32) string { return fmt.Sprintf("%s:%d", topic, id) }

func (p *partition) String() string { return partitionName(p.topic, p.id) }

// policy has the topic configs that determine which differences between two logs are legitimate.
type policy struct {
	isCompacted        bool
	sourceDeletes      bool // the source's cleanup.policy includes delete
	replacesTimestamps bool // the target has LogAppendTime
	targetRetention    retention

	compactionLagMs, tombstoneRetentionMs int64 // of the source
}

func policyOf(source, target []configEntry) policy {
	lag, _ := configLimit(source, "min.compaction.lag.ms")
	tombstones, _ := configLimit(source, "delete.retention.ms")
	return policy{
		isCompacted:          strings.Contains(configValue(source, "cleanup.policy"), "compact"),
		sourceDeletes:        strings.Contains(configValue(source, "cleanup.policy"), "delete"),
		replacesTimestamps:   configValue(target, timestampTypeConfig) == logAppendTime,
		targetRetention:      retentionOf(target),
		compactionLagMs:      lag,
		tombstoneRetentionMs: tombstones,
	}
}

// isCopy reports whether two records are equal. A producer replaces a missing timestamp.
func (p *partition) isCopy(original, copied entry) bool {
	return original.content == copied.content &&
		(original.timestamp == copied.timestamp || original.timestamp < 0 || p.ignoresTimestamps)
}

// listOffsets runs one of kadm's ListOffsets calls, and returns a lookup in its result. A partition
// that the result lacks is an error, because it would pass for an empty one.
func (c cluster) listOffsets(
	list func(context.Context, ...string) (kadm.ListedOffsets, error), partitions ...*partition,
) (func(*partition) int64, error) {
	var topics []string
	for _, p := range partitions {
		topics = append(topics, p.topic)
	}
	all, err := list(c.session.Ctx, slices.Compact(topics)...)
	err = cmp.Or(err, all.Error())
	for _, p := range partitions {
		if o, found := all.Lookup(p.topic, p.id); err == nil && (!found || o.Offset < 0) {
			err = fmt.Errorf("the response has no offset for %v", p)
		}
	}
	return func(p *partition) int64 { return all[p.topic][p.id].Offset }, c.explain("list the offsets", err)
}

// loadRanges fixes the offsets to compare. The target comes first, so that all its records are in
// the source's range even while MirrorMaker runs.
func (v *verifier) loadRanges() error {
	for _, c := range []cluster{v.target, v.source} {
		start, err := c.listOffsets(c.session.Admin.ListStartOffsets, v.partitions...)
		if err != nil {
			return err
		}
		end, err := c.listOffsets(c.session.Admin.ListCommittedOffsets, v.partitions...)
		if err != nil {
			return err
		}
		for _, p := range v.partitions {
			log := &p.source
			if c == v.target {
				log = &p.target
			}
			*log = partitionLog{
				OffsetRange: client.OffsetRange{Start: start(p), End: end(p)},
				cluster:     c, name: p.String(), fetch: c.session.CommittedFetcher(p.topic, p.id), read: &v.recordsRead,
				listStart: func() (int64, error) {
					current, err := c.listOffsets(c.session.Admin.ListStartOffsets, p)
					return current(p), err
				},
			}
		}
	}
	return nil
}

// checkIdle reports the records of either cluster beyond the ranges that were compared.
func (v *verifier) checkIdle() error {
	sourceEnd, sourceErr := v.source.listOffsets(v.source.session.Admin.ListEndOffsets, v.partitions...)
	targetEnd, targetErr := v.target.listOffsets(v.target.session.Admin.ListEndOffsets, v.partitions...)
	if err := cmp.Or(sourceErr, targetErr); err != nil {
		return err
	}
	const format = "is still being written on the %s, or has an open transaction"
	for _, p := range v.partitions {
		if sourceEnd(p) != p.source.End {
			v.errorf("partition", p.String(), format, "source")
		} else if targetEnd(p) != p.target.End {
			v.errorf("partition", p.String(), format, "target")
		}
	}
	return nil
}

// concurrentPartitions is the number of partitions that are compared at once.
const concurrentPartitions = 4

func (v *verifier) comparePartitions(progress *cli.Progress) error {
	var next, done atomic.Int64
	var failure atomic.Pointer[error]
	var workers sync.WaitGroup
	for range concurrentPartitions {
		workers.Go(func() {
			for i := next.Add(1); i <= int64(len(v.partitions)) && failure.Load() == nil; i = next.Add(1) {
				p := v.partitions[i-1]
				err := v.comparePartition(p)
				if err != nil {
					failure.CompareAndSwap(nil, &err)
				}
				p.isCompared = err == nil
				done.Add(1)
			}
		})
	}
	finished := make(chan struct{})
	go func() { workers.Wait(); close(finished) }()
	for tick := time.Tick(cli.ProgressInterval); ; {
		select {
		case <-tick:
			progress.Show(fmt.Sprintf("%d of %d partitions, %d records read", done.Load(), len(v.partitions), v.recordsRead.Load()))
		case <-finished:
			if err := failure.Load(); err != nil {
				return *err
			}
			return nil
		}
	}
}
