package controller_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/controller"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
)

const comparisonTimeout = 9 * time.Second

// crashAndRestart registers a broker after an unclean shutdown, with its own disk, and unfences it.
func (r *harness) crashAndRestart(id int32) {
	records, _ := r.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), byte(len(r.log))}, LogDirs: []protocol.UUID{{1, 15: byte(id)}},
		NoKnownLoss: true, Unverified: true,
	}, r.end())
	r.append(records)
	r.append(r.c.Unfence(id))
}

// logOf returns a log with the end offset and pairs of epoch and start offset. It has caught up
// with the last of these epochs.
func logOf(end record.Offset, epochs ...int) metadata.LogSummary {
	s := metadata.LogSummary{End: end}
	for i := 0; i < len(epochs); i += 2 {
		s.Epochs = append(s.Epochs, metadata.EpochStart{Epoch: record.LeaderEpoch(epochs[i]), Start: record.Offset(epochs[i+1])})
	}
	s.CaughtUpEpoch = s.LatestEpoch()
	return s
}

// reportLogs reports the given logs of t-0 from their brokers, and returns what the controller
// logs.
func (r *harness) reportLogs(logs map[int32]metadata.LogSummary, at time.Duration) (lines []string) {
	for id := int32(1); id <= 3; id++ {
		if s, ok := logs[id]; ok {
			p := r.partition("t", 0)
			s.TopicID, s.LeaderEpoch = p.TopicID, p.LeaderEpoch
			lines = append(lines, event.Texts(func(log event.Logger) {
				r.append(r.c.CompareLogs(log, id, []metadata.LogSummary{s}, task.Instant(0).Add(at), comparisonTimeout))
			})...)
		}
	}
	return lines
}

func (r *harness) leaderAndISR() string {
	return fmt.Sprintf("%d%v", r.partition("t", 0).Leader, r.partition("t", 0).ISR)
}

// All brokers are fenced in ID order, and those with a log return after a crash.
func TestLogComparison(t *testing.T) {
	type logs = map[int32]metadata.LogSummary
	corrupt := func(end record.Offset, s metadata.LogSummary) metadata.LogSummary {
		s.Corrupt, s.CorruptEnd = true, end
		return s
	}
	caughtUp := func(e record.LeaderEpoch, s metadata.LogSummary) metadata.LogSummary { s.CaughtUpEpoch = e; return s }
	stale := logOf(30, 0, 0, 1, 10)
	from := func(start record.Offset, s metadata.LogSummary) metadata.LogSummary { s.Start = start; return s }
	full, old := logOf(100, 0, 0), logOf(10, 0, 0)
	for _, c := range []struct {
		name         string
		minISR       string // this many brokers, the last to be fenced, stay eligible
		logs         logs
		now, timeout string // leader and ISR immediately, and after the timeout
	}{
		{"identical logs", "3", logs{1: full, 2: full, 3: full}, "1[1 2 3]", ""},
		{"one is restored", "3", logs{1: old, 2: full, 3: full}, "2[2 3]", ""},
		{"two of three return", "3", logs{1: old, 2: full}, "2[2]", ""},
		{"a later epoch beats a longer log", "3", logs{1: logOf(200, 0, 0), 2: logOf(100, 0, 0, 1, 50)}, "2[2]", ""},
		{"so does an epoch without records", "3", logs{1: caughtUp(1, old), 2: full}, "1[1]", ""},
		{"a non-member can beat two members", "2", logs{1: full, 2: old, 3: old}, "1[1]", ""},
		{"corruption breaks a tie", "3", logs{1: corrupt(5, full), 2: full}, "2[2]", ""},
		{"a corrupt log keeps its rank", "3", logs{1: old, 2: corrupt(10, full)}, "2[2]", ""},
		{"unless no other log reaches the damage", "3", logs{1: old, 2: corrupt(11, full), 3: old}, "1[1 3]", ""},
		{"an absent member may reach it", "3", logs{1: old, 2: corrupt(11, full)}, "-1[]", "-1[]"},
		{"so may an absent former member", "2", logs{2: old, 3: corrupt(11, full)}, "-1[]", "-1[]"},
		{"the last report has the copy", "3", logs{1: old, 2: corrupt(11, full), 3: logOf(50, 0, 0)}, "2[2]", ""},
		{"a log that diverges before it has no copy", "3", logs{1: full, 2: corrupt(11, stale), 3: old}, "1[1]", ""},
		{"it yields only to an intact member", "2", logs{1: old, 2: corrupt(5, old), 3: corrupt(50, full)}, "3[3]", ""},
		{"deleted records stay deleted", "3", logs{1: full, 2: from(50, full)}, "2[2]", ""},
		{"an emptied log is not a short one", "3", logs{1: old, 2: from(100, logOf(100))}, "2[2]", ""},
		{"one of two members returns alone", "2", logs{2: old}, "-1[]", "-1[]"},
		{"one member and a former member return", "2", logs{1: old, 2: full}, "-1[]", "-1[]"},
		{"a former member confirms no equal log", "2", logs{1: full, 2: full}, "-1[]", "-1[]"},
		{"nor does it replace an absent member", "2", logs{1: full, 2: old}, "-1[]", "-1[]"},
		{"no member returns", "1", logs{1: full, 2: full}, "-1[]", "-1[]"},
		{"the only member returns alone", "1", logs{3: full}, "-1[]", "3[3]"},
		{"the only member is restored", "1", logs{1: logOf(50, 0, 0), 2: full, 3: old}, "2[2]", ""},
		{"it is restored to an earlier epoch", "1", logs{2: logOf(100, 0, 0, 1, 20), 3: old}, "-1[]", "2[2]"},
		{"it is restored to before the log start", "1", logs{2: from(90, logOf(100, 4, 90)), 3: old}, "-1[]", "2[2]"},
		{"it is corrupt", "1", logs{1: old, 2: full, 3: corrupt(50, full)}, "2[2]", ""},
		{"a suffix that it abandoned loses", "1", logs{1: old, 2: full, 3: logOf(20, 0, 0, 2, 20)}, "3[3]", ""},
		{"a divergent suffix loses", "1", logs{1: old, 2: logOf(30, 0, 0, 1, 10), 3: logOf(20, 0, 0, 2, 20)}, "3[3]", ""},
		{"a shorter log loses to one without epochs", "1", logs{1: old, 2: full, 3: from(150, logOf(150))}, "3[3]", ""},
		{"so does one that missed its epoch", "1", logs{1: old, 2: full, 3: caughtUp(1, from(50, logOf(50)))}, "3[3]", ""},
		{"one that continues it wins", "1", logs{1: old, 2: from(50, logOf(99, 0, 50)), 3: from(50, logOf(50))}, "2[2]", ""},
		{"an emptied log is extended", "1", logs{1: old, 2: from(50, full), 3: from(50, logOf(50, 0, 49))}, "2[2]", ""},
		{"a stale log loses to a follower of a later leader", "1", logs{1: old, 2: stale, 3: caughtUp(2, full)}, "3[3]", ""},
		{"also as a restored member", "2", logs{2: stale, 3: caughtUp(2, full)}, "3[3]", ""},
		{"it beats a member that missed its epoch", "1", logs{2: stale, 3: full}, "-1[]", "2[2]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newHarness(t, 3)
			r.alterMinISR(4, "", c.minISR)
			r.create(assigned("t", []int32{1, 2, 3}))
			for id := int32(1); id <= 3; id++ {
				r.append(r.c.Fence(id))
			}
			for id := int32(1); id <= 3; id++ {
				if _, returns := c.logs[id]; returns {
					r.crashAndRestart(id)
				}
			}
			if p := r.partition("t", 0); p.Leader != metadata.NoLeader {
				t.Fatalf("broker %d was elected before any log was compared", p.Leader)
			}
			if r.reportLogs(c.logs, 0); r.leaderAndISR() != c.now {
				t.Fatalf("at once: got %s, want %s", r.leaderAndISR(), c.now)
			}
			lines := r.reportLogs(c.logs, comparisonTimeout+time.Second)
			if c.timeout != "" && r.leaderAndISR() != c.timeout {
				t.Fatalf("after the timeout: got %s, want %s", r.leaderAndISR(), c.timeout)
			}
			p := r.partition("t", 0)
			if p.IsUnverified(p.Leader) {
				t.Errorf("the leader %d is unverified", p.Leader)
			}
			if announced := strings.Contains(fmt.Sprint(lines), "no leader for t-0"); announced != p.AwaitsLogComparison() {
				t.Errorf("awaits a comparison: %t, and the controller logs %q", p.AwaitsLogComparison(), lines)
			}
		})
	}
}

// crashedCluster fences the three members of t-0, and restarts the given ones after a crash.
func crashedCluster(t *testing.T, returned ...int32) *harness {
	r := newHarness(t, 3)
	r.alterMinISR(4, "", "3")
	r.create(assigned("t", []int32{1, 2, 3}))
	for id := int32(1); id <= 3; id++ {
		r.append(r.c.Fence(id))
	}
	for _, id := range returned {
		r.crashAndRestart(id)
	}
	return r
}

// The only intact copy is on a broker that returns long after a restored and a corrupt member.
func TestCorruptMemberWaitsForCopy(t *testing.T) {
	r, corrupt := crashedCluster(t, 1, 2), logOf(100, 0, 0)
	corrupt.Corrupt, corrupt.CorruptEnd = true, 50
	logs := map[int32]metadata.LogSummary{1: logOf(10, 0, 0), 2: corrupt}
	r.reportLogs(logs, 0)
	r.reportLogs(logs, time.Hour)
	r.crashAndRestart(3)
	logs[3] = logOf(100, 0, 0)
	r.reportLogs(logs, time.Hour)
	if got := r.leaderAndISR(); got != "3[3]" {
		t.Errorf("leader and ISR: got %s, want 3[3]", got)
	}
}

// A corrupt log without a copy leads, and stays the leader, if only it has some committed records.
func TestCorruptLogKeepsCommittedRecords(t *testing.T) {
	for highWatermark, want := range map[record.Offset]string{10: "1[1 3]", 11: "2[2]", 100: "2[2]"} {
		r, corrupt := crashedCluster(t, 1, 2, 3), logOf(100, 0, 0)
		corrupt.Corrupt, corrupt.CorruptEnd, corrupt.HighWatermark = true, 50, highWatermark
		r.reportLogs(map[int32]metadata.LogSummary{1: logOf(10, 0, 0), 2: corrupt, 3: logOf(10, 0, 0)}, 0)
		records, _ := r.c.ReportCorruption(2, []metadata.CorruptReplica{{TopicID: r.partition("t", 0).TopicID}})
		r.append(records)
		if got := r.leaderAndISR(); got != want {
			t.Errorf("high watermark %d: got %s, want %s", highWatermark, got, want)
		}
	}
}

// Of the members 2 and 3, broker 2 returns with an older log, together with the former member 1.
// The wait for broker 3 ends with its report, or with an unclean election.
func TestWaitForAbsentMemberEnds(t *testing.T) {
	for want, end := range map[string]func(*harness){
		"3[3]": func(r *harness) {
			r.crashAndRestart(3)
			r.reportLogs(map[int32]metadata.LogSummary{3: logOf(100, 0, 0)}, 2*comparisonTimeout)
		},
		"2[2]": func(r *harness) {
			records, _ := r.c.ElectLeaders(protocoltest.ElectAllLeaders(protocoltest.Unclean))
			r.append(records)
		},
	} {
		r := newHarness(t, 3)
		r.alterMinISR(4, "", "2")
		r.create(assigned("t", []int32{1, 2, 3}))
		for id := int32(1); id <= 3; id++ {
			r.append(r.c.Fence(id))
		}
		r.crashAndRestart(1)
		r.crashAndRestart(2)
		logs := map[int32]metadata.LogSummary{1: logOf(10, 0, 0), 2: logOf(20, 0, 0)}
		r.reportLogs(logs, 0)
		if r.reportLogs(logs, 2*comparisonTimeout); r.leaderAndISR() != "-1[]" {
			t.Fatalf("without broker 3: got %s, want no leader", r.leaderAndISR())
		}
		if end(r); r.leaderAndISR() != want {
			t.Errorf("got %s, want %s", r.leaderAndISR(), want)
		}
	}
}

// A replica that crashed may lack records (rule S10). It is not elected while a live leader can
// still confirm that it has caught up.
func TestUnverifiedReplicaIsElectedOnlyAfterConfirmation(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.crashAndRestart(1)
	preferred := func() {
		records, _ := r.c.ElectLeaders(protocoltest.ElectAllLeaders(protocoltest.Preferred))
		r.append(records)
	}
	if preferred(); r.leaderAndISR() != "2[1 2]" {
		t.Fatalf("before the confirmation: got %s, want 2[1 2]", r.leaderAndISR())
	}
	r.alterISR(1, 2)
	if preferred(); r.leaderAndISR() != "1[1 2]" {
		t.Fatalf("after the confirmation: got %s, want 1[1 2]", r.leaderAndISR())
	}
}

// A leader that is fenced stays eligible while the rest of the ISR is unverified, whatever
// min.insync.replicas is.
func TestFencedLeaderStaysEligibleBesideUnverifiedReplicas(t *testing.T) {
	r := newHarness(t, 2)
	r.create(assigned("t", []int32{1, 2}))
	r.crashAndRestart(2)
	if r.append(r.c.Fence(1)); r.describeLists() != "-1[2][1][]" {
		t.Fatalf("got %s, want -1[2][1][]", r.describeLists())
	}
	if r.append(r.c.Unfence(1)); r.leaderAndISR() != "1[1]" {
		t.Fatalf("got %s, want 1[1]", r.leaderAndISR())
	}
}

func TestOnlyReplicaLeadsWithoutComparison(t *testing.T) {
	r := newHarness(t, 1)
	r.create(assigned("t", []int32{1}))
	if r.crashAndRestart(1); r.leaderAndISR() != "1[1]" {
		t.Fatalf("got %s, want 1[1]", r.leaderAndISR())
	}
}
