package metadata

import (
	"testing"
	"time"

	"barnabas/core/internal/history"
)

const (
	today    = 1_800_000_000_000
	yearOfMs = int64(365 * 24 * time.Hour / time.Millisecond)
)

// allocate returns the first ID of a new block of 1,000.
func allocate(i *Image, now int64) int64 {
	first := i.ProducerIDAt(now)
	i.NextProducerID = first + 1000
	return first
}

func recovered(t *testing.T, from *Image, now int64) *Image {
	i := &Image{}
	for _, r := range from.BeginHistory(NewHistory{Now: now}) {
		if err := i.Apply(r, 0); err != nil {
			t.Fatal(err)
		}
	}
	return i
}

func TestRollbackRepeatsNoProducerID(t *testing.T) {
	afterJump := &Image{}
	allocate(afterJump, today+10*yearOfMs)
	for _, test := range []struct {
		name           string
		backup         *Image
		now            int64
		isClockCorrect bool
	}{
		{"empty", &Image{}, today, true},
		{"of release 0.9", &Image{NextProducerID: 5000}, today, true},
		{"recovered twice", recovered(t, recovered(t, &Image{}, today-yearOfMs), today-5000), today, true},
		{"the clock was ahead", afterJump, today, false},
		{"the clock is unset", &Image{}, 20_000, false},
	} {
		for _, after := range []time.Duration{2 * time.Second, time.Hour, 1000 * time.Hour} {
			lost := test.backup.Copy()
			first := allocate(lost, test.now)
			for range 10 {
				allocate(lost, test.now)
			}
			got := allocate(test.backup.Copy(), test.now+after.Milliseconds())
			mayBeLower := !test.isClockCorrect && got+1000 <= first
			if got < lost.NextProducerID && !mayBeLower || got < test.backup.NextProducerID || got >= 1<<52 {
				t.Errorf("%s, after %v: got ID %d, and the lost ones are %d to %d", test.name, after, got, first, lost.NextProducerID)
			}
		}
	}
}

// A second recovery returns to an older backup than the first.
func TestRecoveryFencesProducerIDsThatFollowedTheClock(t *testing.T) {
	older := &Image{}
	allocate(older, today-yearOfMs)
	newer := older.Copy()
	allocate(newer, today)
	for _, after := range []int64{1999, 60_000, yearOfMs} {
		first := recovered(t, newer, today)
		issued := allocate(first, today+after)
		if fence := history.FirstProducerID.Of(recovered(t, older, today+after)); fence < first.NextProducerID {
			t.Errorf("after %d ms: the history begins at ID %d, but %d was issued", after, fence, issued)
		}
	}
}

func TestProducerIDsAheadOfTheClock(t *testing.T) {
	id := (&Image{}).ProducerIDAt(today)
	for lead, want := range map[int64]int64{
		-1:                                    0,
		producerIDLead:                        producerIDLead,
		producerIDLead + 1:                    producerIDPeriod,
		producerIDPeriod + producerIDLead + 1: 2 * producerIDPeriod,
	} {
		if got := (&Image{NextProducerID: id + lead}).ProducerIDAt(today) - id; got != want {
			t.Errorf("%d IDs ahead: the next block begins %d ahead, want %d", lead, got, want)
		}
	}
}

func TestRandomBlocksStayWithinASecondOfTheClock(t *testing.T) {
	i := &Image{}
	clock := i.ProducerIDAt(today)
	for range 5 {
		room := i.ProducerIDRoom(today)
		i.NextProducerID = i.ProducerIDAt(today) + room + 1000
		if room < 1000 || i.NextProducerID > clock+producerIDLead {
			t.Fatalf("got room for %d IDs, and a block that ends %d after the clock", room, i.NextProducerID-clock)
		}
	}
}
