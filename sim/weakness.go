package sim

import (
	"cmp"
	"slices"
	"strings"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
)

// Weakness deliberately weakens the simulator, to test the simulator itself. Either the generator
// omits a behavior, or the checkers ignore a class of violations. The canary is a historic bug that
// needs exactly that behavior or class. The normal simulator must find it and the weakened one must
// not, or losing that capability would go unnoticed. For a checker weakness only the ignored
// invariants count, because other checkers may detect the canary too.
type Weakness struct {
	Name   string
	Doc    string
	Canary string // the name of a mutant
	// BlackBox runs the canary in black-box mode. The ledger knows what a power loss would drop,
	// so only clients need a real one to see the bug.
	BlackBox bool

	crashIdle         bool // processes crash only while no disk I/O is in flight
	neverRetry        bool // producers never resend a batch
	noCorruptCommits  bool
	noPowerLoss       bool // processes are killed, but machines keep their power
	noTopicDeletion   bool
	ignoredInvariants string // separated by spaces
	symptom           string // the only invariant that counts, if others detect the canary without that behavior
}

// Weaknesses returns all weaknesses, those of the generator first.
func Weaknesses() []Weakness {
	return []Weakness{
		{Name: "crash-when-idle", Doc: "never crash while I/O is pending", Canary: "torn-commit-accepted", crashIdle: true},
		{Name: "never-retry", Doc: "producers never retry", Canary: "producers-forgotten", neverRetry: true, symptom: "duplicate"},
		{Name: "no-power-loss", Doc: "machines never lose power", Canary: "folder-not-synced", BlackBox: true, noPowerLoss: true},
		{Name: "no-rot", Doc: "the last commits are never corrupted", Canary: "last-commit-unwitnessed", noCorruptCommits: true},
		{Name: "same-topics", Doc: "topics are never deleted and recreated", Canary: "dropped-log-redone", noTopicDeletion: true},
		{Name: "blind-to-loss", Canary: "ack-before-sync", ignoredInvariants: "AckedOnDisk LastCopyRemoved LostWrite RecoveredCoversPromised InconsistentOffset HighWatermarkBacked lost-write unseen inconsistent-offsets torn-batch"},
		{Name: "blind-to-duplicates", Canary: "produce-reused-early", ignoredInvariants: "Duplicate duplicate"},
		{Name: "blind-to-order", Canary: "sequence-gap-accepted", ignoredInvariants: "Order nonmonotonic-send int-nonmonotonic-send real-time-order"},
		{Name: "blind-to-strangers", Canary: "deletion-not-written", ignoredInvariants: "NeverWritten CorruptBatch unwritten"},
		{Name: "blind-to-structure", Canary: "redo-after-retention", ignoredInvariants: "LogStructure CleanStop"},
		{Name: "blind-to-standstill", Canary: "lost-long-poll-wakeup", ignoredInvariants: "Liveness Standstill"},
		{Name: "blind-to-old-epochs", Canary: "epoch-not-raised", ignoredInvariants: "EpochMonotone LedInOldEpoch"},
		{Name: "blind-to-watermarks", Canary: "read-past-high-watermark", ignoredInvariants: "HighWatermarkBacked HighWatermarkStable HighWatermarkMonotone EndsInOrder LeaderAppendOnly ReadAboveHighWatermark StartAboveHighWatermark"},
		{Name: "blind-to-used-ids", Canary: "producer-block-reused", ignoredInvariants: "ProducerIDReused"},
		{Name: "blind-to-times", Canary: "timestamp-off-by-one", ignoredInvariants: "OffsetOfTimestamp"},
		{Name: "blind-to-retention", Canary: "retention-too-eager", ignoredInvariants: "StartWithoutReason"},
		{Name: "blind-to-answers", Canary: "validated-and-done", ignoredInvariants: "WrongAnswer"},
		{Name: "blind-to-refusals", Canary: "copy-of-table-ignored", ignoredInvariants: "RefusedRecoverable"},
		{Name: "blind-to-ghosts", Canary: "deletion-not-written", ignoredInvariants: "DeletedTopicServes DeletedRecordsBack DeletedRecordsStay"},
	}
}

// Class returns the invariants that count as finding the canary, or none if all do. For a checker
// weakness, they are those that it ignores.
func (w *Weakness) Class() []string { return strings.Fields(cmp.Or(w.symptom, w.ignoredInvariants)) }

// findWeakness returns the named weakness, or the zero Weakness.
func findWeakness(name string) (w Weakness) {
	for _, w := range Weaknesses() {
		if w.Name == name {
			return w
		}
	}
	return w
}

// Effect describes what the weakened simulator no longer does.
func (w *Weakness) Effect() string {
	if w.ignoredInvariants != "" {
		return "detect " + strings.Join(strings.Fields(w.ignoredInvariants), ", ")
	}
	return w.Doc
}

// detects reports whether the weakened simulator still reports the invariant.
func (w *Weakness) detects(invariant string) bool {
	return w.ignoredInvariants == "" || !slices.Contains(strings.Fields(w.ignoredInvariants), invariant)
}

// weaken returns the plan that the weakened generator would have produced.
func (w *Weakness) weaken(p *plan.Plan) *plan.Plan {
	if w.Name == "" {
		return p
	}
	weak := *p
	weak.Faults = slices.DeleteFunc(slices.Clone(p.Faults), func(f plan.Fault) bool {
		switch nemesis.Decode(f).(type) {
		case *nemesis.CorruptCommit:
			return w.noCorruptCommits
		case *nemesis.CrashAtOperation:
			return w.crashIdle
		case *nemesis.PowerLoss, *nemesis.Blackout:
			return w.noPowerLoss
		}
		return false
	})
	for i := range weak.Faults {
		if w.noPowerLoss {
			weak.Faults[i] = nemesis.WithoutOption(weak.Faults[i])
		}
	}
	weak.Clients = slices.Clone(p.Clients)
	for i := range weak.Clients {
		c := &weak.Clients[i]
		if w.noTopicDeletion {
			c.Churns = nil
		}
		if w.neverRetry {
			c.Producers = slices.Clone(c.Producers)
			for k := range c.Producers {
				sends := slices.Clone(c.Producers[k].Sends)
				for s := range sends {
					sends[s].ResendAfter = 0
				}
				c.Producers[k].Sends = sends
			}
		}
	}
	return &weak
}
