package coordinator

import (
	"errors"
	"time"

	"barnabas/core/assert"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// loadRetryBackoff is the delay before a failed read of the log is retried. The process may be out
// of file descriptors, or the disk may be hanging.
const loadRetryBackoff = 100 * time.Millisecond

// load replays the log, up to its end at the time of the election, into the state machine. It keeps
// only offsets across suspension points, because the shard may have resigned by the time the task
// resumes.
func (s *Shard[M]) load(t *task.Task) {
	log := s.partition.Log
	// compaction must not remove a tombstone after the record that it deletes was replayed
	release := log.PauseCompaction()
	defer release()
	logged, retriedAt, rewrites := false, record.Offset(-1), log.Rewrites()
	at, end := log.Start(), log.End()
	if at < end && s.coordinator.env.Probe.Chance(simhook.BuggifySlowLoad) {
		t.Sleep(s.Now().Add(loadRetryBackoff))
	}
	for ; at < end && !s.resigned; t.Yield() {
		next, err := s.replayChunk(t, at, end)
		if s.resigned {
			return
		}
		if log.Rewrites() != rewrites { // the rest may lack the tombstones of what was replayed
			s.coordinator.LeaderChanged(s.partition)
			return
		}
		if errors.Is(err, storage.ErrNotInMemory) && retriedAt != at {
			retriedAt = at // a loaded batch is not pinned, so it can be gone when the task resumes
			continue
		}
		if err != nil {
			if !logged {
				event.CoordinatorReplayError.With(s.partition.Log.Name).Logf(s.Logger(),
					"cannot replay offset %d: %v", at, err)
			}
			// A corrupt range is skipped once no replica has it. Any other error may be transient, and
			// skipping the records would lose acknowledged state.
			logged, next = true, log.SkipCorruption(at)
			if next == at || s.partition.AwaitsRepair() {
				t.Sleep(s.Now().Add(loadRetryBackoff))
				continue
			}
			event.CoordinatorOffsetsSkipped.With(s.partition.Log.Name).Logf(s.Logger(),
				"skipping offsets %d to %d, which no replica has", at, next-1)
			s.reloadWhenOnline(at)
			if onSkipped := s.coordinator.options.OnRecordsSkipped; onSkipped != nil {
				onSkipped(s.machine)
			}
		}
		if next <= at { // a gap extends to the end
			at = end
			break
		}
		at = next
		if mutant.On(mutant.LoadedInPart) {
			break
		}
	}
	if !s.resigned {
		assert.AtLeast(at, end, log.Name, "a coordinator must replay its whole log")
		s.loaded = true
		event.CoordinatorLoaded.With(log.Name).Logf(s.Logger(), "loaded in leader epoch %d", s.Epoch())
		if onLoaded := s.coordinator.options.OnLoaded; onLoaded != nil {
			onLoaded(s.partition)
		}
		s.machine.Loaded()
		s.flush()
	}
}

// replayChunk replays one chunk of the log and returns the offset of the next. Chunks are small, so
// that loading a long log does not block the event loop.
func (s *Shard[M]) replayChunk(t *task.Task, at, end record.Offset) (record.Offset, error) {
	slice, loadBytes := &storage.Slice{}, s.coordinator.env.Knobs.Of(simhook.KnobGroupLoad)
	err := s.partition.Log.Read(slice, at, end, loadBytes, true)
	if errors.Is(err, storage.ErrNotInMemory) {
		s.coordinator.env.Probe.Hit(simhook.ProbeGroupsLoaded)
		// The load of an earlier leader epoch may wait for the same read.
		read := task.NewPending[task.Done](s.coordinator.env.Loop)
		s.partition.Log.Load(at).Then(read.Complete)
		if _, err := read.Wait(t); err != nil {
			if mutant.On(mutant.ReadErrorIsEnd) {
				return at, nil
			}
			return at, err
		}
		if s.resigned {
			return at, nil
		}
		err = s.partition.Log.Read(slice, at, end, loadBytes, true)
	}
	if errors.Is(err, protocol.ErrOffsetOutOfRange) { // retention has advanced the log start offset
		return max(at, s.partition.Log.Start()), nil
	}
	if err != nil {
		return at, err
	}
	defer slice.Release()
	for batch := range slice.Batches {
		if err := s.machine.Replay(batch); err != nil {
			event.CoordinatorRecordSkipped.With(s.partition.Log.Name).Logf(s.Logger(), "skipping a record: %v", err)
		}
	}
	return slice.End, nil
}

// reloadWhenOnline replays the log again once a skipped offset is no longer offline, for example
// because read errors have passed (rule S12).
func (s *Shard[M]) reloadWhenOnline(skipped record.Offset) {
	s.coordinator.env.Loop.At(s.Now().Add(time.Second), func() {
		switch {
		case s.resigned:
		case s.partition.Log.SkipCorruption(skipped) == skipped:
			s.coordinator.LeaderChanged(s.partition)
		default:
			s.reloadWhenOnline(skipped)
		}
	})
}
