//go:build unix && !linux

package disk

import "errors"

// ring is io_uring, which only Linux has.
type ring struct{}

func newRing(*Disk) (*ring, error) { return nil, errors.ErrUnsupported }

func (*ring) write(*request, int) {}

func (*ring) holdLockFile(int) error { return errors.ErrUnsupported }

func (*ring) stop() {}
