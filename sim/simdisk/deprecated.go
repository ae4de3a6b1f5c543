package simdisk

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// This file keeps former exported names compiling.

// Deprecated: Use Submitted.
const Begun = Submitted

// Deprecated: Use Interrupted.
const CutOff = Interrupted

// Deprecated: Use Corruption.
type Damage = Corruption

// Deprecated: Use CorruptLength.
const DamagedLength = CorruptLength

// Deprecated: Use CorruptName.
const DamagedName = CorruptName

// Deprecated: Use RandomProfile.
func Drawn(r env.Random, machine uint64) Profile { return RandomProfile(r, machine) }

// Deprecated: Use ExplorationResult.
type Explored = ExplorationResult

// Deprecated: Use Resources.
type Held = Resources

// Deprecated: Use FakeSync.
const Lie = FakeSync

// Deprecated: Use Corruptions.
func (m *Machine) Damaged() (all []Corruption) { return m.Corruptions() }

// Deprecated: Use HeldResources.
func (m *Machine) Held() (h Resources) { return m.HeldResources() }

// Deprecated: Use FakeSyncs.
func (m *Machine) LieAboutSyncs(files string, until task.Instant, oneIn uint64) *Injection {
	return m.FakeSyncs(files, until, oneIn)
}

// Deprecated: Use SlowDown.
func (m *Machine) Limp(until task.Instant, factor int64) { m.SlowDown(until, factor) }

// Deprecated: Use RecordSites.
func (m *Machine) NoteSites() { m.RecordSites() }

// Deprecated: Use ExhaustDescriptors.
func (m *Machine) TakeDescriptors(until task.Instant) *Injection { return m.ExhaustDescriptors(until) }

// Deprecated: Use FaultCount.
func (m *Machine) Took(fault string) uint64 { return m.FaultCount(fault) }

// Deprecated: Use UncorruptedBytes.
func (m *Machine) Undamaged(path string) ([]byte, bool) { return m.UncorruptedBytes(path) }

// Deprecated: Use OpMakeDir.
const OpMakeFolder = OpMakeDir

// Deprecated: Use DirectWrite.
type Written = DirectWrite
