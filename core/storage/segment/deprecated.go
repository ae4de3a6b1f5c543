package segment

import (
	"barnabas/core/record"
)

// This file keeps former exported names compiling.

// Deprecated: Use PartitionDir.
type Folder = PartitionDir

// Deprecated: Use DirState.
type FolderState = DirState

// Deprecated: Use MaxTimestamp.
func (x *Index) Greatest() TimeEntry { return x.MaxTimestamp() }

// Deprecated: Use CheckBounds.
func (x *Index) Within(end record.Offset, bytes uint32) error { return x.CheckBounds(end, bytes) }

// Deprecated: Use WrapOffsetIndex.
func LookInto(base record.Offset, offsets []byte) Index { return WrapOffsetIndex(base, offsets) }

// Deprecated: Use ParsePartitionDir.
func ParseFolder(name string) (PartitionDir, error) { return ParsePartitionDir(name) }
