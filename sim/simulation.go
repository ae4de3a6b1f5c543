package sim

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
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

func (w *world) broker(id int32) *broker {
	if id < 1 || int(id) > len(w.brokers) {
		return nil
	}
	return w.brokers[id-1]
}

// wall is what an honest wall clock shows, in milliseconds.
func (w *world) wall() int64 { return firstWall + int64(w.kernel.Now()/1e6) }

// wallMax is the latest any broker's wall clock may have shown.
func (w *world) wallMax() int64 { return w.wall() + w.shiftMax }

// owner returns the broker whose process the node runs, or nil for a client's.
func (w *world) owner(node int) *broker {
	if node < len(w.owners) {
		return w.owners[node]
	}
	return nil
}

// owns notes that the node runs the broker's processes.
func (w *world) owns(b *broker) {
	for len(w.owners) <= b.node.ID {
		w.owners = append(w.owners, nil)
	}
	w.owners[b.node.ID] = b
}

var brokerPort = fmt.Sprintf(":%d", simworld.BrokerPort)

func (w *world) addressOf(b *broker) string {
	return w.network.HostOf(b.node) + brokerPort
}

// brokerAt returns the broker that clients reach at the address.
func (w *world) brokerAt(address string) *broker {
	for _, b := range w.brokers {
		if w.addressOf(b) == address {
			return b
		}
	}
	panic("clients know the addresses of brokers alone: " + address)
}

func (w *world) down() (n int) {
	for _, b := range w.brokers {
		if !b.node.Alive() {
			n++
		}
	}
	return n
}

// elapsed is the virtual time since the run began.
func (w *world) elapsed() time.Duration { return time.Duration(w.kernel.Now()) }

// image returns the committed metadata of worlds with several brokers, or nil.
func (w *world) image() *metadata.Image {
	if w.cluster == nil {
		return nil
	}
	return &w.cluster.image
}

// instant is a plan's time as the world's clocks show it.
func instant(at time.Duration) task.Instant { return task.Instant(0).Add(at) }
