package quorum

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// The log defines the voter set. With kraft.version=1, a VotersRecord lists the voters with their
// directory IDs, and each change appends a new one (KIP-853). Before that, the first record of each
// epoch lists them and they never change. An appended record applies before it is committed, so
// truncating the log has to restore the previous voter set.

// voterSet is the set of voters according to one log record.
type voterSet struct {
	// the record's end offset; a set from a snapshot, the journal or the config precedes the whole
	// log
	end        record.Offset
	version    int16                  // kraft.version
	record     *protocol.VotersRecord // nil before kraft.version=1
	ids        []int32                // used if record is nil; nil if unknown
	fromConfig bool                   // the cluster is bootstrapping
}

// voterHistory lists the log's voter sets, oldest first. The first one is committed and applied.
type voterHistory []voterSet

// current returns the voter set in effect.
func (c voterHistory) current() voterSet {
	if len(c) == 0 {
		return voterSet{}
	}
	return c[len(c)-1]
}

// at returns the voter set defined by the records below the offset.
func (c voterHistory) at(offset record.Offset) (e voterSet) {
	for i, said := range c {
		if i == 0 || said.end <= offset {
			e = said
		}
	}
	return e
}

// truncate drops the voter sets above the offset, and reports whether there were any.
func (c *voterHistory) truncate(offset record.Offset) bool {
	n := len(*c)
	for len(*c) > 1 && c.current().end > offset {
		*c = (*c)[:len(*c)-1]
	}
	return len(*c) < n
}

// discardBefore drops voter sets that were superseded below the offset, which is never truncated.
func (c *voterHistory) discardBefore(offset record.Offset) {
	for len(*c) > 1 && (*c)[1].end <= offset {
		*c = (*c)[1:]
	}
}

// isKnown reports whether the voters are known.
func (e voterSet) isKnown() bool { return e.record != nil || e.ids != nil }

// voters returns the voters in ascending order of ID.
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

// voterIDs returns the voters' IDs in ascending order.
func (e voterSet) voterIDs() (ids []int32) {
	for _, v := range e.voters() {
		ids = append(ids, v.ID)
	}
	return ids
}

// controlRecords returns the control records that encode this voter set.
func (e voterSet) controlRecords() (all []protocol.Message) {
	if e.version > 0 {
		all = append(all, &protocol.KRaftVersionRecord{KRaftVersion: e.version})
	}
	if e.version > 0 && e.record != nil {
		all = append(all, e.record)
	}
	return all
}

// applyBatch applies the control records of a batch, and reports whether they added a voter set.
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

// readVoters builds the voter history from the log. Below the newest snapshot it reads only the
// start of the last epoch, because before kraft.version=1 a snapshot has no voter set. It reads on
// after a corrupt range, to find the voters that can repair it, and then returns *unreadableError.
func (q *Quorum) readVoters(t *task.Task) (unreadable error) {
	read := func(t *task.Task, at record.Offset, bytes int) (record.Offset, error) {
		end, err := q.readControls(t, at, bytes)
		if next := q.log.SkipCorruption(at); err != nil && next > at {
			unreadable = &unreadableError{err, next}
			return next, nil
		}
		return end, err
	}
	at := max(q.applied, q.log.Start())
	if first := q.votersOffset(); first < at {
		if _, err := read(t, first, 1); err != nil {
			return err
		}
	}
	for at < q.log.End() {
		end, err := read(t, at, q.fetchBytes())
		if err != nil {
			return err
		}
		if end <= at {
			return errLogGap
		}
		at = end
		t.Yield()
	}
	return unreadable
}

// votersOffset returns the first offset that readVoters reads.
func (q *Quorum) votersOffset() record.Offset {
	at := max(q.applied, q.log.Start())
	if all := q.log.Epochs().All(); len(all) > 0 && q.voterHistory.current().record == nil {
		return min(at, all[len(all)-1].Start)
	}
	return at
}

// readControls adds the next batches to the voter history, and returns their end offset.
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

// applyVoterRecords applies the voter changes in newly appended batches.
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

// votersChanged passes the current voter set to the Raft node and connects to new voters.
func (q *Quorum) votersChanged() {
	e := q.voterHistory.current()
	if q.caughtUp || q.isActiveLeader { // otherwise it has just started, possibly from an outdated disk
		q.registration.wasVoter = q.registration.wasVoter || q.isInVoterSet()
	}
	q.node.SetVoters(e.voters(), e.end)
	q.applyLoggedAddresses()
	q.startNetworking()
}

// walkControls decodes the control records of a batch. Each value starts with its own version.
func walkControls(batch []byte, h *record.Header, f func(protocol.Message) error) error {
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		control, err := protocol.ControlType(r.Key)
		if err != nil {
			return err
		}
		if len(r.Value) < 2 {
			return fmt.Errorf("control record too short: %d bytes", len(r.Value))
		}
		m, err := protocol.DecodeControl(control, r.Value, int16(r.Value[0])<<8|int16(r.Value[1]))
		if err != nil {
			return err
		}
		return f(m)
	})
}
