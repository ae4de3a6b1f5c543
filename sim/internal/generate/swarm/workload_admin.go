package swarm

import (
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genAdmins adds an admin workload to every run in which no acknowledged record can be lost.
func (g *generator) genAdmins() {
	rnd := g.sequence(rng.StreamAdmins)
	mayLose := g.Brokers() == 1 && (g.MayFailDirectory() || nemesis.CorruptsOnlyCopy(g.Plan)) || g.Value("durability") == "replicated"
	if g.profile.fast || mayLose || planinfo.ProducerIDExpiration(g.Plan) < planinfo.Week {
		return
	}
	if g.Brokers() > 1 { // applies only to topics with throttled replicas
		g.Set("leader.replication.throttled.rate", "4000")
	}
	jobs, interval := plan.Jobs(), rnd.between(2*time.Second, 8*time.Second)
	a := plan.Administrator{}
	for at := range g.randomTimes(rnd, interval) {
		a.Jobs = append(a.Jobs, plan.Action{ID: uint64(len(a.Jobs)), At: at, Kind: jobs[rnd.below(uint64(len(jobs)))]})
	}
	g.addClient(plan.Client{Administrators: []plan.Administrator{a}})
}

// genInquiries, in some runs, adds a client that sends every kind of admin request.
func (g *generator) genInquiries() {
	rnd := g.sequence(rng.StreamInquiries)
	if g.profile.fast || !rnd.oneIn(2) {
		return
	}
	all, interval := plan.InquiryRequests(), rnd.between(100*time.Millisecond, 3*time.Second)
	q := plan.Inquiry{Topic: g.Topics[rnd.below(uint64(len(g.Topics)))]}
	for at := range g.randomTimes(rnd, interval) {
		kind := all[rnd.below(uint64(len(all)))]
		if rnd.oneIn(3) {
			kind = "offsets" // ListOffsets has the most cases to get wrong
		}
		q.Requests = append(q.Requests, plan.Action{ID: uint64(len(q.Requests)), At: at, Kind: kind})
	}
	g.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
}

// genReassignments, in half of the multi-broker runs, adds a client that repeatedly reassigns
// partitions.
func (g *generator) genReassignments() {
	rnd := g.sequence(rng.StreamReassignments)
	if g.Brokers() == 1 || g.profile.fast || !rnd.oneIn(2) {
		return
	}
	interval := rnd.between(500*time.Millisecond, 10*time.Second)
	for _, topic := range g.Topics {
		q := plan.Inquiry{Topic: topic}
		for at := range g.randomTimes(rnd, interval) {
			q.Requests = append(q.Requests, plan.Action{ID: uint64(len(q.Requests)), At: at, Kind: "reassign"})
		}
		if len(q.Requests) > 0 {
			g.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
		}
	}
}

// genRacingAdmins, in some runs, adds two admin clients that change the same topic at nearly the
// same times.
func (g *generator) genRacingAdmins() {
	rnd := g.sequence(rng.StreamRacingAdmins)
	if g.profile.fast || !rnd.oneIn(2) {
		return
	}
	interval, acts := rnd.between(500*time.Millisecond, 4*time.Second), plan.TopicRequests()
	rivals := []plan.TopicAdmin{{ID: 0, Topic: "contested"}, {ID: 1, Topic: "contested"}}
	for at := range g.randomTimes(rnd, interval) {
		for i := range rivals {
			r := &rivals[i]
			act := plan.TopicRequest{ID: uint64(len(r.Requests)), At: at, Kind: acts[rnd.below(uint64(len(acts)))]}
			if rnd.oneIn(2) {
				act.At += rnd.upTo(20 * time.Millisecond)
			}
			r.Requests = append(r.Requests, act)
		}
	}
	for _, r := range rivals {
		g.addClient(plan.Client{TopicAdmins: []plan.TopicAdmin{r}})
	}
}

// genTopicModel, in some runs, adds a client that alters, writes and queries a topic of its own and
// predicts every response. It requires a single broker that never loses acknowledged records.
func (g *generator) genTopicModel() {
	rnd := g.sequence(rng.StreamTopicModel)
	if g.profile.fast || g.Brokers() > 1 || g.Value("durability") == "replicated" || nemesis.CorruptsOnlyCopy(g.Plan) ||
		!g.profile.topicModel && rnd.oneIn(4) {
		return
	}
	steps, interval := plan.TopicOwnerSteps(), rnd.between(50*time.Millisecond, 800*time.Millisecond)
	solo := plan.TopicOwner{Topic: "alone"}
	for at := range g.randomTimes(rnd, interval) {
		kind := steps[rnd.below(uint64(len(steps)))]
		if rnd.oneIn(3) {
			kind = "write"
		}
		solo.Steps = append(solo.Steps, plan.Action{ID: uint64(len(solo.Steps)), At: at, Kind: kind})
	}
	g.addClient(plan.Client{TopicOwners: []plan.TopicOwner{solo}})
}
