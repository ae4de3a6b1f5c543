//go:build !linux

package disk

import "errors"

// ring is a stub, because only Linux has io_uring.
type ring struct{}

func newRing(*Disk) (*ring, error) { return nil, errors.ErrUnsupported }

func (*ring) write(*request, int) {}

func (*ring) holdLockFile(int) error { return errors.ErrUnsupported }

func (*ring) stop() {}
