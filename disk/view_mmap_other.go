//go:build !linux

package disk

import "barnabas/core/env"

// mappings is a stub. Only Linux can populate a mapping without the risk of crashing the process.
type mappings struct{}

func (*mappings) init() {}

func (*mappings) unmap(*region) {}

func (*mappings) detachFrom(inode, int64) error { return nil }

func (f *file) mapRange(fileRange, env.ViewInspector) *region { return nil }

func (f *file) truncateUnmapped(size int64) error { return f.setLength(size) }
