package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawQueues has some worlds have workers. Nothing that was acknowledged may be lost there.
func (s *swarm) drawQueues(calm bool) {
	d := &drawer{random: s.random, stream: rng.StreamShareGroups}
	mayLose := s.Brokers() == 1 && s.MayEndDirectory() || s.Value("durability") == "replicated" && !s.profile.queues
	if s.profile.fast || mayLose || !s.profile.queues && !d.oneIn(6) {
		return
	}
	if s.profile.queues {
		s.Set("durability", "fsync")
	}
	for _, one := range []plan.Setting{
		{Name: "share.coordinator.state.topic.num.partitions", Value: "3"},
		{Name: "offsets.topic.num.partitions", Value: "3"},
		{Name: "transaction.state.log.num.partitions", Value: "3"},
		{Name: "group.share.min.session.timeout.ms", Value: "1000"},
		{Name: "group.share.session.timeout.ms", Value: strconv.Itoa(int(planinfo.ShareSessionTimeout.Milliseconds()))},
		{Name: "group.share.min.heartbeat.interval.ms", Value: "100"},
		{Name: "group.share.heartbeat.interval.ms", Value: "500"},
	} {
		s.Set(one.Name, one.Value)
	}
	s.Set("group.share.min.record.lock.duration.ms", strconv.Itoa(int(planinfo.ShareLockDuration.Milliseconds())))
	s.Set("group.share.record.lock.duration.ms", strconv.Itoa(int(planinfo.ShareLockDuration.Milliseconds())))
	s.drawShareSettings(d)
	every := d.between(50*time.Millisecond, 800*time.Millisecond)
	for i := range 2 + d.below(4) {
		w, all := plan.Worker{ID: i}, plan.Shifts()
		for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
			what := all[d.below(uint64(len(all)))]
			if d.oneIn(3) {
				what = "accept"
			}
			w.Shifts = append(w.Shifts, plan.Ask{ID: uint64(len(w.Shifts)), At: at, What: what})
		}
		s.addClient(plan.Client{Workers: []plan.Worker{w}})
	}
	if !calm && s.Brokers() > 1 {
		s.drawQueueFaults(d)
	}
}

// drawQueueFaults has other brokers lead the queue, coordinate its group and keep its states, and brokers crash in the middle of what they do for
// each other there.
func (s *swarm) drawQueueFaults(d *drawer) {
	if d.oneIn(2) {
		every := d.between(500*time.Millisecond, 8*time.Second)
		for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
			s.add(plan.Fault{At: at, Kind: plan.Lead})
		}
	}
	if d.oneIn(2) {
		s.drawCrashesWithin(d, plan.QueueMoments())
	}
	s.number()
}

// drawShareSettings draws the other settings of share groups, each in some worlds.
func (s *swarm) drawShareSettings(d *drawer) {
	for _, one := range []plan.Setting{
		{Name: "group.share.max.session.timeout.ms", Value: "70000"},
		{Name: "group.share.max.heartbeat.interval.ms", Value: "16000"},
		{Name: "group.share.min.assignment.interval.ms", Value: "100"},
		{Name: "group.share.assignment.interval.ms", Value: "2000"},
		{Name: "group.share.max.assignment.interval.ms", Value: "20000"},
		{Name: "group.share.max.record.lock.duration.ms", Value: "70000"},
		{Name: "group.share.min.delivery.count.limit", Value: "3"},
		{Name: "group.share.delivery.count.limit", Value: "7"},
		{Name: "group.share.max.delivery.count.limit", Value: "12"},
		{Name: "group.share.min.partition.max.record.locks", Value: "110"},
		{Name: "group.share.partition.max.record.locks", Value: "120"},
		{Name: "group.share.max.partition.max.record.locks", Value: "5000"},
		{Name: "group.share.max.size", Value: "100"},
		{Name: "group.share.max.share.sessions", Value: "50"},
		{Name: "share.retry.backoff.max.ms", Value: "300"},
		{Name: "share.dead.letter.prefix", Value: "dead-"},
		{Name: "share.coordinator.write.timeout.ms", Value: "1000"},
		{Name: "share.coordinator.state.topic.replication.factor", Value: "2"},
		{Name: "share.coordinator.state.topic.min.isr", Value: "1"},
		{Name: "share.coordinator.state.topic.segment.bytes", Value: "1048576"},
	} {
		if d.oneIn(4) {
			s.Set(one.Name, one.Value)
		}
	}
	if s.Value("share.coordinator.state.topic.replication.factor") == "2" { // else a queue stands still while one of the two is ill
		s.Set("share.coordinator.state.topic.min.isr", "1")
	}
}
