package sim

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core"
	"barnabas/core/controller"
	"barnabas/core/group"
	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
)

// applyVariant sets the plan's variant in the options of a broker process.
func (s *simulation) applyVariant(b *view.Broker, o *core.Options) {
	if s.Plan.Variant == "" {
		return
	}
	v := &variantAdapter{Variant: s.variant, sim: s, b: b, process: &Process{b.ID, s}, logged: make(map[decisionKey]decision)}
	if !v.initialize() {
		return
	}
	o.LeaderVariant.ISRCheckInterval = v.ISRCheckInterval
	if v.Elect != nil {
		o.ControllerVariant.Elect, o.ControllerVariant.ElectsAlways = v.elect, v.ElectsAlways
	}
	if v.InSync != nil {
		o.LeaderVariant.InSync = v.inSync
	}
	if v.Commit != nil {
		o.LeaderVariant.Commit = v.commit
	}
	if v.Assign != nil {
		o.AssignorVariant = v.assign
	}
	if v.Place != nil {
		o.ControllerVariant.Place = v.place
	}
}

// variantAdapter gives a variant copies of the state of one broker process, and validates and logs its
// decisions. After an invalid one, the standard decision applies until the run has stopped.
type variantAdapter struct {
	Variant
	sim     *simulation
	b       *view.Broker
	process *Process
	logged  map[decisionKey]decision // the latest of each subject
}

// decisionKey is the subject of a decision that brokers repeat.
type decisionKey struct {
	field    string
	log      view.LogKey
	follower int32
}

type decision struct {
	leaderEpoch      int32
	chosen, standard any
}

// isNews reports whether a decision differs both from the standard one and from the previous one.
func (v *variantAdapter) isNews(key decisionKey, d decision) bool {
	previous := v.logged[key]
	v.logged[key] = d
	return d.chosen != d.standard && d != previous
}

func (v *variantAdapter) id(field string) extensionFunc {
	return extensionFunc{"variant", v.Name, field}
}

// initialize calls Init, and reports whether the variant is valid afterwards.
func (v *variantAdapter) initialize() bool {
	if v.Init == nil {
		return true
	}
	s, init, id := v.sim, v.Init, v.id("Init")
	v.Init = nil
	s.guardExtension(id, init, func() { init(&v.Variant, v.process) })
	if !slices.Equal(v.GivesUp, s.variant.GivesUp) {
		s.reportBadExtension(id, "changed GivesUp, which applies to the whole run")
	}
	if err := s.options.Extensions.checkVariant(&v.Variant); err != nil {
		s.reportBadExtension(id, "left the variant invalid: %v", err)
	}
	return !s.aborted
}

// metadataOf returns the partition as this broker knows it, or an empty one if it was deleted.
func (v *variantAdapter) metadataOf(key view.LogKey) *metadata.Partition {
	if v.b.Process == nil {
		return new(metadata.Partition)
	}
	return cmp.Or(v.b.Process.Image().Partition(key.Topic, key.Partition), new(metadata.Partition))
}

func (v *variantAdapter) elect(e controller.Election) int32 {
	if len(e.Active) == 0 {
		return e.Standard
	}
	s, id, p := v.sim, v.id("Elect"), e.Partition
	election := Election{
		Topic: p.Topic, Partition: p.ID, Previous: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: slices.Clone(e.Replicas),
		Adding: slices.Clone(e.Adding), Removing: slices.Clone(e.Removing), ISR: slices.Clone(e.ISR), ELR: slices.Clone(e.ELR),
		MinISR: e.MinISR, Standard: e.Standard,
	}
	var active []int32
	for _, r := range e.Active {
		active = append(active, r.Broker)
		election.Candidates = append(election.Candidates, Candidate{
			ReplicaState: s.replicaStateOf(r.Broker, view.KeyOf(p)), Rack: r.Rack,
			Verified: r.IsVerified, Eligible: r.IsEligible, Corrupt: r.IsCorrupt, Impaired: r.IsImpaired,
		})
	}
	leader := callExtension(s, id, v.Elect, election, e.Standard)
	if leader != NoLeader && leader != e.Standard && !slices.Contains(active, leader) {
		s.reportBadExtension(id, "returned broker %d, which is not a candidate: %s-%d has replicas %d and candidates %d",
			leader, p.Topic, p.ID, e.Replicas, active)
		return e.Standard
	}
	if v.isNews(decisionKey{field: id.field, log: view.KeyOf(p)}, decision{p.LeaderEpoch, leader, e.Standard}) {
		v.process.Logf("elects %s for %s-%d instead of %s; ISR %d, ELR %d, candidates %d",
			describeLeader(leader), p.Topic, p.ID, describeLeader(e.Standard), e.ISR, e.ELR, active)
	}
	return leader
}

func describeLeader(id int32) string {
	if id == NoLeader {
		return "no leader"
	}
	return fmt.Sprint("broker ", id)
}

func (v *variantAdapter) inSync(p *replica.Partition, follower int32, standard bool) bool {
	id, key := v.id("InSync"), view.KeyOfLog(p.Log)
	_, end := p.FollowerOffsets(follower)
	_, _, minISR := p.ReplicaCounts()
	_, epoch := p.Leader()
	f := Follower{
		Topic: p.Topic, Partition: p.ID, Broker: follower, Leader: v.b.ID, LeaderEpoch: int32(epoch),
		Replicas: slices.Clone(v.metadataOf(key).Replicas), ISR: slices.Clone(p.ISR()), MinISR: minISR,
		Lag: p.FollowerLag(follower), MaxLag: v.b.RunningConfig.Duration("replica.lag.time.max.ms"),
		DurableEnd: int64(end), LeaderEnd: int64(p.Log.End()), HighWatermark: int64(p.HighWatermark()), Standard: standard,
	}
	isInSync := callExtension(v.sim, id, v.InSync, f, standard)
	if v.isNews(decisionKey{id.field, key, follower}, decision{f.LeaderEpoch, isInSync, standard}) {
		place := "out of"
		if isInSync {
			place = "in"
		}
		v.process.Logf("wants broker %d %s the ISR of %s, unlike the standard protocol; lag %v, durable end %d, high watermark %d",
			follower, place, p.Log.Name, f.Lag, f.DurableEnd, f.HighWatermark)
	}
	return isInSync
}

func (v *variantAdapter) commit(p *replica.Partition, standard record.Offset) record.Offset {
	s, id, key := v.sim, v.id("Commit"), view.KeyOfLog(p.Log)
	known, members := v.metadataOf(key), slices.Concat(p.ISR(), p.PendingISR())
	_, epoch := p.Leader()
	c := Commit{
		Topic: p.Topic, Partition: p.ID, Leader: v.b.ID, LeaderEpoch: int32(epoch), Replicas: slices.Clone(known.Replicas),
		Adding: slices.Clone(known.Adding), Removing: slices.Clone(known.Removing),
		ISR: slices.Clone(members), Joining: slices.Clone(p.PendingISR()),
		HighWatermark: int64(p.HighWatermark()), Standard: int64(standard),
	}
	_, _, c.MinISR = p.ReplicaCounts()
	var ends []int64
	for _, member := range members {
		end := p.Log.DurableEnd()
		if _, fetched := p.FollowerOffsets(member); member != v.b.ID {
			end = min(end, fetched)
		}
		ends, c.HasEpoch = append(ends, int64(end)), append(c.HasEpoch, p.HasStoredEpoch(member))
	}
	c.DurableEnds = slices.Clone(ends)
	to := callExtension(s, id, v.Commit, c, c.Standard)
	switch {
	case to > int64(p.Log.DurableEnd()):
		s.reportBadExtension(id, "returned offset %d, which is past the leader's durable end: %s ends at %d", to, p.Log.Name, p.Log.DurableEnd())
		return standard
	case to < -1 || to > c.HighWatermark && to != c.Standard && !slices.Contains(ends, to):
		// Any other offset could be inside a batch.
		s.reportBadExtension(id, "returned offset %d, which is not one of DurableEnds: %s has %d", to, p.Log.Name, ends)
		return standard
	}
	// Standard is at least the high watermark, so a commit ahead of it is not logged twice.
	to = max(to, c.HighWatermark)
	if v.isNews(decisionKey{field: id.field, log: key}, decision{c.LeaderEpoch, to, c.Standard}) {
		v.process.Logf("sets the high watermark of %s to %d instead of %d; ISR %d has durable ends %d",
			p.Log.Name, to, c.Standard, members, ends)
	}
	return record.Offset(to)
}

func (v *variantAdapter) assign(proposal group.AssignmentProposal) []int {
	s, id, a := v.sim, v.id("Assign"), Assignment{Group: proposal.Group}
	for _, m := range proposal.Members {
		a.Members = append(a.Members, GroupMember(m))
	}
	var standard []int
	for _, p := range proposal.Partitions {
		standard = append(standard, p.Standard)
		a.Partitions = append(a.Partitions, GroupPartition{
			Topic: p.Topic, Partition: p.Partition, Subscribers: slices.Clone(p.Subscribers), Previous: p.Previous,
			Racks: v.racksOf(view.LogKey{Topic: p.TopicID, Partition: p.Partition}),
		})
	}
	if len(standard) == 0 {
		return nil
	}
	a.Standard = slices.Clone(standard)
	owners := callExtension(s, id, v.Assign, a, standard)
	if len(owners) != len(standard) {
		s.reportBadExtension(id, "returned %d owners for the %d partitions of group %q", len(owners), len(standard), a.Group)
		return standard
	}
	for i, p := range proposal.Partitions {
		if !slices.Contains(p.Subscribers, owners[i]) {
			s.reportBadExtension(id, "returned member %d, which is not a subscriber: %s-%d has subscribers %d",
				owners[i], p.Topic, p.Partition, p.Subscribers)
			return standard
		}
		if owners[i] != p.Standard {
			v.process.Logf("assigns %s-%d to member %s of group %q instead of %s",
				p.Topic, p.Partition, proposal.Members[owners[i]].ID, a.Group, proposal.Members[p.Standard].ID)
		}
	}
	return owners
}

func (v *variantAdapter) racksOf(key view.LogKey) (racks []string) {
	for _, id := range v.metadataOf(key).Replicas {
		broker := cmp.Or(v.b.Process.Image().Brokers.At(id), new(metadata.Broker))
		racks = append(racks, broker.Rack.Value)
	}
	return racks
}

func (v *variantAdapter) place(topic string, brokers []controller.BrokerLoad, existing, standard [][]int32) [][]int32 {
	s, id := v.sim, v.id("Place")
	p := Placement{Topic: topic, Existing: cloneReplicas(existing), Standard: cloneReplicas(standard)}
	for _, b := range brokers {
		p.Brokers = append(p.Brokers, PlacementBroker{b.Broker, b.Rack, b.Away, b.Replicas, b.Leads})
	}
	placed := callExtension(s, id, v.Place, p, standard)
	if len(placed) != len(standard) {
		s.reportBadExtension(id, "returned %d partitions for topic %q; want %d", len(placed), topic, len(standard))
		return standard
	}
	for i, replicas := range placed {
		if err := checkReplicas(replicas, len(standard[i]), brokers); err != nil {
			s.reportBadExtension(id, "returned replicas %d for %s-%d: %v", replicas, topic, len(existing)+i, err)
			return standard
		}
		if !slices.Equal(replicas, standard[i]) {
			v.process.Logf("places %s-%d on brokers %d instead of %d", topic, len(existing)+i, replicas, standard[i])
		}
	}
	return cloneReplicas(placed)
}

func checkReplicas(replicas []int32, factor int, brokers []controller.BrokerLoad) error {
	if len(replicas) != factor {
		return fmt.Errorf("the replication factor is %d", factor)
	}
	for i, id := range replicas {
		switch at := slices.IndexFunc(brokers, func(b controller.BrokerLoad) bool { return b.Broker == id }); {
		case at < 0:
			return fmt.Errorf("%d is not one of Brokers", id)
		case slices.Index(replicas, id) < i:
			return fmt.Errorf("broker %d is repeated", id)
		case i == 0 && brokers[at].Away:
			return fmt.Errorf("the preferred leader, broker %d, is unavailable", id)
		}
	}
	return nil
}

func cloneReplicas(partitions [][]int32) (cloned [][]int32) {
	for _, replicas := range partitions {
		cloned = append(cloned, slices.Clone(replicas))
	}
	return cloned
}
