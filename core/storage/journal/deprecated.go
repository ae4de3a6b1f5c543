package journal

import (
	"barnabas/core/env"
	"barnabas/core/storage/internal/tailcache"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use IsBlank.
func Blank(t *task.Task, disk env.Disk, dir string, names []string) (bool, error) {
	return IsBlank(t, disk, dir, names)
}

// Deprecated: Use Relocated.
const Carried = Relocated

// Deprecated: Use CheckpointInfo.
type CheckpointFacts = CheckpointInfo

// Deprecated: Use CommitInfo.
type CommitFacts = CommitInfo

// Deprecated: Use Corrupt.
const Damaged = Corrupt

// Deprecated: Use CorruptRange.
const Doubt = CorruptRange

// Deprecated: Use AppendAligned.
func (j *Journal) AppendWithin(e Entry, payload []byte, mustSync bool, blockOffset int) (Location, []byte) {
	return j.AppendAligned(e, payload, mustSync, blockOffset)
}

// Deprecated: Use AllocateExternal.
func (j *Journal) Beside(position uint32, bytes int) Pin { return j.AllocateExternal(position, bytes) }

// Deprecated: Use FirstSegment.
func (j *Journal) First() uint32 { return j.FirstSegment() }

// Deprecated: Use FitsSegment.
func (j *Journal) Holds(entry int) bool { return j.FitsSegment(entry) }

// Deprecated: Use IsInMemory.
func (j *Journal) IsAtHand(at Location, length uint32) bool { return j.IsInMemory(at, length) }

// Deprecated: Use LoadDetached.
func (j *Journal) LoadAside(at Location, length uint32) *task.Pending[Pin] {
	return j.LoadDetached(at, length)
}

// Deprecated: Use Allows.
func (j *Journal) MayHold(k Kind) bool { return j.Allows(k) }

// Deprecated: Use OnCapacity.
func (j *Journal) OnRoom(f func()) { j.OnCapacity(f) }

// Deprecated: Use OnShortage.
func (j *Journal) OnWant(f func(error)) { j.OnShortage(f) }

// Deprecated: Use CheckCapacity.
func (j *Journal) Room(size int) error { return j.CheckCapacity(size) }

// Deprecated: Use CheckMetadataCapacity.
func (j *Journal) RoomForMetadata(size int) error { return j.CheckMetadataCapacity(size) }

// Deprecated: Use CheckOffsetsCapacity.
func (j *Journal) RoomForOffsets(size int) error { return j.CheckOffsetsCapacity(size) }

// Deprecated: Use UnwrittenBytes.
func (j *Journal) Waiting() int { return j.UnwrittenBytes() }

// Deprecated: Use InspectContext.
type Known = InspectContext

// Deprecated: Use IsExternal.
func (l Location) IsBeside() bool { return l.IsExternal() }

// Deprecated: Use BatchRef.
type Piece = BatchRef

// Deprecated: Use Replayer.
type Redo = Replayer

// Deprecated: Use SegmentInfo.
type SegmentFacts = SegmentInfo

// Deprecated: Use DurabilityMode.
const Setting = DurabilityMode

// Deprecated: Use SyncDir.
func SyncFolder(t *task.Task, disk env.Disk, dir string) error { return SyncDir(t, disk, dir) }

// Deprecated: Use Intact.
const Whole = Intact

// Deprecated: Contents returns nil, because there is no tail cache.
func (j *Journal) Contents(Location) *tailcache.Contents { return nil }
