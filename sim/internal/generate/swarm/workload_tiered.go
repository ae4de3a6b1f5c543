package swarm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simstore"
)

// genTieredStorage makes the topics of the other workloads tiered, in some seeds of the profile
// swarm. It runs after those workloads are chosen.
func (g *generator) genTieredStorage(isSwarm, noFaults bool) {
	rnd := g.sequence(rng.StreamTiering)
	chosen := rnd.oneIn(8) && isSwarm || g.compound.isTiered || g.emphasis.tieredTopics || g.profile.operator && rnd.oneIn(3)
	if !chosen && !g.profile.tiered || strings.Contains(g.Value("log.cleanup.policy"), "compact") {
		return
	}
	if !g.require(plan.Setting{Name: "remote.log.storage.system.enable", Value: "true"}) {
		return
	}
	g.genTieredConfigs(rnd)
	g.genTieredLimits(rnd)
	g.genTieredTopics(g.sequenceAt(rng.StreamTiering, 1<<32))
	g.genRemoteReaders(g.sequenceAt(rng.StreamTiering, 2<<32))
	if rnd := g.sequenceAt(rng.StreamTiering, 3<<32); !noFaults {
		g.genStoreFaults(rnd)
		if rnd.oneIn(2) {
			g.genCrashesAtProbes(rnd, plan.TierCrashPoints())
		}
	}
	g.sortAndNumberFaults()
}

// genTieredConfigs chooses configs under which records become remote within seconds.
func (g *generator) genTieredConfigs(rnd *sequence) {
	pick := func(values ...int) int { return values[rnd.below(uint64(len(values)))] }
	set := func(name string, values ...int) { g.Set(name, strconv.Itoa(pick(values...))) }
	g.Set("remote.log.storage.url", "file:///store")
	set("remote.log.manager.task.interval.ms", 100, 500, 2000)
	set("remote.log.delete.delay.ms", 0, 500, 5000)
	set("remote.list.offsets.request.timeout.ms", 3000) // below the clients' own timeout
	if rnd.oneIn(4) {
		set("remote.log.manager.copy.max.bytes.per.second", 1<<20, 4<<20)
		set("remote.log.manager.fetch.max.bytes.per.second", 1<<20, 4<<20)
	}
	const sameAsTotal = -2
	age, bytes := pick(500, 1000, 2500, sameAsTotal), pick(1, 4096, 16384)
	if age != sameAsTotal && rnd.oneIn(2) {
		bytes = sameAsTotal
	}
	for _, local := range []struct {
		unit  string
		value int
	}{{"ms", age}, {"bytes", bytes}} {
		if total, err := strconv.Atoi(g.Value("log.retention." + local.unit)); err == nil && total >= 0 {
			local.value = min(local.value, total)
		}
		set("log.local.retention."+local.unit, local.value)
	}
	if !g.scale.largeBatches && (age == sameAsTotal || rnd.oneIn(2)) {
		set("internal.log.segment.bytes", 4096, 16384, 65536)
		g.avoidTinySegmentsOnSlowDisks()
	}
}

// genTieredLimits shrinks each knob of tiered storage in most runs.
func (g *generator) genTieredLimits(rnd *sequence) {
	for _, limit := range []simhook.Knob{simhook.KnobObjectBytes, simhook.KnobChunkBytes, simhook.KnobRemoteCache, simhook.KnobListPage} {
		if value := limit.Min() << rnd.below(5); !rnd.oneIn(3) {
			g.shrinkLimit(limit, value)
		}
	}
}

// genTieredTopics enables tiered storage on the workloads' topics, and in some runs keeps changing
// their configs. The checkers of transactions and share groups need all records, so their topics
// are never disabled.
func (g *generator) genTieredTopics(rnd *sequence) {
	topics := slices.Clone(g.Topics)
	if slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.Transactors) > 0 }) {
		topics = append(topics, planinfo.PaymentsTopic, planinfo.TotalsTopic)
	}
	if slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.ShareConsumers) > 0 }) {
		topics = append(topics, planinfo.ShareTopic)
	}
	for _, topic := range topics {
		f := &nemesis.TieringChange{Change: plan.TierEnable, Topic: topic}
		if rnd.oneIn(4) {
			f.At = rnd.upTo(g.Virtual / 2)
		}
		g.addFault(f)
	}
	if rnd.oneIn(2) {
		repeatFault(g, rnd.between(2*time.Second, 16*time.Second), 0, func(rnd *sequence, f *nemesis.TieringChange) {
			changes := append(plan.TierChanges(), plan.TierEnable)
			f.Topic, f.Change = topics[rnd.below(uint64(len(topics)))], changes[rnd.below(uint64(len(changes)))]
			if f.Change != plan.TierDisable || slices.Contains(g.Topics, f.Topic) {
				g.addFault(f)
			}
		})
	}
	// This local retention is within any retention of a recreated topic.
	tiered := []plan.Setting{
		{Name: "remote.storage.enable", Value: "true"}, {Name: "local.retention.ms", Value: "300"}, {Name: "local.retention.bytes", Value: "1"},
	}
	for i := range g.Clients {
		for k := range g.Clients[i].Churns {
			churn := &g.Clients[i].Churns[k]
			churn.Settings, churn.Consumer.RewindOneIn = append(churn.Settings, tiered...), 1+rnd.below(20)
			for n := range churn.Incarnations {
				churn.Incarnations[n].Settings = append(churn.Incarnations[n].Settings, tiered...)
			}
		}
	}
}

// genRemoteReaders adds consumers that start late and rewind, because the others rarely fall behind
// the local start offset.
func (g *generator) genRemoteReaders(rnd *sequence) {
	var c plan.Client
	for id := range 1 + rnd.below(3) {
		reader := g.genConsumer(rnd)
		reader.ID, reader.Partition = id, int32(rnd.below(uint64(max(g.scale.partitions, 1))))
		reader.WaitMax, reader.Session = min(reader.WaitMax, 5*time.Second), rnd.oneIn(2)
		reader.StartAt, reader.RewindOneIn, reader.SeekOneIn = rnd.upTo(g.Virtual), 20+rnd.below(60), 1+rnd.below(10)
		c.Consumers = append(c.Consumers, reader)
	}
	g.addClient(c)
	q := plan.Inquiry{Topic: g.Topics[rnd.below(uint64(len(g.Topics)))]}
	for at := rnd.upTo(time.Second); at < g.Virtual; at += time.Microsecond + rnd.upTo(time.Second) {
		q.Requests = append(q.Requests, plan.Action{ID: uint64(len(q.Requests)), At: at, Kind: "offsets"})
	}
	g.addClient(plan.Client{Inquiries: []plan.Inquiry{q}})
}

// maxStoreDelay bounds how long a fault delays the response to a request to the object store.
const maxStoreDelay = 30 * time.Second

// genStoreFaults enables a random subset of the object store's faults, in two of three runs.
func (g *generator) genStoreFaults(rnd *sequence) {
	kinds := slices.DeleteFunc(plan.StoreFaults(), func(string) bool { return rnd.oneIn(2) })
	if rnd.oneIn(3) || len(kinds) == 0 {
		return
	}
	repeatFault(g, rnd.between(time.Second, 12*time.Second), 0, func(rnd *sequence, f *nemesis.StoreFault) {
		f.Variant, f.For, f.OneIn = kinds[rnd.below(uint64(len(kinds)))], rnd.between(100*time.Millisecond, 12*time.Second), 1<<rnd.below(3)
		if rnd.oneIn(2) {
			f.Broker = g.anyNode(rnd)
		}
		switch f.OnRequests() {
		case simstore.Slow, simstore.Down, simstore.FailAfter:
			f.Delay = rnd.between(time.Millisecond, maxStoreDelay)
		case simstore.Late, simstore.Stale:
			f.Delay = rnd.between(100*time.Millisecond, simstore.MaxDelay)
		}
		g.addFault(f)
	})
}
