package state

import (
	"math"
	"testing"
	"time"
)

func TestSkipLostIDs(t *testing.T) {
	var budget Budget
	s := New(budget)
	s.Reserve(ID{":.exhausted:", math.MaxInt32})
	for _, c := range []struct{ assigned, clock, want int32 }{
		{7, 60_000_005, 61_000_005},
		{61_000_009, 60_000_005, 61_000_005}, // the same recovery
		{61_000_010, 60_000_100, 62_000_100},
		{900_000_000, 3, 901_000_003},
	} {
		s.Reserve(ID{DefaultContext, c.assigned})
		for _, r := range s.SkipLostIDs(c.clock) {
			if err := s.Apply(r, NoOffset); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.HighestID(globalContext); got != c.want {
			t.Errorf("id %d, clock %d: got the retired id %d, want %d", c.assigned, c.clock, got, c.want)
		}
	}
}

func withSkip(t *testing.T, s *State, skip []Record) *State {
	s = s.Clone()
	for _, r := range skip {
		if err := s.Apply(r, NoOffset); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// The lost history has assigned 50 ids after its skip.
func TestSkipByClockAvoidsLostIDs(t *testing.T) {
	today := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, highest := range []int32{1, 900_000_000} {
		backup := New(0)
		backup.Reserve(ID{DefaultContext, highest})
		for _, now := range []time.Time{today, time.Unix(20, 0), today.AddDate(100, 0, 0)} {
			lost := withSkip(t, backup, backup.SkipByClock(now, 1000)).LastSkip()
			for _, after := range []time.Duration{0, time.Minute, time.Hour, 1000 * time.Hour} {
				got := withSkip(t, backup, backup.SkipByClock(now.Add(after), 9000)).LastSkip()
				if got <= highest || got > max(highest, 70_000_000)+skipPeriod || lost-50 < got && got < lost+50 {
					t.Errorf("id %d, %v after %v: got a skip to %d, and the lost one was to %d", highest, after, now, got, lost)
				}
			}
		}
	}
}

// Each of the restarts is followed by a new schema, and none repeats the skip of the recovery.
func TestHourlyRestartsForAYearLeaveMostIDs(t *testing.T) {
	const recoveryClock = 60_000_005
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	s := New(0)
	s = withSkip(t, s, s.SkipLostIDs(recoveryClock))
	for range 365 * 24 {
		now = now.Add(time.Hour)
		s = withSkip(t, s, s.SkipByClock(now, skipPeriod/2))
	}
	if s.LastSkip() > math.MaxInt32/4 || s.SkipLostIDs(recoveryClock) != nil {
		t.Errorf("got the id %d, and the recovery's records %s", s.LastSkip(), s.SkipLostIDs(recoveryClock))
	}
}
