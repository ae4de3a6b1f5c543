//go:build !linux

package poll

import (
	"errors"

	"barnabas/core/task"
	"barnabas/net/host"
)

// Group is a stub, because only Linux has pollers.
type Group struct{}

// Start returns errors.ErrUnsupported.
func Start(*host.Host, int) (*Group, error) { return nil, errors.ErrUnsupported }

// Stop is never called.
func (*Group) Stop() {}

// Watch is never called.
func (*Group) Watch(int, func()) error { return errors.ErrUnsupported }

// Wake is never called.
func (*Group) Wake() {}

// Queue is never called.
func (*Group) Queue(task.Input) {}
