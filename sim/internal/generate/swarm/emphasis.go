package swarm

import "barnabas/sim/internal/generate/rng"

// emphasis is what the profile swarm adds to the choices that all profiles share. Most rules concern
// clusters and coordinators, and independent choices with small odds rarely combine those with
// compaction and tiering. It is zero for other profiles.
type emphasis struct {
	isCluster     bool // three nodes instead of one, which is the cheapest cluster with all rules
	hasFocus      bool // of a single broker
	checksGarbage bool

	transactions, consumerGroup, shareGroup, streamsGroup bool
	compactedTopic, tieredTopics                          bool

	// These pay for the others. Plain clients repeat the same few paths, and idle followers that fetch
	// every 10 ms cause most events of the slowest seeds.
	hasFewClients bool
	fetchesLess   bool
}

// maxEmphasizedNodes is the largest cluster that gets further workloads. Larger ones would be the
// slowest seeds, and are there for the rules of the quorum.
const maxEmphasizedNodes = 4

// chooseEmphasisOnClusters makes half of the seeds that would have one broker a cluster.
func (g *generator) chooseEmphasisOnClusters(isSwarm bool) {
	g.emphasis.isCluster = isSwarm && g.sequenceAt(rng.StreamEmphasis, 1<<32).oneIn(2)
}

// chooseEmphasis gives a quarter of the seeds most features, and half of them some. The others keep
// the few workloads under which the mistakes of an idle broker show.
func (g *generator) chooseEmphasis(isSwarm bool, brokers int) {
	if !isSwarm {
		return
	}
	e, rnd := &g.emphasis, g.sequence(rng.StreamEmphasis)
	percent, isLarge := pick[uint64](rnd, 0, 45, 45, 85), brokers > maxEmphasizedNodes
	e.hasFewClients, e.fetchesLess = brokers > 1 && (percent > 0 || isLarge), brokers > 3 || !rnd.oneIn(8)
	if g.compound.losesTieredReplicas { // few faults slow its clients down, so it would be among the slowest seeds
		e.hasFewClients = true
		return
	}
	if isLarge {
		return
	}
	has := func() bool { return rnd.below(100) < percent }
	e.hasFocus, e.checksGarbage = rnd.oneIn(3), rnd.oneIn(3)
	e.transactions, e.consumerGroup, e.compactedTopic = has(), has(), has()
	e.tieredTopics, e.shareGroup, e.streamsGroup = has() && !rnd.oneIn(3), has() && rnd.oneIn(2), has() && rnd.oneIn(3)
}

// genEmphasisConfigs sets the configs that the emphasis needs, once the durability is chosen.
func (g *generator) genEmphasisConfigs() {
	if g.emphasis.fetchesLess && g.Value("replica.fetch.wait.max.ms") == "10" {
		g.Set("replica.fetch.wait.max.ms", "250")
	}
	// Under replicated, the compacted topic would rule out power losses.
	if !g.emphasis.compactedTopic || g.Value("durability") == "replicated" {
		return
	}
	if g.Value("log.cleaner.backoff.ms") != "50" {
		g.Set("log.cleaner.backoff.ms", "500")
	}
	g.Set("producer.id.expiration.ms", "86400000")
}
