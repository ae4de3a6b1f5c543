package machine

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
)

// Events records what happens to the machines. It is the only way in which they and the faults call
// the simulation.
type Events interface {
	// Probe records a hit of a coverage probe.
	Probe(name string)
	// CountFault counts a fault that has taken effect, by its code in sim.FaultKinds.
	CountFault(code string)
	// CountVeto counts a fault that the budget has withheld or weakened, by its name in plans.
	CountVeto(name string)
	// Trace writes a message to the trace, the event log and the failure page.
	Trace(line func() string)
	// TraceFault writes a fault to the event log, and to a lane of the failure page or to none.
	TraceFault(lane, text string)
	// Panicked reports the panic of a process.
	Panicked(who string, cause any, stack string)
	// Disrupted records that a class of faults affects the broker until the given time.
	Disrupted(b *Broker, class FaultClass, until task.Instant)

	// BrokerOpening lets the observer attach itself to a process that is about to open.
	BrokerOpening(*Broker, *env.Env, *core.Options)
	// BrokerStarted is called when that process is ready, or has failed to start.
	BrokerStarted(*Broker, error)
	// BrokerStopped is called when a clean stop has succeeded, before the process ends.
	BrokerStopped(*Broker)
	// DiskProgressed is called for each stage of each disk operation.
	DiskProgressed(*Broker, simdisk.Progress)
	// ClockRead is called when a process reads its wall clock, with the error in milliseconds.
	ClockRead(broker int32, skew int64)
	// HelperStarting lets the observer complete the options of a helper client.
	HelperStarting(*client.Options)
	// ClientStarting lets the observer attach itself to a client.
	ClientStarting(name string, node *kernel.Node, e *env.Env)
	// StoreOpened is called before the first use of an object store.
	StoreOpened()
	// OtherStoreOpened is called before the first use of a store that has another URL than the plan's.
	OtherStoreOpened(*simstore.Store)

	// UnsyncedLost is called before all machines lose the records that they have not synced.
	UnsyncedLost()
	// RecordsLost is called when the guarantees no longer cover a partition from the offset on.
	RecordsLost(p ledger.Partition, offset int64)
}

// FaultClass is a class of faults in feature-fault pair coverage.
type FaultClass uint8

// The classes of faults.
const (
	Killed FaultClass = iota
	PowerLost
	Stopped
	Paused
	Partitioned
	FailedOver
	DiskFull
	DiskError
	SlowDisk
	NumFaultClasses
)
