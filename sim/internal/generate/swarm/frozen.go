package swarm

import (
	"cmp"
	"strconv"
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// The profile frozen has crashes, power losses, clean stops and network partitions, in lean plans.
// Its plans never change, so that its failure rate is comparable between releases. It therefore
// shares nothing with the other profiles but the type sequence, and spells out every list that it
// chooses from. TestFrozenPlansNeverChange pins its output.

// frozenGenerator builds one plan of the profile frozen.
type frozenGenerator struct {
	*plan.Plan
	rnd *sequence
}

func generateFrozen(o Options) *plan.Plan {
	g := frozenGenerator{
		Plan: &plan.Plan{Seed: o.Seed, Virtual: o.Virtual, Lean: true, Topics: []string{"topic-0"}},
		rnd:  &sequence{random: rng.ForSeed(o.Seed), stream: rng.StreamFrozen},
	}
	for range cmp.Or(o.Brokers, pick(g.rnd, 3, 3, 3, 3, 1)) {
		g.Disks = append(g.Disks, simdisk.Profile{
			Strictness: pick(g.rnd, simdisk.Ordered, simdisk.PosixMin, simdisk.Adversarial),
			Call:       4 * time.Microsecond, Read: 60 * time.Microsecond,
			Sync:                g.rnd.between(100*time.Microsecond, 3*time.Millisecond),
			BytesPerMicrosecond: 400, Jitter: 100, SlowOneIn: 50, SlowFactor: 8,
		})
	}
	g.genConfigs()
	for _, s := range o.Overrides {
		g.Set(s.Name, s.Value)
	}
	for range cmp.Or(o.Clients, 2) {
		g.genClient()
	}
	switch g.rnd.below(8) {
	case 0:
		g.genTransactionalProducer()
	case 1:
		g.genGroup()
	}
	g.genFaults()
	return g.Plan
}

// genConfigs chooses small files and short timeouts, so that a short run recycles its journal, rolls
// segments and has several elections.
func (g frozenGenerator) genConfigs() {
	choose := func(name string, values ...int) { g.Set(name, strconv.Itoa(pick(g.rnd, values...))) }
	g.Set("durability", pick(g.rnd, "fsync", "fsync", "replicated"))
	choose("num.partitions", 1)
	choose("message.max.bytes", 16<<10)
	choose("journal.segment.bytes", 64<<10)
	choose("journal.max.bytes", 1<<20, 4<<20)
	choose("journal.checkpoint.bytes", 64<<10, 256<<10)
	choose("journal.commit.max.bytes", 8<<10, 32<<10)
	choose("arena.max.bytes", 1<<20)
	choose("arena.chunk.bytes", 64<<10)
	choose("large.append.bytes", 1, 2000, 64<<10)
	choose("internal.log.segment.bytes", 16<<10, 1<<30)
	choose("scrub.bytes.per.second", 0)
	choose("offsets.topic.num.partitions", 1)
	choose("transaction.state.log.num.partitions", 1)
	choose("group.initial.rebalance.delay.ms", 0)
	choose("group.min.session.timeout.ms", 1000)
	choose("metadata.log.max.record.bytes.between.snapshots", 3000, 20<<20)
	if g.Brokers() == 1 {
		return
	}
	choose("min.insync.replicas", 1, 2, 2)
	choose("controller.quorum.fetch.timeout.ms", 500, 1000)
	choose("controller.quorum.election.timeout.ms", 300)
	choose("broker.session.timeout.ms", 1000, 1500)
	choose("broker.heartbeat.interval.ms", 250)
	choose("replica.lag.time.max.ms", 1000, 2000)
	choose("replica.fetch.backoff.ms", 100)
	choose("leader.imbalance.check.interval.seconds", 2, 300)
}

// times returns random times until the end of the run, with the mean interval. The first is 0.
func (g frozenGenerator) times(interval time.Duration) (all []time.Duration) {
	for at := time.Duration(0); at < g.Virtual; at += time.Microsecond + g.rnd.upTo(2*interval) {
		all = append(all, at)
	}
	return all
}

// genClient adds a client with a producer. Every other client also has a consumer.
func (g frozenGenerator) genClient() {
	c := plan.Client{ID: uint64(len(g.Clients)), FetchVersion: pick[int16](g.rnd, 11, 13, 17)}
	p := plan.Producer{
		Topic: g.Topics[0], Idempotent: c.ID == 0 || g.rnd.oneIn(2), Acks: -1, Version: pick[int16](g.rnd, 8, 9, 12),
	}
	for i, at := range g.times(400 * time.Millisecond) {
		bytes := pick[uint64](g.rnd, 50, 50, 500, 4000) // the largest span several blocks, and can tear
		p.Sends = append(p.Sends, plan.Send{ID: uint64(i), At: at, Records: 1 + g.rnd.below(3), Bytes: bytes})
	}
	c.Producers = []plan.Producer{p}
	if c.ID%2 == 0 {
		c.Consumers = []plan.Consumer{{
			Topic: g.Topics[0], WaitMax: time.Second, BytesMin: 1, BytesMax: 1 << 20, Session: g.rnd.oneIn(2),
		}}
	}
	g.Clients = append(g.Clients, c)
}

func (g frozenGenerator) genTransactionalProducer() {
	t := plan.Transactor{UsesV2: g.rnd.oneIn(2), Timeout: 3 * time.Second}
	for i, at := range g.times(time.Second) {
		outcome := pick(g.rnd, "commit", "commit", "commit", "abort", "replace")
		t.Transactions = append(t.Transactions, plan.Action{ID: uint64(i), At: at, Kind: outcome})
	}
	g.Clients = append(g.Clients, plan.Client{
		ID: uint64(len(g.Clients)), FetchVersion: 13, Transactors: []plan.Transactor{t},
	})
}

func (g frozenGenerator) genGroup() {
	c := plan.Client{ID: uint64(len(g.Clients)), FetchVersion: 13}
	for id := range uint64(2) {
		c.Members = append(c.Members, plan.Member{
			ID: id, Group: "group", Topic: g.Topics[0], Protocol: "classic-new",
			Session: 3 * time.Second, Rebalance: 3 * time.Second,
		})
	}
	g.Clients = append(g.Clients, c)
}

// genFaults generates faults that are mostly short, so that writes are acknowledged between them.
// Each begins just after a send, while the batch is being written or replicated.
func (g frozenGenerator) genFaults() {
	interval := pick(g.rnd, 1250*time.Millisecond, 2*time.Second)
	if g.Brokers() == 1 {
		interval /= 2
	}
	next := interval
	for _, send := range g.Clients[0].Producers[0].Sends {
		at := send.At + g.rnd.between(100*time.Microsecond, 10*time.Millisecond)
		if at < next || at >= g.Virtual {
			continue
		}
		f := nemesis.Encode(g.chooseFault())
		f.ID, f.At = uint64(len(g.Faults)+1), at
		g.Faults = append(g.Faults, f)
		next = at + g.rnd.upTo(2*interval)
	}
}

func (g frozenGenerator) chooseFault() nemesis.Fault {
	kinds := []string{"crash", "crash", "power", "power", "stop", "blackout"}
	if g.Brokers() > 1 {
		kinds = append(kinds, "split", "split", "depose")
	}
	kind := pick(g.rnd, kinds...)
	h := nemesis.Header{Broker: int32(1 + g.rnd.below(uint64(g.Brokers())))}
	down := g.rnd.upTo(pick(g.rnd, 50*time.Millisecond, 50*time.Millisecond, 50*time.Millisecond, 2*time.Second))
	switch kind {
	case "split":
		return &nemesis.Partition{
			Header: h, For: g.rnd.between(200*time.Millisecond, 3*time.Second),
			Peers:      pick(g.rnd, plan.FromAll, plan.FromBrokers, plan.FromOne, plan.FromController),
			Directions: pick(g.rnd, machine.BothWays, machine.BothWays, machine.OnlyOut, machine.OnlyIn),
		}
	case "depose":
		return &nemesis.DeposedLeader{
			For: g.rnd.between(1500*time.Millisecond, 3*time.Second), CrashMicros: g.rnd.below(20_000),
			Restart: nemesis.Restart{Down: down, CutsPower: g.rnd.oneIn(2)},
		}
	case "blackout":
		return &nemesis.Blackout{Down: down}
	case "stop":
		return &nemesis.Stop{Header: h, Restart: nemesis.Restart{Down: down, CutsPower: g.rnd.oneIn(2)}}
	case "power":
		return &nemesis.PowerLoss{Header: h, Down: down}
	}
	return &nemesis.Crash{Header: h, Down: down}
}
