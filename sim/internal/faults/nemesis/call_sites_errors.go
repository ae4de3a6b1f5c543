package nemesis

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// This file has the errors of SiteAnyError. Its test reads the interfaces of package env, and requires a
// fault for each error of each operation.

// The kinds of operations that can get an error, besides those that package simdisk names.
const (
	pathOperations = simdisk.Descriptors | 1<<simdisk.OpMakeDir | 1<<simdisk.OpRename | 1<<simdisk.OpRemove
	transfers      = 1<<simdisk.OpReadAt | 1<<simdisk.OpWriteAt | 1<<simdisk.OpWriteSync
	allocations    = simdisk.Changes &^ (1 << simdisk.OpRemove)
	// A failed write or sync may take effect in part, and may lose what it covers.
	partialOperations = simdisk.Syncs | 1<<simdisk.OpWriteAt
)

// diskFailures has the errors that a disk may return in any state. ErrNotExist and ErrExist describe its
// content, so they come only from the faults that change that.
var diskFailures = []simdisk.Rule{
	{Error: env.ErrIO, Effect: simdisk.FailPartly},
	{Error: env.ErrNoSpace, Kinds: allocations &^ partialOperations},
	{Error: env.ErrNoSpace, Kinds: partialOperations, Effect: simdisk.FailPartly},
	{Error: env.ErrReadOnly, Kinds: simdisk.Changes},
	{Error: env.ErrTooManyFiles, Kinds: simdisk.Descriptors | transfers},
	{Error: env.ErrPermission, Kinds: pathOperations},
	{Error: env.ErrLocked, Kinds: 1 << simdisk.OpLock},
}

// documentedFailures returns a rule for each error that an operation of the kind may return.
func documentedFailures(kind simdisk.Kind) (rules []simdisk.Rule) {
	for _, rule := range diskFailures {
		if rule.Kinds.Has(kind) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// DocumentedErrors returns the errors that package env documents for an operation of the kind.
func DocumentedErrors(kind simdisk.Kind) (all []error) {
	for _, rule := range documentedFailures(kind) {
		all = append(all, rule.Error)
	}
	return all
}

func (f *CallSites) failAsDocumented(n *Nemesis, b *machine.Broker, rule simdisk.Rule) {
	n.Tracef("the operation fails with %q", rule.Error)
	if rule.Error == env.ErrNoSpace {
		b.RecordCause(excuse.DiskFull, n.Now())
	}
	f.failOperation(n, b, rule)
}

// busyPortNetwork is a process's network while another program may have its ports.
type busyPortNetwork struct {
	env.Network
	loop   *task.Loop
	isBusy func() bool
}

// Listen implements env.Network.
func (n busyPortNetwork) Listen(
	address string, options env.ConnOptions, accept func(env.Conn) env.ConnHandler,
) *task.Pending[env.Listener] {
	if n.isBusy() {
		return task.Completed[env.Listener](n.loop, nil, fmt.Errorf("%w: %s", env.ErrAddressInUse, address))
	}
	return n.Network.Listen(address, options, accept)
}

// failsListen reports whether a call of Listen fails. That happens at most once, and ends the process.
func (f *CallSites) failsListen(n *Nemesis, b *machine.Broker) bool {
	const keyListen = 1 << 32
	f.listens++
	if n.Now() >= f.end() || n.Healed || f.listens != 1+n.random(2*f.OneIn, f, keyListen) {
		return false
	}
	if n.budget.Admit(f.Effect().Harm) != "" {
		return false
	}
	n.TraceFault(fmt.Sprint("broker ", b.ID), "finds its port in use")
	n.addDiskError(b, &simdisk.Injection{Fired: 1}) // which justifies the failed start
	return true
}
