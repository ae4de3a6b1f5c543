package nemesis

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// The variants of CallSites.
const (
	SiteError    = "error"     // the operation fails, and so may the retries of a read
	SiteShortage = "shortage"  // file descriptors or disk space run out
	SiteDelay    = "delay"     // the operation is slow, so other tasks change what its caller has read
	SiteCrash    = "crash"     // the process dies or the power fails, during the operation or just after it
	SiteAnyError = "any-error" // the operation returns any error that package env documents for it
)

// SiteDelayed is the trigger of faults that wait until CallSites or Stretch delays something.
const SiteDelayed = "call-site-" + SiteDelay

// CallSites chooses among the places from which brokers call their disks, and disrupts each chosen
// place once. A fault that is timed by the clock nearly always hits a journal commit, whereas here
// the rename that ends a repair is just as likely. A later CallSites replaces an earlier one.
type CallSites struct {
	Header
	Variant string `plan:"Subkind"`
	For     time.Duration
	OneIn   int           `plan:"Number"`
	Delay   time.Duration // bounds each delay, shortage and downtime

	sites   callSiteTable
	hits    map[*callSite]siteHit
	listens int // the calls of Listen so far
}

// siteHit says where and until when the calls from a chosen site keep failing.
type siteHit struct {
	broker *machine.Broker
	until  task.Instant
}

// Effect implements Fault. The budget is asked again at each site, which also records the disruption.
func (f *CallSites) Effect() Effect {
	switch f.Variant {
	case SiteError:
		return Effect{Harm: budget.MayFence | budget.FailsSync}
	case SiteShortage:
		return Effect{Harm: budget.MayFence | budget.FillsDisk}
	case SiteAnyError:
		return Effect{Harm: budget.MayFence | budget.FailsSync | budget.FillsDisk}
	case SiteCrash:
		return Effect{Harm: budget.EndsProcess | budget.DropsUnsynced}
	}
	return Effect{}
}

func (f *CallSites) inject(n *Nemesis, _ *machine.Broker) {
	n.callSites, f.hits = f, make(map[*callSite]siteHit)
}

func (f *CallSites) end() task.Instant { return task.Instant(f.At + f.For) }

// OnNewCallSites calls visit when the disks get their first operation from a place in the code. A fault
// that visit injects applies to that operation. It is for clusters that have no Nemesis.
func OnNewCallSites(disks []*simdisk.Machine, isActive func() bool, visit func(disk int, kind simdisk.Kind)) {
	var sites callSiteTable
	for i, disk := range disks {
		disk.Intercept = func(kind simdisk.Kind, _ string) time.Duration {
			if isActive() && sites.Visit(allFrames).Calls == 1 {
				visit(i, kind)
			}
			return 0
		}
	}
}

// interceptDisk subjects a new machine to CallSites, to Stretch, and to a ThrottledDisk that spares reads.
func (n *Nemesis) interceptDisk(b *machine.Broker) {
	b.Disk.Intercept = func(kind simdisk.Kind, path string) (delay time.Duration) {
		if simdisk.Kinds(simdisk.Syncs).Has(kind) {
			delay = b.WriteDelay()
		}
		if f := n.callSites; f != nil && n.Now() < f.end() && !n.Healed && !b.IsZombie && n.Clone == nil {
			delay += f.onOperation(n, b, kind)
		}
		if n.stretch != nil {
			delay += n.delayOf(b, allFrames, []byte("/"+path+"/"), excuse.SlowDisk, b.Place())
		}
		return delay
	}
}

// The keys of a site's random choices.
const (
	keyChosen = iota
	keyCall
	keyDuration
	keyEffect
	keyRepeats
	numSiteKeys
)

// onOperation returns the delay of the operation that is being submitted.
func (f *CallSites) onOperation(n *Nemesis, b *machine.Broker, kind simdisk.Kind) time.Duration {
	site := f.sites.Visit(allFrames)
	random := func(bound, key int) int { return n.random(bound, f, uint64(site.Number*numSiteKeys+key)) }
	// A rare site may have only one call, but the first call of a frequent one finds little state.
	calls := [...]int{1, 1, 1, 1, 1, 1, 2, 8}
	if random(f.OneIn, keyChosen) != 0 || site.Calls < calls[random(len(calls), keyCall)] {
		return 0
	}
	hit, wasHit := f.hits[site]
	isOver := wasHit && (hit.broker != b || n.Now() >= hit.until)
	if isOver || n.budget.Admit(f.Effect().Harm) != "" {
		return 0
	}
	duration := min(f.Delay>>random(4, keyDuration), f.end().Sub(n.Now()))
	if !wasHit {
		isRetried := f.Variant == SiteShortage || f.Variant == SiteError && kind == simdisk.OpReadAt
		if isRetried && random(2, keyRepeats) == 0 {
			hit = siteHit{b, n.Now().Add(duration)}
		}
		f.hits[site] = hit
		n.Probe("call-site-" + f.Variant)
		n.TraceFault(fmt.Sprint("disk ", b.ID), fmt.Sprintf("%s at call site %d: %v", f.Variant, site.Number, kind))
	}
	switch effect := random(6, keyEffect); {
	case f.Variant == SiteDelay:
		n.CountFault("D1")
		if n.watchesProbes() {
			n.OnEvent(b, SiteDelayed)
		}
		b.RecordCause(excuse.SlowDisk, n.Now().Add(duration))
		return duration
	case f.Variant == SiteCrash:
		// The operations in flight include this one only after this call has returned.
		b.IfStillRunning(0, func() {
			delay := max(b.Disk.BusyUntil().Sub(n.Now()), 0) * time.Duration(effect%2)
			n.crashLater(b, delay, Restart{Down: duration, CutsPower: effect >= 2}, "crashed-at-operation")
		})
	case f.Variant == SiteAnyError:
		rules := documentedFailures(kind)
		f.failAsDocumented(n, b, rules[random(len(rules), keyEffect)])
	case f.Variant == SiteError:
		f.failOperation(n, b, simdisk.Rule{Effect: simdisk.FailBefore + simdisk.Effect(effect%2)})
	case simdisk.Kinds(simdisk.Descriptors).Has(kind) && (kind != simdisk.OpOpen || effect >= 2):
		f.failOperation(n, b, simdisk.Rule{Effect: simdisk.FailBefore, Error: env.ErrTooManyFiles})
	case !wasHit && simdisk.Kinds(simdisk.Changes).Has(kind):
		b.RecordCause(excuse.DiskFull, n.Now().Add(duration))
		b.Disk.Fill(n.Now().Add(duration), 0)
	}
	return 0
}

// failOperation applies the rule to the operation that is being submitted.
func (f *CallSites) failOperation(n *Nemesis, b *machine.Broker, rule simdisk.Rule) {
	rule.Times, rule.Until = 1, n.Now()+1
	b.RecordCause(excuse.DiskError, n.Now())
	n.addDiskError(b, b.Disk.Inject(rule))
	n.states[b].failedCallSite = f
}

// limitDowntime restarts a broker soon after it has failed at a call site, so that a run reaches many.
func (n *Nemesis) limitDowntime(b *machine.Broker, down time.Duration) time.Duration {
	f := n.states[b].failedCallSite
	if f == nil {
		return down
	}
	n.states[b].failedCallSite = nil
	return down % (f.Delay + 1)
}
