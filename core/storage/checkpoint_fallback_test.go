package storage

import (
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Either checkpoint is enough for recovery, whatever happened to the other. The fallback is logged,
// and the recovered state survives a power loss. If the journal does not reach back to that
// checkpoint, Open fails and gives the reason (rule J9).
func TestOneCheckpointIsEnough(t *testing.T) {
	for _, lost := range []string{"data/journal-0.checkpoint", "data/journal-1.checkpoint"} {
		other := map[string]string{"data/journal-0.checkpoint": "journal-1.checkpoint", "data/journal-1.checkpoint": "journal-0.checkpoint"}[lost]
		for name, spoil := range map[string]func(m *simdisk.Machine){
			"cannot be read": func(m *simdisk.Machine) { m.Unreadable(simdisk.Target{Path: lost, Block: 0}) },
			"is invalid":     func(m *simdisk.Machine) { m.Rewrite(lost, func(p []byte) []byte { p[200] ^= 4; return p }) },
		} {
			c := newCorruptionCampaign(t, false)
			spoil(c.machine)
			p := newModelHarnessOn(c.machine, 9, c.options)
			for start := range 2 {
				p.logLines = nil
				if outcome, err := c.openAndCheck(p); err != nil || outcome != harmless {
					t.Fatalf("%s %s, start %d: outcome %d, %v", lost, name, start, outcome, err)
				}
				said := strings.Join(p.logLines, "\n")
				told := strings.Contains(said, lost[5:]+" "+name) && strings.Contains(said, "recovering from "+other)
				if told != (start == 0) { // the first start rewrote it
					t.Errorf("%s %s, start %d: logged %q", lost, name, start, said)
				}
				p.kernel.Run(p.kernel.Now().Add(time.Second)) // the power loss must not tear a later checkpoint
				p.crash(simdisk.PowerLoss)
			}
			p.kernel.End()
		}
	}
}

func TestACheckpointThatTheJournalDoesNotReachIsRejected(t *testing.T) {
	c := newCorruptionCampaign(t, false)
	older := "data/journal-0.checkpoint"
	if c.bytes["data/journal-1.checkpoint"][23] < c.bytes[older][23] {
		older = "data/journal-1.checkpoint"
	}
	oldest := "data/" + journal.SegmentName(binary.BigEndian.Uint32(c.bytes[older][24:]))
	newer := map[string]string{"data/journal-0.checkpoint": "data/journal-1.checkpoint", "data/journal-1.checkpoint": "data/journal-0.checkpoint"}[older]
	c.machine.Unreadable(simdisk.Target{Path: newer, Block: 0})
	c.machine.Rewrite(oldest, func(p []byte) []byte { clear(p); return p })
	p := newModelHarnessOn(c.machine, 9, c.options)
	defer p.kernel.End()
	err := p.startAndRun(func(*task.Task) error { return nil })
	if err == nil || !strings.Contains(err.Error(), newer[5:]) {
		t.Errorf("unexpected Open result: %v", err)
	}
}
