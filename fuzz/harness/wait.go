package harness

import (
	"context"
	"fmt"
	"time"
)

// Sleep returns the cause if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return context.Cause(ctx)
}

// Poll calls check at an interval until it returns nil. It returns check's last error after the
// timeout, and the cause if ctx ends first.
func Poll(ctx context.Context, interval, timeout time.Duration, check func() error) error {
	for deadline := time.Now().Add(timeout); ; {
		err := check()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %v: %w", timeout, err)
		}
		if err := Sleep(ctx, interval); err != nil {
			return err
		}
	}
}

// Await waits until c is closed or ctx ends. After the timeout, its error names the problem.
func Await(ctx context.Context, c <-chan struct{}, timeout time.Duration, problem string) error {
	select {
	case <-c:
	case <-ctx.Done():
	case <-time.After(timeout):
		return fmt.Errorf("%s after %v", problem, timeout)
	}
	return context.Cause(ctx)
}

// IsClosed reports whether c is closed, without waiting.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
