package swarm

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genOperator adds an operator's mistakes and procedures, in a third of the runs of the profile swarm
// that have faults, if any of them suits the run. The other faults keep their IDs.
func (g *generator) genOperator(isSwarm, noFaults bool) {
	rnd := g.sequence(rng.StreamOperator)
	variants, backups := g.operatorVariants(), g.sequenceAt(rng.StreamOperator, 1<<32)
	if chosen := rnd.oneIn(3) && isSwarm; !chosen && !g.profile.operator || noFaults || len(variants) == 0 {
		return
	}
	id := g.lastFaultID()
	if g.profile.operator && !rnd.oneIn(4) { // most actions would wait for the cluster to recover from these
		g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool { return nemesis.MayDo(f, budget.TakesDirectory) })
	}
	for at := time.Second + rnd.upTo(3*time.Second); at < g.Virtual*5/6; {
		id++
		f := &nemesis.Mistake{Header: nemesis.Header{ID: id, At: at}, Variant: variants[rnd.below(uint64(len(variants)))]}
		f.For, f.Down, f.Kills = rnd.between(500*time.Millisecond, 8*time.Second), rnd.upTo(planinfo.MaxDowntime/2), rnd.oneIn(2)
		switch brokers := g.dataBrokers(); {
		case slices.Contains(plan.Procedures(), f.Variant):
			f.Broker, f.For = brokers[rnd.below(uint64(len(brokers)))], f.For/2
			g.genProcedure(rnd, backups, &nemesis.Procedure{Header: f.Header, Name: f.Variant, Patience: f.For, Down: f.Down, Repeats: f.Kills})
		case f.Variant == plan.WrongRetention || f.Variant == plan.WrongClock:
			f.Broker = brokers[rnd.below(uint64(len(brokers)))]
			g.addFault(f)
		case f.Variant == plan.WrongClocks:
			g.addFault(f)
		default:
			if !rnd.oneIn(3) {
				f.Broker = g.anyNode(rnd)
			}
			g.addFault(f)
		}
		at += f.For + 2*f.Down + rnd.upTo(4*time.Second)
	}
	if g.HasMistake(plan.NoRetention) {
		g.raiseRetention()
	}
	if len(g.Faults) == 0 {
		g.Faults = nil // as in a parsed plan
	}
	slices.SortStableFunc(g.Faults, func(a, b plan.Fault) int { return cmp.Compare(a.At, b.At) })

	// This job creates partitions with a single replica, which no mistake may touch.
	for i := range g.Clients {
		for k := range g.Clients[i].Administrators {
			a := &g.Clients[i].Administrators[k]
			a.Jobs = slices.DeleteFunc(a.Jobs, func(job plan.Action) bool { return job.Kind == "move" && nemesis.Has[*nemesis.Mistake](g.Plan) })
			if len(a.Jobs) == 0 {
				a.Jobs = nil // as in a parsed plan
			}
		}
	}
}

// raiseRetention replaces default retentions with longer ones, which an operator can then forget.
func (g *generator) raiseRetention() {
	if g.hasDefaultRetention() {
		g.Set("log.retention.ms", "1209600000")
	}
	if g.Value("offsets.retention.minutes") == "" {
		g.Set("offsets.retention.minutes", "20160")
	}
}

func (g *generator) hasDefaultRetention() bool {
	ms := g.Value("log.retention.ms")
	return ms == "" || planinfo.ParseMillis(ms) == planinfo.Week
}

// genProcedure completes a procedure, and adds it.
func (g *generator) genProcedure(rnd, backups *sequence, f *nemesis.Procedure) {
	f.Steps = min(1+int(rnd.below(2*plan.MaxProcedureSteps)), plan.MaxProcedureSteps)
	if f.Name == plan.RecoverQuorum || f.Name == plan.RecoverQuorumEmpty {
		f.Broker = int32(1 + rnd.below(uint64(g.Voters)))
		if g.Apart && backups.oneIn(3) {
			f.Name = plan.RecoverQuorumRestored
		}
	}
	g.addFault(f)
}

// operatorVariants returns the mistakes and procedures that suit the plan, some of them repeatedly.
func (g *generator) operatorVariants() []string {
	var wrongStore []string
	if g.Value("remote.log.storage.url") != "" {
		wrongStore = slices.Repeat([]string{plan.WrongStoreURL}, 4)
	}
	forgotten := []string{plan.NoRetention}
	if g.hasACLs() {
		forgotten = append(forgotten, plan.NoAuthorizer)
	}
	if g.Brokers() == 1 { // the other mistakes lose records there, and so may corruption
		if len(wrongStore) == 0 && !g.profile.operator || nemesis.CorruptsOnlyCopy(g.Plan) {
			return nil
		}
		if g.hasDefaultRetention() { // a clock is trusted once it has been ahead for the retention (rule S61)
			forgotten = append(forgotten, plan.WrongClock, plan.WrongClock)
		}
		return slices.Concat(wrongStore, forgotten, []string{plan.WrongNodeID})
	}
	all := []string{plan.WrongCluster, plan.WrongNodeID, plan.WrongVoters, plan.Decommission, plan.Decommission, plan.Unregister}
	all = append(all, forgotten...)
	if g.Compound { // its faults need the directories that the other actions take away
		return append(all, wrongStore...)
	}
	if len(g.dataBrokers()) > 1 && !nemesis.Has[*nemesis.Growth](g.Plan) {
		all = append(all, plan.WrongDataPath, plan.WrongDataPath, plan.WrongDataPath, plan.WrongDataPath,
			plan.WrongRetention, plan.WrongRetention, plan.WrongClock)
		if g.hasDefaultRetention() {
			all = append(all, plan.WrongClocks, plan.WrongClocks)
		}
	}
	if g.Apart {
		all = append(all, plan.RecoverQuorum, plan.RecoverQuorum, plan.RecoverQuorumEmpty, plan.RecoverQuorumEmpty)
	} else if g.Voters == 1 {
		all = append(all, plan.RecoverQuorum, plan.RecoverQuorum)
	}
	return append(all, wrongStore...)
}

// dataBrokers returns the IDs of the nodes that are not only controllers.
func (g *generator) dataBrokers() (ids []int32) {
	for id := 1; id <= g.Brokers(); id++ {
		if g.IsBroker(id) {
			ids = append(ids, int32(id))
		}
	}
	return ids
}
