package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// pollInterval separates the queries that wait for a broker's metadata or commits.
const pollInterval = 5 * time.Millisecond

// A cut is a range of offsets for each partition, such that every transaction has all its commit
// markers below the ends, or none. docs/internals/DESIGN.md has the argument.
type cut struct {
	time       time.Time
	held       time.Duration // how long commits had to wait, at most
	metadata   []byte
	image      *metadata.Image
	partitions []*partition

	schemaTopics []string
	members      []*member
}

// member is an unfenced broker.
type member struct {
	*broker
	id          int32
	led         []*partition
	commits     int64 // its count at an instant without a commit in progress
	metadataEnd int64 // after all ends were read
}

// phase orders the reads of the ends. Records refer only to those of later phases, which the cut
// therefore includes: group offsets to records, and records to schemas.
type phase int

const (
	groupPhase phase = iota
	recordPhase
	schemaPhase
	phaseCount
)

func (c *cut) phaseOf(p *partition) phase {
	switch {
	case protocol.IsInternal(p.Topic):
		return groupPhase
	case slices.Contains(c.schemaTopics, p.Topic):
		return schemaPhase
	}
	return recordPhase
}

// takeCut makes one attempt at a cut.
func (j *job) takeCut() (*cut, error) {
	committed, err := j.cluster.discover()
	if err != nil {
		return nil, err
	}
	brokers := connections{}
	defer brokers.close()
	c := &cut{schemaTopics: j.schemaTopics()}
	for id := range j.cluster.addresses {
		b, err := brokers.open(j.cluster, id)
		if err != nil {
			return nil, err
		}
		c.members = append(c.members, &member{broker: b, id: id})
	}
	if len(c.members) == 0 {
		return nil, errors.New("all brokers are fenced")
	}
	if err := c.onAll(func(m *member) error { return m.awaitMetadata(committed) }); err != nil {
		return nil, err
	}
	if err := c.export(c.members[0]); err != nil {
		return nil, err
	}
	j.enterHistory(archive.HistoryOf(c.image))
	if err := c.assignPartitions(j.logs); err != nil {
		return nil, err
	}
	// The starts precede the group offsets, because an application may delete what it has consumed.
	// This also finds an unavailable partition before any commit is held.
	if err := c.onAll(func(m *member) error {
		return m.describeLogs(m.led, func(p *partition, s protocol.BackupLogState) { p.start = s.Start })
	}); err != nil {
		return nil, err
	}
	if err := j.checkStall(c); err != nil {
		return nil, err
	}
	if err := c.readEnds(j.maxHold); err != nil {
		if errors.As(err, new(stalledCommitError)) {
			j.stalledAt = time.Now()
		}
		return nil, err
	}
	return c, c.confirmLeaders()
}

// onAll calls do for all members concurrently, and waits for them.
func (c *cut) onAll(do func(*member) error) error {
	var calls errgroup.Group
	for _, m := range c.members {
		calls.Go(func() error { return do(m) })
	}
	return calls.Wait()
}

func (m *member) awaitMetadata(end int64) error {
	for deadline := time.Now().Add(2 * time.Second); time.Now().Before(deadline); time.Sleep(pollInterval) {
		state, err := m.query(protocol.BackupQuery{})
		if err != nil || state.MetadataEnd >= end {
			return err
		}
	}
	return fmt.Errorf("the metadata of broker %d is stale", m.id)
}

// export takes the cut's metadata from a member. Every broker that may lead must be a member, or it
// could have replaced a leader unnoticed.
func (c *cut) export(from *member) error {
	state, err := from.query(protocol.BackupQuery{ExportsMetadata: true})
	if err != nil {
		return err
	}
	image, err := archive.DecodeImage(state.Metadata, state.MetadataEnd)
	if err != nil {
		return permanentError{fmt.Errorf("cannot decode the metadata of broker %d: %w", from.id, err)}
	}
	for id, b := range image.Brokers.All {
		if !b.Fenced && c.member(id) == nil {
			return fmt.Errorf("broker %d has just joined, or lacks the listener of the bootstrap server", id)
		}
	}
	c.metadata, c.image = state.Metadata, image
	return nil
}

func (c *cut) member(id int32) *member {
	for _, m := range c.members {
		if m.id == id {
			return m
		}
	}
	return nil
}

func (c *cut) assignPartitions(copied []archive.Log) error {
	logs := map[archive.LogID]archive.Log{}
	for _, l := range copied {
		logs[l.LogID] = l
	}
	for _, topic := range c.image.Topics.All {
		for _, known := range topic.Partitions.All {
			p := &partition{Partition: known, log: logs[archive.IDOf(known)]}
			m, registration := c.member(p.Leader), c.image.Brokers.At(p.Leader)
			if m == nil || registration == nil {
				return partitionError{p, errors.New("it has no leader")}
			}
			p.leadership = fmt.Sprintf("%s/%d", registration.Incarnation, p.LeaderEpoch)
			c.partitions, m.led = append(c.partitions, p), append(m.led, p)
		}
	}
	return nil
}

// readEnds reads the high watermarks while no commit is in progress. Each step ends on all brokers
// before the next begins on any.
func (c *cut) readEnds(maxHold time.Duration) error {
	c.time = time.Now()
	err := c.onAll(func(m *member) error { return c.holdCommits(m, maxHold) })
	for current := groupPhase; current < phaseCount && err == nil; current++ {
		err = c.onAll(func(m *member) error {
			due := slices.DeleteFunc(slices.Clone(m.led), func(p *partition) bool { return c.phaseOf(p) != current })
			return m.describeLogs(due, func(p *partition, s protocol.BackupLogState) { p.atCut = s })
		})
	}
	releaseErr := c.onAll((*member).releaseCommits)
	c.held = min(time.Since(c.time), maxHold)
	if err != nil {
		return err
	}
	return releaseErr
}

// holdCommits holds new commits, and waits for those in progress.
func (c *cut) holdCommits(m *member, lease time.Duration) error {
	state, err := c.awaitCommits(m, protocol.BackupQuery{HoldMs: int32(lease.Milliseconds())}, lease)
	if err == nil {
		m.commits = state.Commits
	}
	return err
}

func (m *member) releaseCommits() error {
	state, err := m.query(protocol.BackupQuery{EndsHold: true})
	if err != nil {
		return err
	}
	if state.Commits != m.commits {
		return fmt.Errorf("broker %d committed a transaction during the cut; --max-hold may be too short", m.id)
	}
	m.metadataEnd = state.MetadataEnd
	return nil
}

// confirmLeaders checks in the newest metadata that the cut has all partitions, and that their
// leaders and coordinators were current. It drops the topics that were deleted meanwhile.
func (c *cut) confirmLeaders() error {
	before := c.image
	for _, m := range c.members {
		if m.metadataEnd > int64(c.image.End) {
			if err := c.export(m); err != nil {
				return err
			}
		}
	}
	for name, topic := range c.image.Topics.All {
		for index, p := range topic.Partitions.All {
			if old := before.Partition(topic.ID, index); old == nil || old.LeaderEpoch != p.LeaderEpoch {
				return fmt.Errorf("partition %s-%d got a new leader during the cut", name, index)
			}
		}
	}
	c.partitions = slices.DeleteFunc(c.partitions, func(p *partition) bool { return c.image.Topic(p.TopicID) == nil })
	return nil
}
