//go:build unix && !linux

package disk

import "barnabas/core/env"

// mappings are for Linux alone: elsewhere no call reads a mapping without a risk for the process.
type mappings struct{}

func (*mappings) prepare() {}

func (*mappings) unmap(*region) {}

func (*mappings) shows(inode) bool { return false }

func (*mappings) leave(inode) error { return nil }

func (f *file) viewAgain(part, env.Look) *region { return nil }

func (f *file) truncateAlone(size int64) error { return f.setLength(size) }
