package fuzz

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// simProcess is a process on a simulated disk.
type simProcess struct {
	diskRunner
	host *simworld.Machine
	loop *task.Loop
}

func newSimProcess() *simProcess {
	return simProcessOn(simworld.New(env.NewRandom(1, 7)).Add(simdisk.Plain(simdisk.PosixMin)))
}

func simProcessOn(host *simworld.Machine) *simProcess {
	e := host.Start()
	return &simProcess{diskRunner: diskRunner{disk: e.Disk}, host: host, loop: e.Loop}
}

func (s *simProcess) run(body func(t *task.Task)) {
	ended := false
	s.loop.Go("story", func(t *task.Task) {
		body(t)
		ended = true
	})
	s.host.Node.Poke()
	for !ended {
		if !s.host.Kernel.Run(s.host.Kernel.Now()+2000) && !ended {
			panic("the story waits for nothing")
		}
	}
}

// replay runs operations one by one and returns their outcomes.
func (s *simProcess) replay(ops []diskOp) (outcomes []string) {
	s.run(func(t *task.Task) {
		for _, o := range ops {
			outcomes = append(outcomes, s.begin(o)(t))
		}
	})
	return outcomes
}

// state returns the disk's contents as a process sees them.
func (s *simProcess) state() (state diskState) {
	s.run(func(t *task.Task) {
		var err error
		if state, err = readState(t, s.disk, ""); err != nil {
			panic(err)
		}
	})
	return state
}

// orderChecker searches for an order of the operations in which the simulated disk produces the
// observed outcomes and an allowed final state. Each batch completes before the next begins, so
// only the order within a batch varies.
type orderChecker struct {
	script   [][]diskOp
	outcomes [][]string // outcomes of the batches that completed
	allowed  func(order []diskOp) bool
	replays  int
}

// find extends order with the batches from index at, and reports whether some extension matches.
func (j *orderChecker) find(at int, order []diskOp) bool {
	if at == len(j.outcomes) {
		return j.allowed(order)
	}
	found := false
	permute(j.script[at], j.outcomes[at], func(ops []diskOp, want []string) bool {
		j.replays++
		got := newSimProcess().replay(slices.Concat(order, ops))
		if slices.Equal(got[len(order):], want) && j.find(at+1, slices.Concat(order, ops)) {
			found = true
		}
		return !found
	})
	return found
}

// permute calls visit with each distinguishable order of the operations, and their outcomes in the
// same order, until visit returns false.
func permute(ops []diskOp, outcomes []string, visit func([]diskOp, []string) bool) {
	var take func(ops, restOps []diskOp, results, restResults []string) bool
	take = func(ops, restOps []diskOp, results, restResults []string) bool {
		if len(restOps) == 0 {
			return visit(ops, results)
		}
		for i := range restOps {
			if len(ops) > 0 && ops[len(ops)-1].id > restOps[i].id && commute(ops[len(ops)-1], restOps[i]) {
				continue // equivalent to an order already visited
			}
			if !take(append(slices.Clip(ops), restOps[i]), slices.Delete(slices.Clone(restOps), i, i+1),
				append(slices.Clip(results), restResults[i]), slices.Delete(slices.Clone(restResults), i, i+1)) {
				return false
			}
		}
		return true
	}
	take(nil, ops, nil, outcomes)
}

// commute reports whether the order of two operations in a batch is irrelevant. Namespace
// operations depend on each other. A read depends even on writes to other ranges, since they may
// extend the file.
func commute(a, b diskOp) bool {
	if a.isTransfer() && b.isTransfer() {
		return (a.kind == "read") == (b.kind == "read")
	}
	return a.isOnFile() != b.isOnFile() || a.kind == "sync" || b.kind == "sync"
}

// canLeaveState reports whether the simulated disk has the wanted contents after the operations
// complete.
func canLeaveState(order []diskOp, want diskState) bool {
	s := newSimProcess()
	s.replay(order)
	return slices.Equal(s.state(), want)
}

// canCrashIntoState reports whether the simulated disk can have the wanted contents if the process
// dies after order completes, with last in flight.
func canCrashIntoState(order, last []diskOp, want diskState) (allowed bool) {
	permute(last, make([]string, len(last)), func(last []diskOp, _ []string) bool {
		s := newSimProcess()
		s.replay(order)
		s.run(func(*task.Task) {
			for _, o := range last {
				s.begin(o)
			}
		})
		s.host.Disk.CrashStates(simdisk.ProcessDeath, 1<<12, func(left *simdisk.Machine) {
			if !allowed {
				allowed = slices.Equal(machineState(left), want)
			}
		})
		return !allowed
	})
	return allowed
}

// machineState returns the contents of a disk whose process has died.
func machineState(m *simdisk.Machine) diskState {
	return simProcessOn(simworld.New(env.NewRandom(2, 7)).AddWith(m)).state()
}
