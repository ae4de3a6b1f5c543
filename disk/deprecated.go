package disk

import (
	"io/fs"
)

// This file keeps former exported names compiling.

// Deprecated: Use Inspect.
func Look(dir string) (DirInfo, error) { return Inspect(dir) }

// Deprecated: Use DirMode.
func Rights(dir string) fs.FileMode { return DirMode(dir) }

// Deprecated: Use DirInfo.
type Seen = DirInfo

// Deprecated: Use ViewCounts.
type Views = ViewCounts
