package tier

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/storage"
	_ "barnabas/fuzz/seeded"
)

// catalogModel is a small catalog and a history, in which each offset takes one byte.
type catalogModel struct {
	catalog
	history replicaHistory
	epochs  []record.LeaderEpoch // by offset; -1 below the log start offset
}

func drawCatalogModel(t *rapid.T) *catalogModel {
	const offsets, epochs = 16, 3
	m, start := &catalogModel{}, rapid.IntRange(0, 3).Draw(t, "start")
	m.epochs = slices.Repeat([]record.LeaderEpoch{-1}, start)
	for epoch := range record.LeaderEpoch(epochs) {
		if n := rapid.IntRange(0, 6).Draw(t, "records"); n > 0 {
			m.history.epochs = append(m.history.epochs, storage.EpochStart{Epoch: epoch, Start: record.Offset(len(m.epochs))})
			m.epochs = append(m.epochs, slices.Repeat([]record.LeaderEpoch{epoch}, n)...)
		}
	}
	m.history.end = record.Offset(len(m.epochs))
	for range rapid.IntRange(0, 40).Draw(t, "objects") {
		base, n := rapid.IntRange(0, offsets).Draw(t, "base"), rapid.IntRange(1, 6).Draw(t, "length")
		o := Object{
			Base: record.Offset(base), End: record.Offset(base + n), BatchBytes: int64(n),
			Epoch: record.LeaderEpoch(rapid.IntRange(0, epochs-1).Draw(t, "epoch")),
		}
		if !m.insert(o) {
			m.remove(o)
		}
		m.walk(m.history, o.Base, func(extent) bool { return true }) // builds the index between changes
	}
	for range rapid.IntRange(0, 3).Draw(t, "markers") {
		offset, epoch := rapid.IntRange(0, offsets).Draw(t, "offset"), rapid.IntRange(0, epochs-1).Draw(t, "epoch")
		m.addMarker(StartMarker{record.Offset(offset), record.LeaderEpoch(epoch)}, 0)
	}
	return m
}

func (m *catalogModel) isStored(offset record.Offset) bool {
	return offset < m.history.end && slices.ContainsFunc(m.objects, func(o Object) bool {
		return o.Base <= offset && offset < o.End && o.Epoch == m.epochs[offset]
	})
}

func TestWalkEndsAtTheFirstOffsetThatIsNotStored(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := drawCatalogModel(t)
		for from := range m.history.end + 1 {
			want := from
			for m.isStored(want) {
				want++
			}
			next := from
			got := m.walk(m.history, from, func(e extent) bool {
				for ; next < e.validEnd; next++ {
					if next < e.Base || next >= e.End || m.epochs[next] != e.Epoch {
						t.Fatalf("%+v does not have offset %d", e, next)
					}
				}
				return true
			})
			if got != want {
				t.Fatalf("end of the walk from %d: got %d, want %d", from, got, want)
			}
		}
	})
}

func TestRemoteSizeIsNeverOverestimated(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := drawCatalogModel(t)
		for localStart := range m.history.end + 1 {
			for start := range localStart {
				var size int64
				end := m.walkRemote(m.history, start, localStart, func(_ extent, bytes int64) bool { size += bytes; return true })
				if end > localStart || size > int64(end-start) {
					t.Fatalf("from %d to %d: got %d bytes up to offset %d", start, localStart, size, end)
				}
			}
		}
	})
}

func TestFirstUnmarked(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, epoch := drawCatalogModel(t), record.LeaderEpoch(rapid.IntRange(0, 2).Draw(t, "leader epoch"))
		want := noOffset
		for _, o := range m.objects {
			for offset := o.Base; offset < o.End && o.Epoch <= epoch; offset++ {
				givesUp := func(k seenMarker) bool { return offset < k.Offset && o.Epoch <= k.Epoch }
				if !slices.ContainsFunc(m.markers, givesUp) {
					want = min(want, offset)
				}
			}
		}
		if got := m.firstUnmarked(epoch); got != want {
			t.Fatalf("got %d, want %d", got, want)
		}
	})
}
