// Package peek reads state of a broker that core does not export. It changes nothing.
//
// It uses reflection, so that core's public API needs no accessors for the simulator. A function
// panics if core no longer has the field that it reads.
package peek

import (
	"fmt"
	"reflect"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// field returns the field at a path such as "throttle.asLeader". It returns the zero T if a pointer
// or an interface on the path is nil.
func field[T any](of any, path string) (value T) {
	v := reflect.ValueOf(of)
	for name := range strings.SplitSeq(path, ".") {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if !v.IsValid() {
			return value
		}
		parent := v.Type()
		if v = v.FieldByName(name); !v.IsValid() {
			panic(fmt.Sprintf("%v has no field %s: update sim/internal/checks/peek", parent, name))
		}
		v = reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
	}
	if v.Kind() == reflect.Interface && v.IsNil() {
		return value
	}
	return v.Interface().(T)
}

// Blocked returns the states in which a *core.Broker that is up waits to protect data.
func Blocked(process any) []protocol.DescribeLogDirsBlocked {
	describe := field[func(*task.Task) []protocol.DescribeLogDirsBlocked](process, "handlers.options.Blocked")
	if describe == nil {
		return nil
	}
	return describe(nil)
}

// HandoverHolds returns the brokers to which the controller of a *core.Broker returns no
// leaderships, because they have handed some over (rule S30).
func HandoverHolds(process any) []int32 {
	return field[[]int32](process, "controller.handoverHolds.keys")
}

// HasQuorumFailed reports whether a *core.Broker has given up its metadata log, and is about to exit.
func HasQuorumFailed(process any) bool { return field[error](process, "quorum.failed") != nil }

// IsThrottled reports whether the replica applies the replication throttle of a side, which is
// "leader" or "follower".
func IsThrottled(p *replica.Partition, side string) bool {
	if side == "leader" {
		return field[bool](p, "throttle.asLeader")
	}
	return field[bool](p, "throttle.asFollower")
}

// Task is a live task of a loop.
type Task struct {
	Name       string
	IsAwaiting bool // it waits for an operation, and not for a timer or a signal
	Since      task.Instant
}

// Tasks returns the live tasks of a loop, oldest first.
func Tasks(loop *task.Loop) (all []Task) {
	for _, t := range field[[]*task.Task](loop, "tasks") {
		all = append(all, Task{t.Name(), field[bool](t, "isAwaiting"), field[task.Instant](t, "awaitedAt")})
	}
	return all
}
