package migrate

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

// partition is a partition that exists in both clusters.
type partition struct {
	topic          string
	id             int32
	policy         policy
	source, target partitionLog
	positions      []*position // in order of their source offsets
}

func partitionName(topic string, id int32) string { return fmt.Sprintf("%s:%d", topic, id) }

func (p *partition) String() string { return partitionName(p.topic, p.id) }

// policy has the topic configs that determine which differences between two logs are legitimate.
type policy struct {
	isCompacted       bool
	sourceDeletes     bool // the source's cleanup.policy includes delete
	ignoresTimestamps bool
	// The target's retention may have deleted the records with a timestamp below expiredBefore, or
	// any of the oldest records if hasSizeLimit is set.
	expiredBefore int64
	hasSizeLimit  bool
}

func policyOf(source, target []configEntry) policy {
	p := policy{
		isCompacted:       strings.Contains(configValue(source, "cleanup.policy"), "compact"),
		sourceDeletes:     strings.Contains(configValue(source, "cleanup.policy"), "delete"),
		ignoresTimestamps: configValue(target, timestampTypeConfig) == logAppendTime,
	}
	if strings.Contains(configValue(target, "cleanup.policy"), "delete") {
		if age, err := strconv.ParseInt(configValue(target, "retention.ms"), 10, 64); err == nil && age >= 0 {
			p.expiredBefore = time.Now().UnixMilli() - age
		}
		size, err := strconv.ParseInt(configValue(target, "retention.bytes"), 10, 64)
		p.hasSizeLimit = err == nil && size >= 0
	}
	return p
}

// mayHaveExpired reports whether the target's retention can explain that it lacks a source record.
func (p *partition) mayHaveExpired(r entry) bool {
	return p.target.Start > 0 && (p.policy.hasSizeLimit || r.timestamp >= 0 && r.timestamp < p.policy.expiredBefore)
}

// isCopy reports whether two records are equal. A producer replaces a missing timestamp.
func (p *partition) isCopy(original, copied entry) bool {
	return original.content == copied.content &&
		(original.timestamp == copied.timestamp || original.timestamp < 0 || p.policy.ignoresTimestamps)
}

// offsetsOf returns a lookup in the result of a ListOffsets request.
func (c cluster) offsetsOf(all kadm.ListedOffsets, err error) (func(*partition) int64, error) {
	return func(p *partition) int64 { return all[p.topic][p.id].Offset }, c.explain("list the offsets", cmp.Or(err, all.Error()))
}

// loadRanges fixes the offsets to compare. The target comes first, so that all its records are in
// the source's range even while MirrorMaker runs.
func (v *verifier) loadRanges(topics []string) error {
	for _, c := range []cluster{v.target, v.source} {
		start, err := c.offsetsOf(c.Admin.ListStartOffsets(c.Ctx, topics...))
		if err != nil {
			return err
		}
		end, err := c.offsetsOf(c.Admin.ListCommittedOffsets(c.Ctx, topics...))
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
				cluster:     c, name: p.String(), fetch: c.CommittedFetcher(p.topic, p.id), read: &v.recordsRead,
			}
		}
	}
	return nil
}

// checkSourceIdle reports the source's records beyond the ranges that were compared.
func (v *verifier) checkSourceIdle(topics []string) error {
	end, err := v.source.offsetsOf(v.source.Admin.ListEndOffsets(v.source.Ctx, topics...))
	if err != nil {
		return err
	}
	for _, p := range v.partitions {
		if end(p) != p.source.End {
			v.errorf("partition", p.String(), "is still being written on the source, or has an open transaction")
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
				if err := v.comparePartition(v.partitions[i-1]); err != nil {
					failure.CompareAndSwap(nil, &err)
				}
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

// comparison is the result of comparing the records of a partition.
type comparison struct {
	difference string // the first one; "" if the records match
	records    int64  // the source's records that were compared
	duplicates int
	older      int // records that only the target still has
	expired    int // records that only the source still has
}

func (v *verifier) comparePartition(p *partition) error {
	for _, at := range p.positions {
		at.limit = p.target.End
	}
	var c comparison
	var err error
	if p.policy.isCompacted {
		err = p.compareKeys(&c, v.maxKeys)
	} else {
		err = p.compareSequences(&c)
	}
	v.records.Add(c.records)
	if err != nil {
		return err
	}
	if c.difference != "" {
		v.errorf("partition", p.String(), "%s", c.difference)
		return nil
	}
	for text, n := range map[string]int{
		"the target has duplicates of %s":                     c.duplicates,
		"the target still has %s that the source has deleted": c.older,
		"the target's retention has deleted %s":               c.expired,
	} {
		if n > 0 {
			v.warnf("partition", p.String(), text, cli.Pluralize(n, "record"))
		}
	}
	for _, at := range p.positions {
		if err := v.comparePosition(p, at); err != nil {
			return err
		}
	}
	return nil
}
