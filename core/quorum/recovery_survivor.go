package quorum

import (
	"bytes"
	"cmp"
	"errors"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// Survivor is the metadata in the data directory of a stopped node.
type Survivor struct {
	storage.Identity
	Image       metadata.Image // the result of all readable records, committed or not
	Batches     [][]byte       // the readable batches after the newest intact snapshot
	End         record.Offset  // the end offset of the log, or of a snapshot beyond it
	Committed   record.Offset  // a lower bound
	LastEpoch   record.LeaderEpoch
	IsSoleVoter bool
	Err         error // why the records from Image.End on are unreadable, or nil

	quorumEpoch record.LeaderEpoch
	ownQuorum   []int32 // the voters in this node's metadata, if it is one of them
	directory   *storage.Directory
}

// ReadSurvivor reads the directory's metadata log up to the first corruption. Errors: the election
// state is invalid.
func ReadSurvivor(t *task.Task, d *storage.Directory) (*Survivor, error) {
	state, stored, err := decodeElectionState(d.QuorumState())
	if err != nil {
		return nil, err
	}
	s := &Survivor{Identity: d.Identity, LastEpoch: -1, directory: d}
	q := &Quorum{options: Options{Self: s.NodeID}, log: findOrCreateLog(d), directory: d, storedVoters: stored}
	q.machine = survivorReader{survivor: s}
	if q.applied, s.Err = q.restoreSnapshot(t); s.Err == nil {
		s.Committed, s.Err = q.applied, s.readLog(t, q)
	}
	s.End, s.Committed = max(q.log.End(), s.Image.End), max(s.Committed, q.log.KnownHighWatermark())
	s.quorumEpoch = max(record.LeaderEpoch(state.Epoch), s.LastEpoch)
	// An unreadable snapshot may become readable, and a start restores the one with the highest offset.
	snapshots, err := q.listSnapshots(t)
	s.Err = cmp.Or(s.Err, err)
	for _, name := range snapshots {
		s.End, s.quorumEpoch = max(s.End, name.End), max(s.quorumEpoch, name.Epoch)
	}
	if !q.voterHistory.current().isKnown() {
		q.voterHistory = voterHistory{{ids: stored.voters}}
	}
	s.IsSoleVoter = q.IsSoleVoter()
	for _, v := range q.voterHistory.current().voters() {
		if v.Is(s.NodeID, d.Identity.Directory) {
			s.ownQuorum = q.voterHistory.current().voterIDs()
		}
	}
	return s, nil
}

// readLog applies the batches that follow the restored snapshot.
func (s *Survivor) readLog(t *task.Task, q *Quorum) error {
	if n := len(q.snapshots.retained); n > 0 {
		newest := q.snapshots.retained[n-1]
		if s.LastEpoch = newest.Epoch; q.isLogBehindSnapshot(newest) {
			return nil
		}
	}
	// As at a start, a range that is marked as corrupt may be intact by now (rule S12). An attempt can time
	// out on a slow disk. The replay reports the ranges that remain.
	for range 3 {
		if q.corruptEnd() <= min(q.applied, q.votersOffset()) || errors.Is(q.log.Repair(t, nil, nil), storage.ErrNoCopy) {
			break
		}
	}
	// The voters come first, because readVoters skips the batches that have been applied.
	unreadable := q.readVoters(t)
	if err := q.replay(t); err != nil {
		return err
	}
	return unreadable
}

// FirstMissingFrom returns the offset from which the source lacks this log's records, or End. It
// compares bytes, because a restored controller reuses epochs. Records that either node has
// replaced with a snapshot cannot be compared.
func (s *Survivor) FirstMissingFrom(source *Survivor) record.Offset {
	for own, other := s.Batches, source.Batches; len(own) > 0 && len(other) > 0; {
		a, _ := record.ParseHeader(own[0])
		b, _ := record.ParseHeader(other[0])
		switch {
		case a.EndOffset() <= b.BaseOffset:
			own = own[1:]
		case b.EndOffset() <= a.BaseOffset:
			other = other[1:]
		case bytes.Equal(own[0], other[0]):
			own, other = own[1:], other[1:]
		default:
			return a.BaseOffset
		}
	}
	return min(s.End, source.Image.End)
}

// leaderEpoch returns the partition's highest leader epoch in the metadata and in the local replica.
func (s *Survivor) leaderEpoch(topic protocol.UUID, partition int32) (epoch int32) {
	if p := s.Image.Partition(topic, partition); p != nil {
		epoch = p.LeaderEpoch
	}
	if l := s.directory.Find(topic, partition); l != nil {
		epoch = max(epoch, int32(l.Epochs().Latest()), int32(l.CaughtUpEpoch()))
	}
	return epoch
}

// survivorReader is the state machine that fills in a Survivor.
type survivorReader struct {
	offlineMachine
	survivor *Survivor
}

func (r survivorReader) Restored(s Snapshot) error { return r.survivor.Image.Restore(s.Batches, s.End) }

func (r survivorReader) Committed(batch []byte) error {
	h, err := record.ParseHeader(batch)
	if err != nil {
		return err
	}
	s := r.survivor
	s.Batches, s.LastEpoch = append(s.Batches, bytes.Clone(batch)), h.LeaderEpoch
	return s.Image.ApplyBatch(batch)
}

// offlineMachine has the methods of a StateMachine that only a running quorum calls.
type offlineMachine struct{}

func (offlineMachine) Records() ([]protocol.Record, bool) { return nil, false }
func (offlineMachine) BecameLeader()                      {}
func (offlineMachine) Appended([]byte) error              { return nil }
func (offlineMachine) Resigned()                          {}
