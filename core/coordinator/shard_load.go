package coordinator

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// loadRetryBackoff is how long a load waits when the log can't be read: there may be no descriptor for its file, or the disk may hang.
const loadRetryBackoff = 100 * time.Millisecond

// load replays the log as of the election into the machine. Nothing that waits is held across a turn but offsets: the shard may be
// over when the task goes on.
func (s *Shard[M]) load(t *task.Task) {
	log := s.partition.Log
	release := log.PauseCompaction() // a record that deletes a key must not go before the key's older one was replayed
	defer release()
	logged := false
	for at, end := log.Start(), log.End(); at < end && !s.resigned; t.Yield() {
		next, err := s.replayChunk(t, at, end)
		if s.resigned {
			return
		}
		if err != nil {
			if !logged {
				s.coordinator.options.Log(s.partition.ID, fmt.Sprintf("offset %d can't be replayed: %v", at, err))
			}
			// What is damaged is passed over. Any other error may go away: going on without those records would lose what clients were told.
			logged, next = true, log.SkipCorruption(at)
			if next == at {
				t.Sleep(s.Now().Add(loadRetryBackoff))
				continue
			}
		}
		if next <= at { // a hole reaches to the end
			break
		}
		at = next
		if mutant.On(mutant.LoadedInPart) {
			break
		}
	}
	if !s.resigned {
		s.loaded = true
		s.machine.Loaded()
		s.flush()
	}
}

// replayChunk reads one piece of the log and returns where the next begins. It is small, so that loading a long log holds up nobody.
func (s *Shard[M]) replayChunk(t *task.Task, at, end record.Offset) (record.Offset, error) {
	slice, loadBytes := &storage.Slice{}, s.coordinator.env.Limits.Of(env.LimitGroupLoad)
	err := s.partition.Log.Read(slice, at, end, loadBytes, true)
	if errors.Is(err, storage.ErrNotInMemory) {
		s.coordinator.env.Probe.Sometimes(env.ProbeGroupsLoaded)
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
	if errors.Is(err, protocol.ErrOffsetOutOfRange) { // retention moved the start meanwhile
		return max(at, s.partition.Log.Start()), nil
	}
	if err != nil {
		return at, err
	}
	defer slice.Release()
	for batch := range slice.Batches {
		if err := s.machine.Replay(batch); err != nil {
			s.coordinator.options.Log(s.partition.ID, fmt.Sprintf("a record is passed over: %v", err))
		}
	}
	return slice.End, nil
}
