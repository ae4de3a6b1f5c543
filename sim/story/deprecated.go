package story

import (
	"barnabas/core/metadata"
	"barnabas/core/replica"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
	"barnabas/sim/simworld"
)

// This file keeps former exported names compiling.

// Deprecated: Use RecordViolation.
func (t *Recorder) Broke(invariant, happened string) { t.RecordViolation(invariant, happened) }

// Deprecated: Use AddBroker.
func (t *Recorder) Broker(id int32, m *simworld.Machine, replicas func() *replica.Manager) {
	t.AddBroker(id, m, replicas)
}

// Deprecated: Use RecordLeader.
func (t *Recorder) Elected(p *metadata.Partition) { t.RecordLeader(p) }

// Deprecated: Use NameNode.
func (t *Recorder) Name(n *kernel.Node, name string) { t.NameNode(n, name) }

// Deprecated: Use Record.
func (t *Recorder) Note(who string, mark page.Mark, text string) { t.Record(who, mark, text) }

// Deprecated: Use Recorder.
type Teller = Recorder
