package sim

import (
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// A permanently throttled disk stays so to the end of the run. The cluster must finish the same work as
// on healthy disks, by deadlines that excuse.Disk extends.

func isThrottled(b *machine.Broker) bool { return b.DiskLimits() != simdisk.Limits{} }

func (s *simulation) hasThrottledDisk() bool {
	return slices.ContainsFunc(s.machines.Brokers, isThrottled)
}

// runThrottledPhases replaces runLaterPhases, most of which need a cluster without any fault.
func (s *simulation) runThrottledPhases() {
	s.machines.KillClients()
	if s.IsCluster() {
		s.runRounds()
	}
	s.checkAgreement()
}

// throttleAllowance returns the longest of the times that the throttled disks need, or 0.
func (s *simulation) throttleAllowance(timeOf func(excuse.Disk) time.Duration) (allowance time.Duration) {
	if !s.hasThrottledDisk() {
		return 0
	}
	var d excuse.Disk // any node may have to store as much as the fullest one
	for _, b := range s.machines.Brokers {
		segments := slices.DeleteFunc(b.Disk.Files(), func(name string) bool { return !strings.HasSuffix(name, ".log") })
		d.Segments, d.Bytes = max(d.Segments, int64(len(segments))), max(d.Bytes, b.Disk.Used())
	}
	for _, b := range s.machines.Brokers {
		d.Limits = b.DiskLimits()
		allowance = max(allowance, timeOf(d))
	}
	return allowance
}

func (s *simulation) requestAllowance() time.Duration {
	return s.throttleAllowance(excuse.Disk.RequestTime)
}

// allowForThrottledDisks returns how much longer a recovery may take, and adds that time to the event
// budget, since heartbeats and fetches continue meanwhile.
func (s *simulation) allowForThrottledDisks() time.Duration {
	allowance := s.throttleAllowance(excuse.Disk.RecoveryTime)
	s.budget.total += uint64(allowance/time.Second) * eventBudgetPerSecond
	return allowance
}

// awaitSlowHolds runs until the brokers whose slow disks have been healed must have returned, and reports
// whether there were any.
func (s *simulation) awaitSlowHolds() (hasWaited bool) {
	willReturn := func(b *machine.Broker) bool { return b.IsHeldAsSlow && !isThrottled(b) }
	for !s.shouldStop() && slices.ContainsFunc(s.machines.Brokers, willReturn) {
		s.budget.total += eventBudgetPerSecond
		s.runUntil(s.Now().Add(time.Second))
		hasWaited = true
	}
	return hasWaited
}
