package replicas

// In this scenario one replica loses committed records without noticing, or is cloned. The other
// replicas are intact, so every acknowledged record must still be there afterward (rules S10 and
// S18).

import (
	"fmt"
	"time"

	"barnabas/sim/scenario"
)

const (
	restoreTopic      = "restored"
	restorePartitions = 3
)

func restoresSetup(d *scenario.Draws) scenario.Setup {
	setup := scenario.Pick(d, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 4, Voters: 1, Apart: true})
	return setup.With("min.insync.replicas", scenario.Pick(d, "1", "2"), "durability", scenario.Pick(d, "fsync", "replicated"))
}

type restoreModel struct {
	r       *scenario.Run
	victim  int32
	written [restorePartitions][]string
}

func playRestores(r *scenario.Run) {
	s := &restoreModel{r: r, victim: scenario.Pick(r, r.Brokers()...)}
	var replicas [][]int32
	for range restorePartitions {
		replicas = append(replicas, scenario.Shuffled(r, r.Brokers()))
	}
	r.MakeTopicOn(restoreTopic, replicas)
	s.write()
	if s.hasDedicatedController() {
		r.Step("a copy of broker %d starts beside it", s.victim)
		s.r.Clone(s.victim, time.Second)
		s.write()
		r.Sleep(time.Second + slack)
	}
	if r.Setting("durability") == "replicated" && r.OneIn(2) {
		s.remount()
	} else {
		s.restore()
	}
	s.restart()
}

func (s *restoreModel) hasDedicatedController() bool { return len(s.r.Nodes()) > len(s.r.Brokers()) }

func (s *restoreModel) write() {
	for i := range s.written {
		for range s.r.Between(1, 3) {
			value := fmt.Sprint(len(s.written[i]))
			s.r.Write(restoreTopic, int32(i), s.r.Values(value))
			s.written[i] = append(s.written[i], value)
		}
	}
}

func (s *restoreModel) remount() {
	s.write()
	s.r.Step("all brokers are killed, and broker %d loses its page cache", s.victim)
	s.killAll()
	s.r.LoseCache(s.victim)
}

// restore takes a backup of the running or stopped victim, and restores it after more records and
// elections.
func (s *restoreModel) restore() {
	r := s.r
	cold := r.OneIn(3)
	r.Step("back up broker %d, stopped: %t", s.victim, cold)
	if cold {
		r.Stop(s.victim)
	}
	backup := r.Disk(s.victim).Snapshot()
	if cold {
		r.Start(s.victim)
		r.Calm()
	}
	for range r.Below(3) {
		r.ElectLeader(restoreTopic, int32(r.Below(restorePartitions)), scenario.Pick(r, r.Brokers()...))
		s.write()
	}
	s.write()
	r.Calm()
	r.Sleep(slack) // every voter has synced the metadata
	if s.hasDedicatedController() && r.OneIn(2) {
		r.Step("the brokers stop in turn, broker %d last", s.victim)
		for _, id := range append(without(r.Brokers(), s.victim), s.victim) {
			r.End(id)
			r.Settle()
		}
	} else {
		r.Step("all brokers are killed")
		s.killAll()
	}
	s.r.Restore(s.victim, backup)
}

func (s *restoreModel) killAll() {
	for _, id := range s.r.Brokers() {
		s.r.Kill(id)
	}
}

// restart starts the brokers. After a crash of the whole cluster, two of the three must be enough,
// unless one of them has noticed its loss.
func (s *restoreModel) restart() {
	r := s.r
	returning := scenario.Shuffled(r, r.Brokers())
	if !s.hasDedicatedController() && r.OneIn(2) {
		r.Step("only the brokers %d return", returning[1:])
		r.Start(returning[1:]...)
		r.Settle()
		s.compare(returning[0])
		returning = returning[:1]
	}
	r.Start(returning...)
	r.Calm()
	s.write()
	s.compare(0)
}

// awaits reports whether a partition has to wait for the absent broker: the victim has returned
// with evidence of loss and is no member anymore, so only one member is running (rule S10).
func (s *restoreModel) awaits(partition, absent int32) bool {
	p := s.r.Partition(restoreTopic, partition)
	return p.Leader < 0 && len(p.Unverified()) > 0 && p.IsInISROrELR(absent) && !p.IsInISROrELR(s.victim)
}

// compare checks the records of all partitions. absent is the broker that is still down, or 0.
func (s *restoreModel) compare(absent int32) {
	for i, want := range s.written {
		if s.awaits(int32(i), absent) {
			continue
		}
		var got []string
		s.r.Within(scenario.RecoveryTimeout, func() string {
			p := replicaAt(s.r, s.r.Leader(restoreTopic, int32(i)), restoreTopic, int32(i))
			if p.HighWatermark() < p.Log.End() {
				return fmt.Sprintf("the high watermark of partition %d does not reach the log end", i)
			}
			return ""
		})
		for _, record := range s.r.Read(restoreTopic, int32(i), 0, false) {
			got = append(got, string(record.Value))
		}
		scenario.Same(s.r, fmt.Sprintf("the records of partition %d", i), got, want)
	}
}
