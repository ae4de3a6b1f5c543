package sim

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/internal/workload/admin"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
	"barnabas/sim/simworld"
	"barnabas/sim/story"
	"barnabas/sim/witness"
)

// violationsMax is how many violations of one kind are kept; the first is what matters.
const violationsMax = 5

// world is one run.
type world struct {
	options     Options
	weak        Weakness // of the judge, or none
	plan        *plan.Plan
	chances     [env.Sites]bool
	retention   ledger.Retention // of the plan's topics
	simulated   *simworld.World
	kernel      *kernel.Kernel  // of the simulated world
	network     *simnet.Network // of it too
	cluster     *cluster        // of worlds with several brokers, or nil
	brokers     []*broker
	formers     []*broker // whose place another machine has taken
	clones      int       // started so far
	owners      []*broker // of all, by the number of their node
	clients     []*client.Client
	clientNodes []*kernel.Node
	clientHosts []*simworld.Machine // on which they run
	altered     client.Settings     // of topics
	auditor     *client.Client
	keyed       *admin.CompactedTopic // of the compacted topic, or nil
	solos       []*admin.TopicModel
	transacting *transacting // or nil
	queueing    *queueing    // or nil
	admins      []*client.Administrator
	played      *played     // of the world of a scenario, or nil
	within      *plan.Fault // a crash that waits for its moment in a transaction, or nil
	ledger      *ledger.Ledger
	witness     *witness.Witness
	committed   map[logKey]committed
	faults      map[string]uint64
	splits      []*split
	result      Result
	log         *eventLog     // or nil
	story       *story.Teller // or nil
	healed      bool
	healedAt    task.Instant // when faults last ended, all or all but one
	broken      bool         // beyond use
	told        bool         // somebody outside the brokers reported a violation
	refused     bool         // the only broker rightly refuses to start on a damaged disk, and the run is over
	shiftMax    int64        // of any wall clock ever, in milliseconds
	shiftMin    int64        // likewise, zero or negative
	imageMemory imageMemory
	budget      budget
	positions   int64        // of all consumers together, when last looked at
	movedAt     task.Instant // when that last changed
	standing    standing
	contested   []linearizability.TopicRequest // of rivals
	meetings    meetings
	spreading   spreading
	rows        *api.Rows // of the requests that brokers serve
	codeWalks   map[reflect.Type]codeWalk
}

// Run draws a seed's plan and runs it. Options that name no world to simulate are answered with violations called BadOptions.
func Run(o Options) Result {
	if wrong := refuse(o); len(wrong) > 0 {
		return Result{Seed: o.Seed, Wall: 1, Violations: wrong}
	}
	return RunPlan(Draw(o), o)
}

// RunPlan runs a plan once, or twice, and returns what it found. Of the options those count that say how to look at it.
// Requires: Check has nothing against the plan.
func RunPlan(p *plan.Plan, o Options) Result {
	r := run(p, o)
	if o.Twice {
		if again := run(p, o); again.Digest != r.Digest {
			r.Violations = append(r.Violations, Violation{
				"DigestMismatch", "the same seed ran differently the second time", task.Instant(r.Virtual),
			})
		}
	}
	return r
}

// run runs the plan's cluster, and then its scenarios, until one of them finds something.
func run(p *plan.Plan, o Options) Result {
	began, r := wallClock(), Result{Seed: p.Seed}
	if !p.HasOnlyScenarios() {
		r = runCluster(p, o)
	}
	for _, one := range p.Scenarios {
		if len(r.Violations) == 0 && o.Weakness == "" { // a weakness shows only if no other check steps in
			of := play(one, o)
			r.add(&of)
			if p.HasOnlyScenarios() { // else idle hours of a scenario would hide how fast the cluster was simulated
				r.Virtual += of.Virtual
			}
		}
	}
	r.Wall = max(wallClock().Sub(began), 1)
	return r
}

// newWorld returns a world without machines.
func newWorld(p *plan.Plan, o Options) *world {
	weak := weaknessOf(o.Weakness)
	p = weak.weaken(p)
	simulated := simworld.New(rng.ForSeed(p.Seed))
	w := &world{
		options: o, weak: weak, plan: p, simulated: simulated, kernel: simulated.Kernel, network: simulated.Network, retention: retentionOf(p),
		committed: make(map[logKey]committed), faults: make(map[string]uint64), result: Result{Seed: p.Seed}, meetings: newMeetings(),
		rows: api.NewRows(), codeWalks: make(map[reflect.Type]codeWalk),
	}
	w.ledger = ledger.New(w.judge, w.wallMax)
	w.ledger.Memory = planinfo.ProducerIDExpiration(p)
	w.ledger.ByBroker, w.ledger.Packs = p.Value("log.message.timestamp.type") == "LogAppendTime", p.Value("compression.type") != ""
	w.witness = witness.New(w.kernel.Now)
	if o.Costs {
		w.spreading.last = make(map[logKey]appended)
	}
	w.budget = newBudget(p)
	return w
}

// runCluster runs the brokers, clients and faults of a plan.
func runCluster(p *plan.Plan, o Options) Result {
	w := newWorld(p, o)
	w.build()
	end := task.Instant(0).Add(p.Virtual)
	w.runUntil(end)
	if w.cluster != nil {
		w.cluster.goOnWithout()
		end = w.kernel.Now()
	}
	w.heal()
	w.settle(end.Add(settleTime), w.unsettled)
	w.audit()
	w.settle(w.kernel.Now().Add(auditTime), w.unaudited)
	w.takeStock()
	w.checkUp()
	if w.cluster != nil {
		w.cluster.doOneThing()
	}
	w.finish()
	w.kernel.End()
	return w.result
}

// build makes nodes and starts their processes.
func (w *world) build() {
	o := w.options
	w.network.SetFaults(w.plan.Network)
	w.network.Counted = w.count
	settings := w.settings()
	for site := range env.Sites {
		w.chances[site] = slices.Contains(w.plan.Chances, env.Site(site).String())
	}
	if w.plan.Brokers() > 1 {
		w.cluster = newCluster(w)
	}
	for i := range w.plan.Brokers() {
		w.brokers = append(w.brokers, newBroker(w, int32(i+1), settings[i]))
		w.network.Name(w.brokers[i].node, simworld.HostName(i+1))
	}
	if w.plan.Has(plan.Grow, 0) && w.cluster != nil {
		w.cluster.beginAlone()
	}
	for _, b := range w.brokers {
		if w.cluster == nil || w.cluster.mayBegin(b) {
			b.start()
		}
	}
	for _, topic := range w.plan.Topics {
		for index := range partitionsOf(w.plan) {
			p := ledger.Partition{Topic: topic, Index: index}
			w.ledger.Retains(p, w.retention)
			if w.retention != ledger.Forever {
				w.witness.Expires(p)
			}
		}
	}
	w.kernel.OnList = func(n *kernel.Node) {
		if w.owner(n.ID) != nil {
			w.result.Seen[env.MarkStepOfMany] = true
		}
	}
	w.kernel.Perturb = plants()[o.Plant]
	w.kernel.AfterStep = func(n *kernel.Node) {
		if b := w.owner(n.ID); b != nil {
			b.look()
			b.auditIfDue()
		}
		if w.log != nil {
			w.log.step(n)
		}
	}
	w.watchEvents()
	w.startStory()
	for i := range w.plan.Clients {
		w.clients = append(w.clients, w.startClient(w.scriptOf(&w.plan.Clients[i])))
		w.startWorkloads(w.clients[i], &w.plan.Clients[i])
	}
	w.startKeyed()
	w.startOperator()
	w.startSolos()
	w.startTransactors()
	w.startQueues()
	w.startVisitors()
	w.startAdministrators()
	w.scheduleFaults()
}

// finish judges the end.
func (w *world) finish() {
	if !w.over() {
		w.judgeEnd()
	}
	w.conclude()
}

// settings returns those of each broker.
func (w *world) settings() []*config.Settings {
	var own map[int32][]plan.Setting
	if w.played != nil {
		own = w.played.own
	}
	settings, err := settingsOf(w.plan, own)
	if err != nil {
		panic(fmt.Sprintf("seed %d: %v", w.plan.Seed, err))
	}
	return settings
}

// conclude completes the digest and the result.
func (w *world) conclude() {
	for _, b := range w.brokers {
		if b.process != nil {
			b.process.Hash(func(v uint64) { w.kernel.Note(v) })
		}
		w.kernel.Note(b.machine.Hash())
	}
	r := &w.result
	r.Digest, r.Virtual, r.Events = w.kernel.Digest(), time.Duration(w.kernel.Now()), w.kernel.Delivered
	for kind, count := range w.faults {
		w.sometimes("fault-" + kind)
		r.Faults = append(r.Faults, FaultCount{kind, count})
	}
	slices.SortFunc(r.Faults, func(a, b FaultCount) int { return strings.Compare(a.Kind, b.Kind) })
	r.Met, r.Cost = w.meetings.all(), w.cost()
	w.judgeHistory()
	if w.story != nil {
		w.endStory()
	}
}

// describe says where every replica stands, for a violation's detail.
func (w *world) describe() string {
	var text strings.Builder
	for _, b := range w.brokers {
		if b.process == nil || b.process.Replicas() == nil {
			continue
		}
		if q := b.process.Quorum(); w.cluster != nil && q != nil {
			fmt.Fprintf(&text, "; broker %d has metadata up to %d, led by %d in epoch %d, of %d voters", b.id, b.process.Image().End, q.Leader(), q.Epoch(), q.Voters())
		}
		for p := range b.process.Replicas().All {
			leader, epoch := p.Leader()
			fmt.Fprintf(&text, "; broker %d %s: leader %d in epoch %d, stable %d of %d, high watermark %d, followers",
				b.id, p.Log.Name, leader, epoch, p.Log.StableEnd(), p.Log.End(), p.HighWatermark())
			for _, id := range p.ISR() {
				_, end := p.FollowerHolds(id)
				fmt.Fprintf(&text, " %d:%d", id, end)
			}
		}
	}
	return text.String()
}

func (w *world) broker(id int32) *broker {
	if id < 1 || int(id) > len(w.brokers) {
		return nil
	}
	return w.brokers[id-1]
}

func (w *world) count(kind string) { w.faults[kind]++ }

// violate reports a broken promise that somebody outside the cluster can see.
func (w *world) violate(invariant, detail string) {
	if !w.weak.sees(invariant) {
		return
	}
	kept := 0
	for _, v := range w.result.Violations {
		if v.Invariant == invariant {
			kept++
		}
	}
	if kept < violationsMax {
		w.result.Violations = append(w.result.Violations, Violation{invariant, detail, w.kernel.Now()})
	}
	w.tellBroken(invariant, detail)
	w.trace(func() string { return "VIOLATED " + invariant + ": " + detail })
	w.broken = w.broken || invariant == "Panic"
	w.told = w.told || OracleIn(invariant) != "core"
	if w.options.UntilViolation {
		w.broken = true
		w.kernel.Halt()
	}
}

// judge reports a broken promise that takes more than clients to see: the ledger's knowledge, a disk's bytes, a look into
// brokers. With the ledger off there is no such knowledge.
func (w *world) judge(invariant, detail string) {
	if !w.options.LedgerOff {
		w.violate(invariant, detail)
	}
}

// over says whether the run need not go on: the first violation that an oracle reports is what matters. What a broker says of
// itself is no reason to stop, as somebody else may still see what is wrong. With the ledger off the run goes on to the final
// reading, where most of what clients can see is seen.
func (w *world) over() bool {
	return w.broken || w.refused || !w.options.LedgerOff && w.told
}

// damaged says whether stored records may be refused for good.
func (w *world) damaged() bool { return len(w.brokers) == 1 && w.brokers[0].trouble.damaged }

// wall is what an honest wall clock shows, in milliseconds.
func (w *world) wall() int64 { return firstWall + int64(w.kernel.Now()/1e6) }

// wallMax is the latest any broker's wall clock may have shown.
func (w *world) wallMax() int64 { return w.wall() + w.shiftMax }

// panicked reports a broken assertion, or worse. The stack goes to the trace only: it holds addresses, and what a run
// finds is the same in every process.
func (w *world) panicked(who string, cause any, stack string) {
	text := fmt.Sprint(cause)
	if p, ok := cause.(*task.Panic); ok {
		text, stack = fmt.Sprintf("task %q: %v", p.Task, p.Cause), p.Stack
	}
	w.violate("Panic", who+": "+text)
	w.trace(func() string { return "panic: " + text + "\n" + stack })
}
