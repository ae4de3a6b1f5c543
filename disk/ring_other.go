//go:build !linux

package disk

import (
	"errors"

	"barnabas/core/task"
)

// ring is a stub, because only Linux has io_uring.
type ring struct{}

func isRingMature() bool { return false }

func newRing(Poller, func(task.Input)) (*ring, error) { return nil, errors.ErrUnsupported }

func (*ring) tryWrite(*request) bool { return false }

func (*ring) tryRead(*readRequest) bool { return false }

func (*ring) holdLockFile(int) error { return errors.ErrUnsupported }

func (*ring) stop() {}
