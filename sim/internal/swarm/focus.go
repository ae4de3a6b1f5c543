package swarm

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Some bugs need several things at once: commits of many blocks and a power loss within one; a journal that goes round while a
// checkpoint is on its way, and a crash there; a sync of a partition's file that fails, and then the power. A seed that draws
// each by itself seldom has them together, so one seed in four is aimed at one such situation, besides everything else it is.
type focus uint8

const (
	noFocus focus = iota
	// focusTornCommits: batches of several blocks, a device that takes its time, and power that goes within commits.
	focusTornCommits
	// focusJournalWraparound: a small journal that goes round fast, and crashes where checkpoints are written, one after another.
	focusJournalWraparound
	// focusFailedSyncs: partition files whose syncs fail, and power that goes after that.
	focusFailedSyncs
	// focusSlowCheckpoints: a journal that goes on while a checkpoint is being written, and a crash before it is.
	focusSlowCheckpoints
	// focusColdReads: readers that begin anywhere, of records that are no longer in memory.
	focusColdReads
	// focusFullJournal: a journal that is full at times, and requests for several partitions that wait for it between two of them.
	focusFullJournal
	numFocuses
)

// chooseFocus draws what the seed is aimed at. It changes no other draw: what it adds has streams of its own.
func (g *generator) chooseFocus(noFaults bool, brokers int) focus {
	rnd := g.sequence(rng.StreamFocus)
	f := focus(1 + rnd.below(uint64(numFocuses)-1))
	switch {
	case !rnd.oneIn(4), g.profile.fast, brokers > 1, g.profile.smallJournal, noFaults && f != focusColdReads && f != focusFullJournal, g.profile.reliableDisks && f == focusFailedSyncs:
		return noFocus
	}
	return f
}

// focusConfigs sets what the situation needs.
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
	case focusSlowCheckpoints: // which free several segments each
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

// focusDisks has devices take long enough to be met at work.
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

// focusBuggifyPoints turns the rare paths on that belong to the situation.
func (g *generator) focusBuggifyPoints() {
	var sites []env.BuggifyPoint
	switch g.focus {
	case focusJournalWraparound:
		sites = []env.BuggifyPoint{env.BuggifyCheckpoint, env.BuggifyYieldInLogScan}
	case focusColdReads:
		sites = []env.BuggifyPoint{env.BuggifyArenaDrop, env.BuggifyColdDrop}
	case focusFullJournal:
		sites = []env.BuggifyPoint{env.BuggifyYieldInRequest}
	case noFocus, focusTornCommits, focusSlowCheckpoints, focusFailedSyncs:
	}
	for _, site := range sites {
		if name := site.String(); !slices.Contains(g.Chances, name) {
			g.Chances = append(g.Chances, name)
		}
	}
}

// focusFaults adds the faults of the situation.
func (g *generator) focusFaults() {
	rnd := g.sequence(rng.StreamFocusFaults)
	often := rnd.between(700*time.Millisecond, 3*time.Second)
	if g.focus == focusTornCommits { // few cuts leave both ends of a commit and not its middle
		often /= 2
	}
	for i := range g.Brokers() {
		id := int32(i + 1)
		switch g.focus {
		case noFocus, focusColdReads, focusFullJournal:
		case focusTornCommits:
			g.repeatFocusFault(often, plan.Aim, id, func(rnd *sequence, f plan.Fault) {
				f.How, f.Number = "large-commit", 2+3*rnd.below(3) // while the first, second or third of them is written
				f.For, f.Down, f.Flag = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4), !rnd.oneIn(5)
				g.addFault(f)
			})
		case focusJournalWraparound:
			g.repeatFocusFault(often, plan.Aim, id, func(rnd *sequence, f plan.Fault) {
				f.How = []string{"checkpoint-sync", "checkpoint-sync", "checkpoint-write", "segment-name"}[rnd.below(4)]
				f.Number, f.Flag = 1+rnd.below(3), !rnd.oneIn(3)
				if !f.Flag || f.How == "checkpoint-sync" { // what the process leaves in memory, and then the power at the next start
					f.Number, f.Flag = f.Number+9, false
				}
				f.For, f.Down = targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4)
				g.addFault(f)
			})
		case focusSlowCheckpoints:
			g.repeatFocusFault(2*often, plan.Aim, id, func(rnd *sequence, f plan.Fault) {
				f.How, f.Number, f.For, f.Down, f.Flag = "slow-checkpoint", 1+rnd.below(2), targetedCrashTimeout, rnd.upTo(planinfo.MaxDowntime/4), rnd.oneIn(2)
				g.addFault(f)
			})
		case focusFailedSyncs:
			g.repeatFocusFault(often, plan.FailSync, id, func(_ *sequence, f plan.Fault) {
				f.Files = "*.log"
				g.addFault(f)
			})
			g.repeatFocusFault(3*often, plan.Power, id, func(rnd *sequence, f plan.Fault) {
				f.Down = rnd.upTo(planinfo.MaxDowntime / 4)
				g.addFault(f)
			})
		}
	}
	g.sortAndNumberFaults()
}

// repeatFocusFault is happen with keys of the focus's own.
func (g *generator) repeatFocusFault(interval time.Duration, kind plan.Kind, broker int32, draw func(rnd *sequence, f plan.Fault)) {
	rnd := g.sequenceAt(rng.StreamFocusFaults, uint64(kind+1)<<48|uint64(broker)<<32)
	for at := rnd.upTo(2 * interval); at < g.Virtual; at += time.Microsecond + rnd.upTo(2*interval) {
		draw(rnd, plan.Fault{At: at, Kind: kind, Broker: broker})
	}
}

// focusClients adds the work of the situation.
func (g *generator) focusClients() {
	rnd := g.sequence(rng.StreamFocusClients)
	c := plan.Client{ID: uint64(len(g.Clients)), FetchVersion: 13}
	switch g.focus {
	case noFocus:
		return
	case focusColdReads:
		for i := range g.Clients {
			for k := range g.Clients[i].Consumers {
				g.Clients[i].Consumers[k].Wanders = 1 + rnd.below(3)
			}
		}
		reader := g.genConsumer(rnd)
		reader.Wanders, reader.WaitMax, reader.BytesMin = 1+rnd.below(2), 200*time.Millisecond, 1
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

// genJournalFillingClients adds clients whose requests are for several partitions, and large enough to fill the journal together.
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
