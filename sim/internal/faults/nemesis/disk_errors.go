package nemesis

import (
	"path"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// The faults in this file leave durable data intact. A broker that hits an error may take its log
// directory offline, and is then restarted (failure.go). A full disk justifies that only at the very
// first start.

// diskError is a fault that allows a process to fail if it fires during that process.
type diskError struct {
	*simdisk.Injection
	firedAtStart uint64 // Fired when the current process started
}

func (n *Nemesis) addDiskError(b *machine.Broker, i *simdisk.Injection) {
	n.states[b].errors = append(n.states[b].errors, diskError{Injection: i})
}

// SlowDisk multiplies the latency of the disk.
type SlowDisk struct {
	Header
	For    time.Duration
	Factor int64 `plan:"Number"`
}

// Effect implements Fault.
func (f *SlowDisk) Effect() Effect { return Effect{Disrupts: excuse.SlowDisk, For: f.For} }

func (f *SlowDisk) describe() (lane, text string) {
	return f.ofDisk("is %d times slower for %v", f.Factor, f.For)
}

func (f *SlowDisk) inject(n *Nemesis, b *machine.Broker) {
	n.Disrupted(b, machine.SlowDisk, n.Now().Add(f.For))
	b.Disk.SlowDown(n.Now().Add(f.For), f.Factor)
}

// HungDisk delays every operation of the disk until the fault ends.
type HungDisk struct {
	Header
	For time.Duration
}

// Effect implements Fault.
func (f *HungDisk) Effect() Effect { return Effect{Disrupts: excuse.SlowDisk, For: f.For} }

func (f *HungDisk) describe() (lane, text string) { return f.ofDisk("hangs for %v", f.For) }

func (f *HungDisk) inject(n *Nemesis, b *machine.Broker) {
	n.CountFault("HungDisk")
	n.Disrupted(b, machine.SlowDisk, n.Now().Add(f.For))
	b.Disk.Hang(n.Now().Add(f.For))
}

// FullDisk takes away the free space of the disk.
type FullDisk struct {
	Header
	For       time.Duration
	FreeBytes int64 `plan:"Number"`
}

// Effect implements Fault.
func (f *FullDisk) Effect() Effect {
	return Effect{Harm: budget.FillsDisk, Disrupts: excuse.DiskFull, For: f.For}
}

func (f *FullDisk) describe() (lane, text string) {
	return f.ofDisk("has only %d bytes free for %v", f.FreeBytes, f.For)
}

func (f *FullDisk) inject(n *Nemesis, b *machine.Broker) {
	n.Disrupted(b, machine.DiskFull, n.Now().Add(f.For))
	b.Disk.Fill(n.Now().Add(f.For), f.FreeBytes)
}

// FailedSync fails the next sync of a matching file.
type FailedSync struct {
	Header
	Files string
}

// Effect implements Fault.
func (f *FailedSync) Effect() Effect {
	return Effect{Harm: budget.MayFence | budget.FailsSync, Disrupts: excuse.OtherFault}
}

func (f *FailedSync) describe() (lane, text string) { return f.ofDisk("will fail its next sync") }

func (f *FailedSync) inject(n *Nemesis, b *machine.Broker) {
	n.addDiskError(b, b.Disk.FailSync(f.Files))
}

// DiskErrors fails a fraction of all disk operations.
type DiskErrors struct {
	Header
	For   time.Duration
	OneIn uint64 `plan:"Number"`
}

// Effect implements Fault.
func (f *DiskErrors) Effect() Effect {
	return Effect{Harm: budget.MayFence | budget.FailsSync, Disrupts: excuse.DiskError, For: f.For}
}

func (f *DiskErrors) describe() (lane, text string) {
	return f.ofDisk("fails one operation in %d for %v", f.OneIn, f.For)
}

func (f *DiskErrors) inject(n *Nemesis, b *machine.Broker) {
	n.addDiskError(b, b.Disk.Fail(0, "", n.Now().Add(f.For), f.OneIn))
}

// ReadOnlyDisk fails all writes.
type ReadOnlyDisk struct {
	Header
	For time.Duration
}

// Effect implements Fault.
func (f *ReadOnlyDisk) Effect() Effect {
	return Effect{Harm: budget.MayFence, Disrupts: excuse.DiskError, For: f.For}
}

func (f *ReadOnlyDisk) describe() (lane, text string) { return f.ofDisk("is read-only for %v", f.For) }

func (f *ReadOnlyDisk) inject(n *Nemesis, b *machine.Broker) {
	n.addDiskError(b, b.Disk.MakeReadOnly(n.Now().Add(f.For)))
}

// NoDescriptors fails all opens.
type NoDescriptors struct {
	Header
	For time.Duration
}

// Effect implements Fault.
func (f *NoDescriptors) Effect() Effect { return Effect{Disrupts: excuse.DiskError, For: f.For} }

func (f *NoDescriptors) describe() (lane, text string) {
	return f.ofDisk("is out of file descriptors for %v", f.For)
}

func (f *NoDescriptors) inject(n *Nemesis, b *machine.Broker) {
	n.addDiskError(b, b.Disk.ExhaustDescriptors(n.Now().Add(f.For)))
}

// FailedLoad fails the next loads of state by a running broker: a new coordinator loads its groups, a
// reader an index, a replica a snapshot. These loads are brief, so randomly timed errors rarely hit
// them. A failed load must be retried, and must never be treated as missing state.
type FailedLoad struct {
	Header
	For        time.Duration
	State      string `plan:"Subkind"` // one of plan.Loads
	Times      uint64 `plan:"Number"`
	FailsOpens bool   `plan:"Flag"` // instead of reads
}

// Effect implements Fault.
func (f *FailedLoad) Effect() Effect { return Effect{Disrupts: excuse.OtherFault, For: f.For} }

func (f *FailedLoad) describe() (lane, text string) {
	return f.ofDisk("fails reads while the broker loads state")
}

func (f *FailedLoad) inject(n *Nemesis, b *machine.Broker) {
	switch f.State {
	case plan.LoadGroups: // it is armed when the broker begins to load them
		n.states[b].failGroupLoad = f
	case plan.LoadIndexes:
		f.failReads(n, b, "*index")
	case plan.LoadSnapshots:
		f.failReads(n, b, path.Join(view.DataDir, view.MetadataLogName, "*.checkpoint"))
	}
}

func (f *FailedLoad) failReads(n *Nemesis, b *machine.Broker, files string) {
	if n.Healed {
		return
	}
	until := n.Now().Add(f.For)
	b.RecordCause(excuse.DiskError, until)
	rule := simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: files, Times: f.Times, Until: until, Effect: simdisk.FailBefore}
	if f.FailsOpens {
		rule.Kinds, rule.Error = simdisk.Of(simdisk.OpOpen), env.ErrTooManyFiles
	}
	n.addDiskError(b, b.Disk.Inject(rule))
	n.Probe("load-failed")
}
