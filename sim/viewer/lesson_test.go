package viewer

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/report/inspect"
)

var lessonDelay = flag.Duration("lessons.delay", 0, "add this to the network delay of the lessons, to try their margins")

// moment is what the page shows with a caption.
type moment struct {
	*frame
	shownLog // the first
	run      *run
	text     string
}

func momentAt(r *run, c caption) moment {
	f := r.frame(&frameQuery{filter: filter{Show: r.Start.Show}, At: c.At, Columns: maxColumns, Record: c.Record})
	return moment{f, f.Logs[0], r, c.Text}
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

func (m moment) replica(id int32) inspect.Replica {
	return m.Replicas[slices.IndexFunc(m.Replicas, func(r inspect.Replica) bool { return r.Broker == id })]
}

func (m moment) leader() inspect.Replica { return m.replica(m.Leader) }

// named returns the replica of the broker that the caption names.
func (m moment) named() inspect.Replica {
	isNamed := func(r inspect.Replica) bool { return strings.Contains(m.text, inspect.NodeName(r.Broker)) }
	return m.Replicas[slices.IndexFunc(m.Replicas, isNamed)]
}

// holders counts the replicas that have the offset.
func (m moment) holders(offset int64) int {
	return count(m.Replicas, func(r inspect.Replica) bool { return r.LogEnd > offset })
}

// stages counts the selected record's past stages whose description contains the text.
func (m moment) stages(text string) int {
	return count(m.Life.Stages, func(s inspect.Stage) bool { return s.At <= m.At && strings.Contains(s.Name+" "+s.Text, text) })
}

// events counts the past events that contain the text.
func (m moment) events(text string) int { return countEvents(m.run.timeline, m.At, text) }

func countEvents(t *inspect.Timeline, until time.Duration, text string) int {
	return count(t.Events, func(e inspect.Event) bool { return e.At <= until && strings.Contains(e.Text, text) })
}

func (m moment) faults(kind string) int {
	return count(m.Faults, func(f inspect.Fault) bool { return f.Kind == kind })
}

func (m moment) disagrees(text string) bool {
	return count(m.Disagreements, func(d inspect.Disagreement) bool { return strings.Contains(d.Text, text) }) > 0
}

func (m moment) isLeaderIsolated() bool {
	return m.named().Broker == m.Leader && len(m.Faults) == 3 &&
		count(m.Faults, func(f inspect.Fault) bool { return f.Peer > 0 && (f.Node == m.Leader || f.Peer == m.Leader) }) == 3
}

func (m moment) cells(matches func(inspect.Cell) bool) (n int) {
	for _, l := range m.Logs {
		n += count(l.Rows[0], matches)
	}
	return n
}

func (m moment) inTransaction(state string) int {
	return m.cells(func(c inspect.Cell) bool { return c.Transaction == state })
}

func (m moment) isSuperseded(c inspect.Cell) bool {
	return m.cells(func(newer inspect.Cell) bool { return newer.Key == c.Key && newer.Offset > c.Offset }) > 0
}

func (m moment) compactedOnlyOldValues() bool {
	return m.stages("superseded") == 1 && m.stages("compacted") == 1 &&
		m.cells(func(c inspect.Cell) bool { return c.IsCompacted && !m.isSuperseded(c) }) == 0
}

// keys returns the keys in the selected record's partition.
func (m moment) keys() string {
	var keys []string
	for _, c := range m.Logs[slices.IndexFunc(m.Logs, func(l shownLog) bool { return l.Name == m.Life.Partition })].Rows[0] {
		keys = append(keys, c.Key)
	}
	return strings.Join(keys, " ")
}

// billingIs reports whether the group billing has the progress.
func (m moment) billingIs(position, committed, lag int64) bool {
	return slices.ContainsFunc(m.Readers, func(r inspect.Reader) bool {
		return r.Group == "billing" && r.Position == position && r.Committed == committed && r.Lag == lag
	})
}

func (m moment) owns(member int) int { return len(m.Members[member].Partitions) }

func hasTwoOwners(s inspect.State) bool {
	return len(s.Members) == 2 &&
		count(s.Members[0].Partitions, func(name string) bool { return slices.Contains(s.Members[1].Partitions, name) }) > 0
}

func (m moment) baseline() moment {
	m.shownLog = m.Baseline.Logs[0]
	return m
}

// claims has what each caption of each lesson says about the state.
var claims = map[string][]func(m moment) bool{
	"partitions": {
		func(m moment) bool {
			return len(m.Logs) == 3 && len(map[int32]bool{m.Logs[0].Leader: true, m.Logs[1].Leader: true, m.Logs[2].Leader: true}) == 3
		},
		func(m moment) bool {
			return m.named().LogEnd == 1 && m.named().DurableEnd == 0 && m.stages("sent") == 1
		},
		func(m moment) bool { return m.Logs[1].Replicas[0].LogEnd == 1 && m.holders(0) == 1 },
		func(m moment) bool {
			return m.Rows[0][1].Batch == m.Rows[0][3].Batch && m.Rows[0][0].Batch != m.Rows[0][1].Batch
		},
		func(m moment) bool { return m.stages("read") == 1 && m.leader().LogStart == 0 && m.holders(3) == 1 },
	},
	"keys": {
		func(m moment) bool { return m.keys() == "eve" },
		func(m moment) bool { return m.keys() == "bob" },
		func(m moment) bool { return m.keys() == "eve eve" },
		func(m moment) bool {
			return m.keys() == "bob tom" && count(m.Logs, func(l shownLog) bool { return len(l.Rows[0]) == 0 }) == 1
		},
		func(m moment) bool {
			edited := m.run.plan.Clone()
			edited.Set("num.partitions", "4")
			moved := fmt.Sprint("orders-", planinfo.PartitionOf(edited, &edited.Clients[0].Producers[0]))
			return strings.Count(m.keys(), "eve") == 8 && m.events("acknowledgment") < 16 && moved != m.Life.Partition
		},
	},
	"redelivery": {
		func(m moment) bool { return m.billingIs(2, 2, 0) },
		func(m moment) bool { return m.billingIs(5, 2, 3) && m.stages("processed") == 1 },
		func(m moment) bool { return m.billingIs(-1, 2, 3) && len(m.Crashed) == 1 },
		func(m moment) bool { return m.billingIs(2, 2, 4) && len(m.Crashed) == 0 },
		func(m moment) bool {
			return m.stages("processed") == 2 && m.stages("appended") == 1 && m.leader().LogEnd == 6
		},
		func(m moment) bool { return m.billingIs(6, 6, 0) && m.events("group operated") == 0 },
	},
	"replication": {
		func(m moment) bool { return len(m.Replicas) == 3 && m.named().Broker == m.Leader && m.holders(1) == 1 },
		func(m moment) bool {
			return m.named().Role == "follower" && m.named().LogEnd == 2 && m.leader().HighWatermark == 1 && m.stages("read") == 0
		},
		func(m moment) bool {
			return len(m.ISR) == 3 && m.stages("synced") == 3 && m.leader().HighWatermark == 2 && m.stages("acknowledged") == 0
		},
		func(m moment) bool { return m.Nodes[m.named().Broker-1].Status == "paused" && len(m.ISR) == 3 },
		func(m moment) bool { return len(m.ISR) == 3 && m.holders(3) == 2 && m.leader().HighWatermark == 3 },
		func(m moment) bool {
			return len(m.ISR) == 2 && m.faults("paused") == 1 && m.leader().HighWatermark >= 5
		},
		func(m moment) bool {
			return len(m.ISR) == 3 && len(m.Faults) == 0 && m.holders(m.leader().HighWatermark-1) == 3
		},
	},
	"failover": {
		func(m moment) bool {
			return m.named().Broker == m.Leader && m.holders(2) == 3 && m.events("acknowledgment") == 3
		},
		func(m moment) bool { return m.leader().Role == "on-disk" && m.holders(2) == 3 },
		func(m moment) bool {
			committed := int64(m.events("commits"))
			return m.named().Broker == m.Leader && m.named().LogEnd >= committed && m.named().LeaderEpoch < m.LeaderEpoch
		},
		func(m moment) bool {
			return m.Life.Epoch == m.LeaderEpoch && m.LeaderEpoch > 0 && m.holders(m.Life.Offset-1) == 3
		},
		func(m moment) bool {
			return len(m.ISR) == 3 && m.replica(2).Role == "follower" && m.events("truncates")+m.events("no longer has") == 0
		},
	},
	"acks": {
		func(m moment) bool {
			return m.stages("acks=1") == 1 && m.stages("acknowledged") == 1 && m.stages("committed") == 0
		},
		moment.isLeaderIsolated,
		func(m moment) bool { return m.stages("acknowledged") == 1 && m.holders(m.Life.Offset) == 1 },
		func(m moment) bool {
			return m.named().Broker == m.Leader && m.Nodes[1].IsFenced && m.holders(2) == 3 && m.holders(3) == 1
		},
		func(m moment) bool { return m.Life.Epoch > 0 && m.disagrees("diverge at offset 3") },
		func(m moment) bool {
			return !m.disagrees("diverge") && m.stages("acknowledged") == 1 && m.stages("committed") == 0 && m.stages("lost") == 1
		},
	},
	"unclean": {
		func(m moment) bool { return m.faults("down") == 1 && len(m.Replicas) == 2 && len(m.ISR) == 1 },
		func(m moment) bool {
			return m.stages("acks=all") == 1 && m.stages("committed") == 1 && m.holders(4) == 1
		},
		func(m moment) bool { return m.Leader < 0 && m.faults("down") == 1 && m.holders(4) == 1 },
		func(m moment) bool { return m.named().Broker == m.Leader && m.leader().LogEnd <= 4 },
		func(m moment) bool {
			return m.faults("down") == 1 && m.disagrees(fmt.Sprint("diverge at offset ", m.Life.Offset))
		},
		func(m moment) bool { return m.stages("committed") == 1 && m.named().LogEnd == m.Life.Offset },
	},
	"rebalance": {
		func(m moment) bool { return m.owns(0)*m.owns(1) == 2 && !hasTwoOwners(m.State) },
		func(m moment) bool { return m.owns(0) < 3 && m.owns(1) == 0 },
		func(m moment) bool { return m.owns(0)+m.owns(1) == 0 },
		func(m moment) bool {
			return m.owns(0) == 3 && m.Members[0].Generation > momentAt(m.run, m.run.Captions[0]).Members[0].Generation
		},
		func(m moment) bool {
			t := m.run.timeline
			return m.owns(0)*m.owns(1) == 2 &&
				count(t.Events, func(e inspect.Event) bool { return e.Kind == inspect.KindGroup && hasTwoOwners(t.At(e.At)) }) == 0
		},
	},
	"compaction": {
		func(m moment) bool {
			return m.cells(m.isSuperseded) > 0 && m.cells(func(c inspect.Cell) bool { return c.IsTombstone }) > 0 &&
				m.cells(func(c inspect.Cell) bool { return c.Key == "" || c.IsCompacted }) == 0
		},
		moment.compactedOnlyOldValues,
		moment.compactedOnlyOldValues,
	},
	"transaction": {
		func(m moment) bool {
			isHeldBack := func(l shownLog) bool { return l.Replicas[0].LastStableOffset == 0 && l.Replicas[0].HighWatermark > 0 }
			return len(m.Transactions) == 1 && m.Transactions[0].ID != "" && count(m.Logs, isHeldBack) == 1
		},
		func(m moment) bool { return len(m.Transactions) > 1 && m.events("read_committed") == 0 },
		func(m moment) bool { return m.inTransaction("commit") > 0 && m.events("read_committed") == 0 },
		func(m moment) bool { return m.stages("read_committed") == 1 && m.events("read_committed") == 1 },
		func(m moment) bool { return m.inTransaction("abort") > 0 && m.inTransaction("commit") > 0 },
		func(m moment) bool { return m.stages("skipped") == 1 && m.stages("read_committed") == 1 },
	},
	"kafka-5355": {
		func(m moment) bool { return m.inTransaction("open") > 0 && m.events("read_committed") == 0 },
		func(m moment) bool {
			return m.run.Violation.Invariant == "ReadAboveLastStableOffset" && m.inTransaction("open") > 0 &&
				m.events("with read_committed") > countEvents(m.run.baseline, m.At, "with read_committed")
		},
	},
	"kafka-14704": {
		moment.isLeaderIsolated,
		func(m moment) bool {
			return m.disagrees("diverge at offset 3") && m.leader().HighWatermark > 3 && m.replica(2).HighWatermark == 3
		},
		func(m moment) bool {
			return m.disagrees("diverge at offset 3") && m.named().HighWatermark > 3 && m.baseline().named().HighWatermark == 3
		},
		func(m moment) bool {
			return m.run.Violation.Invariant == "HighWatermarkMonotone" && m.replica(2).HighWatermark == 3 && m.baseline().replica(2).LogEnd == 3
		},
	},
}

func TestCaptionsAreTrue(t *testing.T) {
	if files, _ := lessonFiles.ReadDir("lessons"); len(files) != len(lessonNames) {
		t.Errorf("got %d files for %d lessons", len(files), len(lessonNames))
	}
	for _, l := range sample.Every(t, 4, listLessons()) {
		t.Run(l.Name, func(t *testing.T) {
			file, _ := lessonFiles.ReadFile(lessonPath(l.Name))
			text := strings.Replace(string(file), "delay-min 20ms", fmt.Sprint("delay-min ", 20*time.Millisecond+*lessonDelay), 1)
			cues, _ := parseLesson(text) // the page would drop them, if the delay has changed the plan
			r, err := record(mustParse(t, text), cues, sim.Options{}, 0)
			if !l.IsAvailable { // the part "plans" of CI has the tag
				requireError(t, err, "go build -tags mutants")
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			correct := r.outcome
			if r.Comparison != nil {
				correct = r.Comparison.outcome
			}
			if correct.Verdict != sim.VerdictOK || len(r.Notes) > 0 || len(r.Captions) != len(claims[l.Name]) {
				t.Fatalf("got %s (%+v) and %d captions, want ok and %d; %q",
					correct.Verdict, correct.Violation, len(r.Captions), len(claims[l.Name]), r.Notes)
			}
			for i, c := range r.Captions {
				if m := momentAt(r, c); !claims[l.Name][i](m) {
					t.Errorf("caption %d is false at %v: %s\n%+v\n%+v\n%+v", i+1, c.At, c.Text, m.Partition, m.Members, m.Life)
				}
			}
		})
	}
}
