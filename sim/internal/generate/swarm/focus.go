package swarm

import (
	"slices"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// focus is a situation that a seed is steered toward. Some bugs need several conditions at once: a
// power loss during a multi-block commit, a crash while the journal wraps around during a
// checkpoint, or a power loss after a failed segment sync. Independent choices rarely combine them,
// so some seeds with one broker get a focus in addition to everything else.
type focus uint8

const (
	noFocus focus = iota
	// focusTornCommits has multi-block batches, a slow device, and power loss during commits.
	focusTornCommits
	// focusJournalWraparound has a small journal that wraps quickly, and repeated crashes during
	// checkpoints.
	focusJournalWraparound
	// focusFailedSyncs has failing syncs of segment files, followed by power loss.
	focusFailedSyncs
	// focusSlowCheckpoints has the journal advance during a slow checkpoint, and a crash before it
	// completes.
	focusSlowCheckpoints
	// focusColdReads has consumers seek to records that are no longer in memory.
	focusColdReads
	// focusFullJournal has multi-partition produce requests that block on a full journal between
	// two partitions.
	focusFullJournal
	numFocuses
)

// chooseFocus chooses the seed's focus. A focus has its own streams, so it affects no other choice.
func (g *generator) chooseFocus(noFaults bool, brokers int) focus {
	rnd := g.sequence(rng.StreamFocus)
	f := focus(1 + rnd.below(uint64(numFocuses)-1))
	switch {
	case !rnd.oneIn(4) && !g.emphasis.hasFocus, g.profile.fast, brokers > 1, g.profile.smallJournal, noFaults && f != focusColdReads && f != focusFullJournal, g.profile.reliableDisks && f == focusFailedSyncs:
		return noFocus
	}
	return f
}

// focusConfigs sets the configs that the focus needs.
func (g *generator) focusConfigs() {
	switch g.focus {
	case noFocus:
	case focusTornCommits:
		g.Set("durability", "fsync")
		g.Set("journal.max.bytes", "4194304")
		g.Set("journal.segment.bytes", "262144")
		g.Set("journal.commit.max.bytes", "131072")
		g.Set("message.max.bytes", "65536")
	case focusJournalWraparound, focusFailedSyncs:
		g.Set("durability", "fsync")
		g.Set("journal.max.bytes", "1048576")
		g.Set("journal.segment.bytes", "65536")
		g.Set("journal.checkpoint.bytes", "65536")
	case focusSlowCheckpoints: // each checkpoint frees several segments
		g.Set("durability", "fsync")
		g.Set("journal.max.bytes", "4194304")
		g.Set("journal.segment.bytes", "65536")
		g.Set("journal.checkpoint.bytes", "262144")
		g.Set("message.max.bytes", "32768")
	case focusFullJournal:
		g.Set("journal.max.bytes", "1048576")
		g.Set("journal.segment.bytes", "65536")
	case focusColdReads:
		g.Set("arena.max.bytes", "1048576")
		g.Set("journal.max.bytes", "1048576")
	}
}

// focusDisks slows down syncs, so that faults can hit them.
func (g *generator) focusDisks() {
	if g.focus != focusTornCommits && g.focus != focusJournalWraparound && g.focus != focusFullJournal {
		return
	}
	for i := range g.Disks {
		g.Disks[i].Sync = max(g.Disks[i].Sync, 2*time.Millisecond)
		if g.focus == focusTornCommits && g.Disks[i].Strictness == simdisk.Ordered && i%2 == 0 {
			g.Disks[i].Strictness = simdisk.PosixMin
		}
	}
}

// focusBuggifyPoints enables the buggify points that the focus needs.
func (g *generator) focusBuggifyPoints() {
	var sites []simhook.BuggifyPoint
	switch g.focus {
	case focusJournalWraparound:
		sites = []simhook.BuggifyPoint{simhook.BuggifyCheckpoint, simhook.BuggifyYieldInLogScan}
	case focusColdReads:
		sites = []simhook.BuggifyPoint{simhook.BuggifyArenaDrop, simhook.BuggifyColdDrop}
	case focusFullJournal:
		sites = []simhook.BuggifyPoint{simhook.BuggifyYieldInRequest}
	case noFocus, focusTornCommits, focusSlowCheckpoints, focusFailedSyncs:
	}
	for _, site := range sites {
		if name := site.String(); !slices.Contains(g.Chances, name) {
			g.Chances = append(g.Chances, name)
		}
	}
}

// focusFaults adds the faults of the focus.
func (g *generator) focusFaults() {
	rnd := g.sequence(rng.StreamFocusFaults)
	often := rnd.between(700*time.Millisecond, 3*time.Second)
	if g.focus == focusTornCommits { // few power losses keep both ends of a commit and drop its middle
		often /= 2
	}
	for i := range g.Brokers() {
		id := int32(i + 1)
		switch g.focus {
		case noFocus, focusColdReads, focusFullJournal:
		case focusTornCommits:
			repeatFocusFault(g, often, id, func(rnd *sequence, f *nemesis.CrashAtOperation) {
				f.Operation, f.Point, f.Skips = "large-commit", nemesis.During, rnd.below(nemesis.MaxOperations)
				f.Timeout, f.Down, f.CutsPower = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4), !rnd.oneIn(5)
				g.addFault(f)
			})
		case focusJournalWraparound:
			repeatFocusFault(g, often, id, func(rnd *sequence, f *nemesis.CrashAtOperation) {
				f.Operation = []string{"checkpoint-sync", "checkpoint-sync", "checkpoint-write", "segment-name"}[rnd.below(4)]
				f.Point, f.CutsPower = nemesis.Point(rnd.below(3)), !rnd.oneIn(3)
				// kill, leaving data in the page cache, then cut power during recovery
				if !f.CutsPower || f.Operation == "checkpoint-sync" {
					f.Twice, f.CutsPower = true, false
				}
				f.Timeout, f.Down = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4)
				g.addFault(f)
			})
		case focusSlowCheckpoints:
			repeatFocusFault(g, 2*often, id, func(rnd *sequence, f *nemesis.CrashAtOperation) {
				f.Operation, f.Point = "slow-checkpoint", nemesis.Point(rnd.below(2))
				f.Timeout, f.Down, f.CutsPower = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4), rnd.oneIn(2)
				g.addFault(f)
			})
		case focusFailedSyncs:
			repeatFocusFault(g, often, id, func(_ *sequence, f *nemesis.FailedSync) {
				f.Files = "*.log"
				g.addFault(f)
			})
			repeatFocusFault(g, 3*often, id, func(rnd *sequence, f *nemesis.PowerLoss) {
				f.Down = rnd.upTo(planinfo.MaxDowntime / 4)
				g.addFault(f)
			})
		}
	}
	g.sortAndNumberFaults()
}

// repeatFocusFault is repeatFault with the random stream that is reserved for focus faults.
func repeatFocusFault[F nemesis.Fault](g *generator, interval time.Duration, broker int32, draw func(*sequence, F)) {
	rnd := g.sequenceAt(rng.StreamFocusFaults, (nemesis.Key(*new(F))+1)<<48|uint64(broker)<<32)
	for at := range g.randomTimes(rnd, interval) {
		draw(rnd, nemesis.Make[F](on(broker, at)))
	}
}

// focusClients adds the workload of the focus.
func (g *generator) focusClients() {
	rnd := g.sequence(rng.StreamFocusClients)
	c := plan.Client{ID: uint64(len(g.Clients)), FetchVersion: 13}
	switch g.focus {
	case noFocus:
		return
	case focusColdReads:
		for i := range g.Clients {
			for k := range g.Clients[i].Consumers {
				g.Clients[i].Consumers[k].SeekOneIn = 1 + rnd.below(3)
			}
		}
		reader := g.genConsumer(rnd)
		reader.SeekOneIn, reader.WaitMax, reader.BytesMin = 1+rnd.below(2), 200*time.Millisecond, 1
		c.Consumers = append(c.Consumers, reader)
	case focusFullJournal:
		g.genJournalFillingClients(rnd)
		return
	case focusTornCommits, focusJournalWraparound, focusSlowCheckpoints, focusFailedSyncs:
		p := g.genProducer(rnd, 1, 0)
		w := producerLoad{interval: rnd.between(30*time.Millisecond, 120*time.Millisecond), maxRecords: 1 + rnd.below(3)}
		w.maxValueBytes = (6_000 + rnd.below(7_000)) / w.maxRecords
		switch g.focus {
		case focusTornCommits:
			w.maxValueBytes *= 3
		case focusSlowCheckpoints:
			w.maxValueBytes *= 2
		}
		p.Idempotent, p.Acks = true, -1
		g.genSends(rnd, &p, w, g.Virtual)
		c.Producers = append(c.Producers, p)
	}
	g.Clients = append(g.Clients, c)
}

// genJournalFillingClients adds clients whose multi-partition requests together fill the journal.
func (g *generator) genJournalFillingClients(rnd *sequence) {
	if !g.isMultiPartition() {
		return
	}
	for range 3 {
		c, first := plan.Client{Linger: rnd.between(time.Millisecond, 10*time.Millisecond)}, g.genProducer(rnd, 1, 0)
		first.Idempotent, first.Acks = false, -1
		w := producerLoad{interval: rnd.between(30*time.Millisecond, 120*time.Millisecond), maxRecords: 1, maxValueBytes: 6_000 + rnd.below(7_000)}
		for i := range g.scale.partitions {
			p := first
			p.ID, p.Partition = uint64(i), int32(i)
			g.genSends(rnd, &p, w, g.Virtual/2)
			c.Producers = append(c.Producers, p)
		}
		g.addClient(c)
	}
}
