package sim

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
)

// scenarioFaults implements the faults of scenario.Cluster, which documents the methods.
type scenarioFaults struct {
	nemesis  *nemesis.Nemesis
	frozen   map[int32]bool
	isolated map[int32]bool // partitioned from all other nodes
}

// indefinitely is longer than any scenario, so a fault with this duration lasts until the scenario
// ends it.
const indefinitely = 2 * scenarioTimeout

func newScenarioFaults(n *nemesis.Nemesis) scenarioFaults {
	return scenarioFaults{n, make(map[int32]bool), make(map[int32]bool)}
}

func (f scenarioFaults) Store() *simstore.Store { return f.nemesis.World.Store }
func (f scenarioFaults) LoseCache(id int32)     { f.nemesis.LoseCache(f.nemesis.Broker(id)) }

func (f scenarioFaults) Crash(id int32, power bool) {
	n, b := f.nemesis, f.nemesis.Broker(id)
	n.CountCrash(b, power)
	delete(f.frozen, id)
	b.PausedUntil = min(b.PausedUntil, n.Now())
	n.Kill(b, power)
}

func (f scenarioFaults) BeginStop(id int32) {
	f.nemesis.Stop(f.nemesis.Broker(id), 0, nemesis.Restart{Down: indefinitely})
}

// BeginStart starts the process outside the client's step, like all other processes.
func (f scenarioFaults) BeginStart(id int32) {
	f.nemesis.After(0, func() { f.nemesis.Start(f.nemesis.Broker(id)) })
}

func (f scenarioFaults) AllowExit(id int32, exited func(error)) {
	f.nemesis.AllowExit(f.nemesis.Broker(id), exited)
}

func (f scenarioFaults) Wipe(id int32) {
	f.nemesis.CountFault("D13")
	f.nemesis.Wipe(f.nemesis.Broker(id))
}

func (f scenarioFaults) Restore(id int32, backup simdisk.Snapshot) {
	f.nemesis.RestoreBackup(f.nemesis.Broker(id), backup)
}

func (f scenarioFaults) Clone(id int32, duration time.Duration) {
	f.nemesis.After(0, func() { f.nemesis.Broker(id).StartClone(duration) })
}

func (f scenarioFaults) Freeze(id int32) {
	f.frozen[id] = true
	f.nemesis.Force(&nemesis.Pause{Header: nemesis.Header{Broker: id}, For: indefinitely})
}

func (f scenarioFaults) Thaw(id int32) {
	n, b := f.nemesis, f.nemesis.Broker(id)
	delete(f.frozen, id)
	n.PollCauses()
	n.Causes.End(excuse.Disruption, b.Place())
	b.Resume()
}

func (f scenarioFaults) Cut(id int32, from ...int32) {
	h := nemesis.Header{Broker: id}
	if len(from) == 0 {
		f.isolated[id] = true
		f.nemesis.Force(&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: indefinitely})
	}
	for _, other := range from {
		f.nemesis.Force(&nemesis.Partition{Header: h, Peers: plan.FromOne, Peer: other, For: indefinitely})
	}
	f.nemesis.PollCauses()
}

// partitionsEndText is the trace line that ends the partitions of Cut, whose own lines name a duration
// that never passes.
const partitionsEndText = "the scenario ends all network partitions"

func (f scenarioFaults) Mend() {
	if f.nemesis.NetworkPartitions > 0 {
		f.nemesis.Tracef(partitionsEndText)
	}
	clear(f.isolated)
	f.nemesis.HealPartitions()
}

func (f scenarioFaults) Slow(id int32, factor int64, duration time.Duration) {
	f.nemesis.Inject(&nemesis.SlowDisk{Header: nemesis.Header{Broker: id}, For: duration, Factor: factor})
}

func (f scenarioFaults) Fill(id int32, duration time.Duration) {
	f.nemesis.Inject(&nemesis.FullDisk{Header: nemesis.Header{Broker: id}, For: duration})
}

func (f scenarioFaults) SetClocksAhead(by time.Duration) {
	shift := f.clockShift() + by
	for _, id := range f.nemesis.BrokerIDs() {
		f.nemesis.Broker(id).SkipTime(shift)
	}
	f.shiftClocks(shift)
}

func (f scenarioFaults) StepClocks(by time.Duration) { f.shiftClocks(f.clockShift() + by) }

func (f scenarioFaults) shiftClocks(shift time.Duration) {
	for _, id := range f.nemesis.BrokerIDs() {
		f.nemesis.Force(&nemesis.ClockJump{Header: nemesis.Header{Broker: id}, Error: shift})
	}
}

// clockShift returns by how much the latest wall clock is ahead of virtual time.
func (f scenarioFaults) clockShift() (shift time.Duration) {
	for _, id := range f.nemesis.BrokerIDs() {
		shift = max(shift, f.nemesis.Broker(id).ClockShift())
	}
	return shift
}

func (f scenarioFaults) FailPeerRequests(oneIn int) { f.nemesis.PeerRequests.OneIn = uint64(oneIn) }

func (f scenarioFaults) RejectPeerRequests(key int16, codes []protocol.Error) {
	f.nemesis.PeerRequests.QueuedKey, f.nemesis.PeerRequests.Queued = key, codes
}
