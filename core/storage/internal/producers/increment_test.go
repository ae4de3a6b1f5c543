package producers

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"barnabas/core/record"
)

// byteDecoder is a Decoder of well-formed input.
type byteDecoder struct{ rest []byte }

func (d *byteDecoder) Bytes(n int) (p []byte) {
	p, d.rest = d.rest[:n], d.rest[n:]
	return p
}

func (d *byteDecoder) Int8() int8    { return int8(d.Bytes(1)[0]) }
func (d *byteDecoder) Int16() int16  { return int16(binary.BigEndian.Uint16(d.Bytes(2))) }
func (d *byteDecoder) Int32() int32  { return int32(binary.BigEndian.Uint32(d.Bytes(4))) }
func (d *byteDecoder) Int64() int64  { return int64(binary.BigEndian.Uint64(d.Bytes(8))) }
func (d *byteDecoder) Count(int) int { return int(d.Int32()) }

func copyShared(to, shared []byte) []byte { return append(to, shared...) }

// plainState is the model of the producers at one offset.
type plainState map[int64]Producer

func (m plainState) apply(b Batch) {
	known, ok := m[b.ProducerID]
	if !ok {
		known = newProducer(b.ProducerEpoch)
	}
	known.apply(b)
	m[b.ProducerID] = known
}

func (m plainState) filter(keep func(int64, *Producer) bool) {
	for id, known := range m {
		if keep(id, &known) {
			m[id] = known
		} else {
			delete(m, id)
		}
	}
}

func (m plainState) all(yield func(int64, Producer) bool) {
	for _, id := range slices.Sorted(maps.Keys(m)) {
		yield(id, m[id])
	}
}

// listed returns the producers in order, without the unused part of their windows.
func listed(all func(func(int64, Producer) bool)) (ids []int64, producers []Producer) {
	all(func(id int64, known Producer) bool {
		clear(known.window[known.batches:])
		ids, producers = append(ids, id), append(producers, known)
		return true
	})
	return ids, producers
}

func checkSame(t *testing.T, what string, got, want func(func(int64, Producer) bool)) {
	t.Helper()
	gotIDs, gotProducers := listed(got)
	wantIDs, wantProducers := listed(want)
	if !slices.Equal(gotIDs, wantIDs) || !slices.Equal(gotProducers, wantProducers) {
		t.Fatalf("%s: got producers %v, want %v, or their states differ", what, gotIDs, wantIDs)
	}
}

// The two layered tables behave like two independent maps, across many pages. Two checkpoint files
// that are extended alternately each decode to the state at the anchor.
func TestStateMatchesModel(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var p State
	var files [2]State
	var tail []Batch
	end, anchor, next := plainState{}, plainState{}, record.Offset(0)
	for round := range 400 {
		for range random.IntN(120) {
			b := Batch{
				Base: next, End: next + 1 + record.Offset(random.IntN(3)), MaxTimestamp: int64(round), ProducerID: random.Int64N(500),
				Sequence: random.Int32(), ProducerEpoch: int16(random.IntN(20) / 19),
			}
			b.Attributes = []record.Attributes{0, 0, record.TransactionalBatch, record.TransactionalBatch | record.ControlBatch | AbortMarker}[random.IntN(4)]
			if random.IntN(20) == 0 {
				b.MaxTimestamp = record.NoTimestamp
			}
			p.Apply(b)
			end.apply(b)
			tail, next = append(tail, b), b.End
		}
		for n := random.IntN(len(tail) + 1); n > 0; n, tail = n-1, tail[1:] {
			p.AdvanceAnchor(tail[0])
			anchor.apply(tail[0])
		}
		switch aborted := p.AnchorTxns.aborted; random.IntN(12) {
		case 0, 1:
			now, age := int64(round), random.Int64N(10)
			p.Expire(now, now, age)
			end.filter(p.Txns.unexpired(now, now, age))
			anchor.filter(p.AnchorTxns.unexpired(now, now, age))
		case 2:
			tail, next = nil, max(0, next-record.Offset(random.IntN(500)))
			p.TruncateAnchor(next)
			p.Rewind()
			anchor.filter(func(id int64, known *Producer) bool {
				known.batches = len(slices.DeleteFunc(known.Window(), func(b RecentBatch) bool { return b.End > next }))
				return known.batches > 0 || p.AnchorTxns.FirstOffset(id) >= 0
			})
			end = maps.Clone(anchor)
		case 3:
			p.AnchorTxns.AdvanceStart(next / 2)
		case 4:
			if len(aborted) > 0 {
				p.AnchorTxns.RemoveAborted([]record.Offset{aborted[random.IntN(len(aborted))].Marker})
			}
		}
		checkSame(t, fmt.Sprint("log end in round ", round), p.All, end.all)
		checkSame(t, fmt.Sprint("anchor in round ", round), p.AllAtAnchor, anchor.all)
		if p.Len() != len(end) {
			t.Fatalf("round %d: got %d producers, want %d", round, p.Len(), len(end))
		}

		file := &files[round%2]
		encoded, _ := p.EncodePacked(nil, random.IntN(10) > 0, true, copyShared)
		p.Checkpointed()
		if !file.DecodePacked(&byteDecoder{encoded}, true) {
			t.Fatalf("round %d: the encoding is malformed", round)
		}
		if !slices.Equal(file.Encode(nil, true), p.Encode(nil, true)) {
			t.Fatalf("round %d: the decoded state differs", round)
		}
	}
}

// withFullWindows returns a state of producers that have each written five batches.
func withFullWindows(count int) *State {
	p := &State{}
	for i := range maxWindowBatches * count {
		b := Batch{
			Base: record.Offset(100 * i), End: record.Offset(100*i + 100), MaxTimestamp: 1_700_000_000_000 + int64(i),
			ProducerID: int64(i % count), Sequence: int32(i / count * 100),
		}
		p.Apply(b)
		p.AdvanceAnchor(b)
	}
	return p
}

func TestIdleProducersAreStoredOnceAndCompactly(t *testing.T) {
	for _, count := range []int{1000, 10_000} {
		p, bytes := withFullWindows(count), 0
		for _, pages := range [][]page{p.anchor.pages, p.ahead.pages} {
			bytes += cap(pages) * int(unsafe.Sizeof(page{}))
			for _, one := range pages {
				bytes += cap(one.data)
			}
		}
		if bytes > 100*count || p.ahead.entries > 0 {
			t.Errorf("%d producers take %d bytes, and %d of them are stored twice", count, bytes, p.ahead.entries)
		}
	}
}

// A checkpoint refers to the pages while it is written, and the log continues.
func TestSharedPagesDoNotChange(t *testing.T) {
	p := withFullWindows(100)
	var shared [][]byte
	p.EncodePacked(nil, false, false, func(to, page []byte) []byte {
		shared = append(shared, page)
		return to
	})
	want := slices.Concat(shared...)
	p.AdvanceAnchor(Batch{ProducerID: 50, Base: 1 << 20, End: 1<<20 + 1})
	p.Expire(1, math.MaxInt64, 0)
	if !slices.Equal(slices.Concat(shared...), want) {
		t.Error("a shared page has changed")
	}
}

func TestPackedProducerIsFrozen(t *testing.T) {
	known := newProducer(3)
	known.push(RecentBatch{FirstSequence: 5, LastSequence: 6, Base: 100, End: 102, MaxTimestamp: 1000})
	known.push(RecentBatch{FirstSequence: 7, LastSequence: 7, Base: 110, End: 111, MaxTimestamp: 999})
	const want = "0601010000" + "0a02c80104d00f" + "0200100201"
	if got := hex.EncodeToString(known.pack(&packBuffer{})); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestLargestProducerFitsAnEntry(t *testing.T) {
	known := Producer{
		Epoch: math.MinInt16, CoordinatorEpoch: math.MinInt32, MarkerTimestamp: math.MinInt64,
		firstSeen: math.MinInt64, completed: math.MinInt,
	}
	for i := range int64(maxWindowBatches) {
		known.push(RecentBatch{FirstSequence: math.MinInt32, Base: math.MinInt64, MaxTimestamp: (i + 1) << 63})
	}
	var got Producer
	packed := known.pack(&packBuffer{})
	if len(packed) > maxPackedBytes || !got.unpack(packed) || got != known {
		t.Errorf("%d bytes decode to %+v, want %+v", len(packed), got, known)
	}
	if got.unpack(packed[:len(packed)-1]) || got.unpack(append(packed, 0)) {
		t.Error("an entry of the wrong length is accepted")
	}
}

func TestFullPagesAreSplit(t *testing.T) {
	var entries table
	ids := rand.New(rand.NewPCG(1, 2)).Perm(maxPageBytes)
	for _, id := range ids {
		entries.set(int64(id), []byte{byte(id)})
	}
	for i, p := range entries.pages {
		if len(p.data) > maxPageBytes {
			t.Errorf("page %d: got %d bytes, want at most %d", i, len(p.data), maxPageBytes)
		}
	}
	for _, id := range ids {
		if value, _ := entries.get(int64(id)); !slices.Equal(value, []byte{byte(id)}) {
			t.Errorf("ID %d: got %v, want [%d]", id, value, byte(id))
		}
	}
}
