package agreement

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

func TestFirstDifference(t *testing.T) {
	const none = -1
	for _, test := range []struct {
		name, logs      string
		compacted       bool
		offset, skipped int64
	}{
		{"equal", "a=1 b=2! c=3? | a=1 b=2! c=3?", false, none, 0},
		{"other value", "a=1 a=2 a=3 | a=1 a=2 a=3 | a=1 a=9 a=8", true, 1, 0},
		{"other field boundary", "ab=c | a=bc", false, 0, 0},
		{"other outcome", "a=1 a=2! | a=1 a=2", false, 1, 0},
		{"gap without compaction", "a=1 a=2 | . a=2", false, 0, 0},
		{"superseded", "a=1 a=2 | . a=2", true, none, 0},
		{"superseded only by an aborted record", "a=1 a=2! | . a=2!", true, 0, 0},
		{"superseded only by an open transaction", "a=1 a=2? | . a=2?", true, 0, 0},
		{"missed abort marker", "a=1 . | . a=2", true, 1, 0},
		{"missed tombstone", ". . | a=1 .", true, 0, 0},
		{"lost tombstone", "a=1 a= | a=1 .", true, 1, 0},
		{"expired tombstone", "a=1 a= | . .", true, none, 0},
		{"hanging on the leader", "a=1 b=2? | a=1 b=2", true, 1, 0},
		{"hanging on a follower", "a=1 b=2 | a=1 b=2?", true, 1, 0},
		{"behind an open transaction", "a=1? b=2 | a=1? b=3", false, 1, 0},
		{"evicted", "_ _ c=3 | _ b=2 c=3", false, none, 2},
		{"evicted by a third replica", "_ _ | a=1 b=2 | a=1 b=3", false, 1, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := model{logs: parseLogs(test.logs), compacted: test.compacted, onRead: func() int { return 2 }}
			_, skipped, err := m.compare(defaultLimits)
			d := &Difference{Offset: none}
			if err != nil && (!errors.As(err, &d) || len(d.Variants) != 2) || d.Offset != test.offset || skipped != test.skipped {
				t.Errorf("got %v and %d skipped, want offset %d and %d skipped", err, skipped, test.offset, test.skipped)
			}
		})
	}
}

var wordGenerator = rapid.StringMatching(`[a-e]?=[12]?!?`)

// drawModel returns replicas of one log that are compacted differently, and limits that they exceed.
func drawModel(t *rapid.T) (*model, limits) {
	log := modelLog(rapid.SliceOfN(wordGenerator, 8, 30).Draw(t, "log"))
	m := &model{compacted: true, onRead: func() int { return rapid.IntRange(1, 6).Draw(t, "read") }}
	for range rapid.IntRange(2, 3).Draw(t, "replicas") {
		m.logs = append(m.logs, slices.Clone(log))
		compactOne(t, m)
	}
	return m, limits{rapid.IntRange(1, 6).Draw(t, "records"), rapid.IntRange(2, 5).Draw(t, "suspects")}
}

func compactOne(t *rapid.T, m *model) {
	log := rapid.SampledFrom(m.logs).Draw(t, "replica")
	log.compact(len(log)-rapid.IntRange(0, len(log)).Draw(t, "unfinished"), rapid.Bool().Draw(t, "tombstones"))
}

func TestHealthyReplicasAgreeWhileTheyChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, l := drawModel(t)
		drawSize := m.onRead
		m.onRead = func() int {
			if len(m.logs[0]) < 80 {
				word := wordGenerator.Draw(t, "append")
				for i := range m.logs {
					m.logs[i] = append(m.logs[i], word)
				}
			}
			if rapid.Bool().Draw(t, "compacts") {
				compactOne(t, m)
			}
			return drawSize()
		}
		if _, _, err := m.compare(l); err != nil {
			t.Fatal(err)
		}
	})
}

func TestDifferentTablesAreFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, l := drawModel(t)
		damaged := rapid.SampledFrom(m.logs).Draw(t, "damaged")
		for want := damaged.table(); maps.Equal(damaged.table(), want); {
			at := len(damaged) - rapid.IntRange(1, len(damaged)).Draw(t, "from the end")
			damaged[at] = rapid.OneOf(rapid.Just("."), wordGenerator).Draw(t, "damage")
		}
		compactOne(t, m)
		if _, _, err := m.compare(l); !errors.As(err, new(*Difference)) {
			t.Fatalf("logs %v: got %v, want a difference", m.logs, err)
		}
	})
}
