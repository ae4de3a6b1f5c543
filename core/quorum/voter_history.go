package quorum

import (
	"errors"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// The log says who votes. With kraft.version=1 a record of its own names the voters with their folders, and another one replaces it when
// they change (KIP-853). Before that, the first record of each epoch names them, and they stay the same. What was appended counts,
// committed or not, so a node has to go back to what stood before when it cuts its log.

// voterSet is who votes, by one record of the log.
type voterSet struct {
	end        record.Offset          // behind the record; what a snapshot, the journal or the settings say is as old as the log
	version    int16                  // kraft.version
	record     *protocol.VotersRecord // nil before kraft.version=1
	ids        []int32                // then these; nil: it is not known
	fromConfig bool                   // by the settings alone: the cluster begins
}

// voterHistory is what the log has said of the quorum, the oldest first. The first one is as old as what is committed and applied.
type voterHistory []voterSet

// current returns who votes.
func (c voterHistory) current() voterSet {
	if len(c) == 0 {
		return voterSet{}
	}
	return c[len(c)-1]
}

// at returns who voted by what the log had below the offset.
func (c voterHistory) at(offset record.Offset) (e voterSet) {
	for i, said := range c {
		if i == 0 || said.end <= offset {
			e = said
		}
	}
	return e
}

// truncate forgets what was said behind the offset, and says whether there was something.
func (c *voterHistory) truncate(offset record.Offset) bool {
	n := len(*c)
	for len(*c) > 1 && c.current().end > offset {
		*c = (*c)[:len(*c)-1]
	}
	return len(*c) < n
}

// discardBefore forgets what was replaced before the offset. Nothing below it is ever cut off.
func (c *voterHistory) discardBefore(offset record.Offset) {
	for len(*c) > 1 && (*c)[1].end <= offset {
		*c = (*c)[1:]
	}
}

// isKnown says whether something names the voters.
func (e voterSet) isKnown() bool { return e.record != nil || e.ids != nil }

// voters returns those who vote, in ascending order.
func (e voterSet) voters() (all []raft.Voter) {
	if e.record == nil {
		for _, id := range e.ids {
			all = append(all, raft.Voter{ID: id})
		}
		return all
	}
	for _, v := range e.record.Voters {
		all = append(all, raft.Voter{ID: v.VoterId, Directory: v.VoterDirectoryId})
	}
	slices.SortFunc(all, func(a, b raft.Voter) int { return int(a.ID) - int(b.ID) })
	return all
}

// voterIDs returns their ids.
func (e voterSet) voterIDs() (ids []int32) {
	for _, v := range e.voters() {
		ids = append(ids, v.ID)
	}
	return ids
}

// controlRecords returns control records that say the same.
func (e voterSet) controlRecords() (all []protocol.Message) {
	if e.version > 0 {
		all = append(all, &protocol.KRaftVersionRecord{KRaftVersion: e.version})
	}
	if e.version > 0 && e.record != nil {
		all = append(all, e.record)
	}
	return all
}

// applyBatch takes over what a batch of the log says of the quorum, and says whether that is something new.
func (c *voterHistory) applyBatch(batch []byte, h *record.Header, end record.Offset) (bool, error) {
	if !h.Attributes.IsControl() {
		return false, nil
	}
	next, isNew := c.current(), false
	err := walkControls(batch, h, func(m protocol.Message) error {
		switch m := m.(type) {
		case *protocol.KRaftVersionRecord:
			next.version, isNew = m.KRaftVersion, true
		case *protocol.VotersRecord:
			next.record, next.ids, next.fromConfig, isNew = m, nil, false, true
		case *protocol.LeaderChangeMessage:
			if ids := leaderChangeVoterIDs(m); next.record == nil && (next.fromConfig || !slices.Equal(ids, next.ids)) {
				next.ids, next.fromConfig, isNew = ids, false, true
			}
		}
		return nil
	})
	if next.end = end; isNew && err == nil {
		*c = append(*c, next)
	}
	return isNew, err
}

func leaderChangeVoterIDs(m *protocol.LeaderChangeMessage) (ids []int32) {
	for _, v := range m.Voters {
		ids = append(ids, v.VoterId)
	}
	slices.Sort(ids)
	return ids
}

// readVoters looks for what the log says of the quorum. What is below the newest snapshot is read only where the last epoch begins: before
// kraft.version=1 the snapshot does not say who votes.
func (q *Quorum) readVoters(t *task.Task) error {
	at := max(q.applied, q.log.Start())
	if all := q.log.Epochs().All(); len(all) > 0 && all[len(all)-1].Start < at && q.voterHistory.current().record == nil {
		if _, err := q.readControls(t, all[len(all)-1].Start, 1); err != nil {
			return err
		}
	}
	for at < q.log.End() {
		end, err := q.readControls(t, at, q.fetchBytes())
		if err != nil {
			return err
		}
		if end <= at {
			return errLogGap
		}
		at = end
		t.Yield()
	}
	return nil
}

// readControls notes what some batches say of the quorum, and returns where they end.
func (q *Quorum) readControls(t *task.Task, at record.Offset, bytes int) (record.Offset, error) {
	slice := &storage.Slice{}
	err := q.log.Read(slice, at, q.log.End(), bytes, true)
	if errors.Is(err, storage.ErrNotInMemory) {
		if _, err = q.log.Load(at).Wait(t); err == nil {
			return q.readControls(t, at, bytes)
		}
	}
	if err != nil {
		return 0, err
	}
	defer slice.Release()
	for batch := range slice.Batches {
		h, err := record.Check(batch)
		if err == nil {
			_, err = q.voterHistory.applyBatch(batch, &h, h.EndOffset())
		}
		if err != nil {
			return 0, err
		}
	}
	return slice.End, nil
}

// applyVoterRecords takes over what batches say of the quorum that were appended now.
func (q *Quorum) applyVoterRecords(batches []byte) error {
	changed := false
	for len(batches) > 0 {
		h, err := record.ParseHeader(batches)
		if err != nil {
			return err
		}
		isNew, err := q.voterHistory.applyBatch(batches[:h.Length], &h, h.EndOffset())
		if err != nil {
			return err
		}
		changed, batches = changed || isNew, batches[h.Length:]
	}
	if changed {
		q.votersChanged()
	}
	return nil
}

// votersChanged has the node go by what the log says now.
func (q *Quorum) votersChanged() {
	e := q.voterHistory.current()
	if q.caughtUp || q.isActiveLeader { // else it has just started, perhaps with a disk that was away
		q.registration.wasVoter = q.registration.wasVoter || slices.Contains(q.node.Voters(), raft.Voter{ID: q.options.Self, Directory: q.directory.Identity.Directory})
	}
	q.node.SetVoters(e.voters(), e.end)
	q.addPeersFromLog()
	q.startNetworking()
}
