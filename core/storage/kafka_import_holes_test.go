package storage

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// Each segment has three batches of two records.
func TestStartWithoutTheJournalRejectsAHole(t *testing.T) {
	path := func(base int) string { return fmt.Sprintf("data/t-3/%020d.log", base) }
	for name, c := range map[string]struct {
		damage func(m *simdisk.Machine)
		want   string
	}{
		"no damage":         {func(*simdisk.Machine) {}, ""},
		"no first segment":  {func(m *simdisk.Machine) { m.Remove(path(0)) }, "lacks offsets 0 to 5"},
		"no second segment": {func(m *simdisk.Machine) { m.Remove(path(6)) }, "lacks offsets 6 to 11"},
		"an empty segment": {func(m *simdisk.Machine) {
			m.Rewrite(path(6), func([]byte) []byte { return nil })
		}, "lacks offsets 6 to 11"},
		"a truncated segment": {func(m *simdisk.Machine) {
			m.Rewrite(path(6), func(p []byte) []byte { return p[:mustParseHeader(p).Length] })
		}, "lacks offsets 8 to 11"},
		"a corrupt last batch": {func(m *simdisk.Machine) {
			m.Rewrite(path(6), func(p []byte) []byte { return append(p[:len(p)-1], 0xff) })
		}, ""},
		"a gap that Kafka has left": {func(m *simdisk.Machine) {
			m.Remove(path(6))
			m.Rewrite("data/"+segment.CleanShutdownFile, func([]byte) []byte { return []byte(`{"version":0,"brokerEpoch":1}`) })
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRebuildWorkload(0)
			defer w.kernel.End()
			w.options.QuorumStateCodec.FromFile = func(QuorumState) []byte { return nil }
			w.step(func() {
				w.directory.Vote([]byte("a vote"), nil)
				mustAppendAsLeader(w.directory.Create([16]byte{15: 1}, 0, MetadataDir), newBatch(0, 1, 0, "metadata"), 0)
				for range 11 {
					w.produce(w.logs[recreatedPartition], 0, 3500)
				}
			})
			w.checkpoint()
			if err := w.stop(); err != nil {
				t.Fatal(err)
			}
			w.crash(simdisk.PowerLoss)
			for path := range w.contentsOf("data/journal-") {
				w.machine.Remove(path)
			}
			c.damage(w.machine)
			if err := w.open(); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got the error %v, want %q", err, c.want)
			}
		})
	}
}
