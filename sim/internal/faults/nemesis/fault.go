// Package nemesis injects the faults of a plan, and acts as the operator who restarts failed nodes.
//
// Each kind of fault is a type with named parameters, which declares its [Effect]. From that, the
// nemesis asks package budget whether the fault may begin, and records what it disrupts for the checks
// of progress. A step that destroys data asks the budget again, and then tells budget.Obligations.
//
// plan.Fault is only the encoding of a fault (encoding.go). A new kind needs its syntax in package
// plan, its type, a row in the table kinds, and its frequency in package swarm.
package nemesis

import (
	"fmt"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
)

// Fault is one injected fault.
type Fault interface {
	// Effect returns what the fault may disrupt and destroy.
	Effect() Effect
	// inject begins the fault. b is its broker, or nil.
	inject(n *Nemesis, b *machine.Broker)
	// describe returns a lane of the failure page and a text for it. The text is empty for a fault
	// that is shown only when it takes effect.
	describe() (lane, text string)
	header() *Header
}

// Header has the parameters of every fault.
type Header struct {
	ID     uint64 // keys its random choices
	At     time.Duration
	Broker int32  // 0 if it has none
	When   string // as in plan.Fault
}

func (h *Header) header() *Header               { return h }
func (h *Header) describe() (lane, text string) { return "", "" }

func (h *Header) ofBroker(format string, arguments ...any) (lane, text string) {
	return fmt.Sprintf("broker %d", h.Broker), fmt.Sprintf(format, arguments...)
}

func (h *Header) ofDisk(format string, arguments ...any) (lane, text string) {
	return fmt.Sprintf("disk %d", h.Broker), fmt.Sprintf(format, arguments...)
}

// Effect is what a fault may disrupt and destroy.
type Effect struct {
	// Harm is everything that the fault may do, at once or later.
	Harm budget.Harm
	// Disrupts is the cause that affects the fault's broker from the start, for the duration For.
	// Later disruptions, such as the end of a process, are recorded when they happen.
	Disrupts excuse.Cause
	For      time.Duration
	Needs    Requirement
}

// Requirement is what a run must have for a fault to take effect.
type Requirement uint8

// The requirements.
const (
	AnyRun Requirement = iota
	SeveralBrokers
	// ObjectStore is for faults that affect no machine, so they need no budget.
	ObjectStore
)

// Restart has the parameters of a fault that ends a process.
type Restart struct {
	Down      time.Duration // until the next process starts
	CutsPower bool          `plan:"Flag"` // the machine also loses power
}

func (r Restart) harm() budget.Harm {
	if r.CutsPower {
		return budget.EndsProcess | budget.DropsUnsynced
	}
	return budget.EndsProcess
}
