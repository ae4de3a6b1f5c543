//go:build unix && !linux

package disk

import "barnabas/core/env"

// mappings are for Linux alone: elsewhere no call reads a mapping without a risk for the process.
type mappings struct{}

func (*mappings) init() {}

func (*mappings) unmap(*region) {}

func (*mappings) isMapped(inode) bool { return false }

func (*mappings) detachAll(inode) error { return nil }

func (f *file) mapIfRepeated(fileRange, env.ViewInspector) *region { return nil }

func (f *file) truncateUnmapped(size int64) error { return f.setLength(size) }
