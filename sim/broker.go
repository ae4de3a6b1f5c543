package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

const dataFolder = "data"

// broker is one broker's place in the world: its machine stays, its processes come and go.
type broker struct {
	world     *world
	id        int32
	host      *simworld.Machine
	node      *kernel.Node     // of the host
	machine   *simdisk.Machine // the host's disk
	settings  *config.Settings
	with      *config.Settings  // of the present process
	listeners []config.Listener // of the present process
	process   *core.Broker
	up        bool          // ready, in the present process
	made      bool          // it was ready once: there is a log directory
	isNew     bool          // its disk was replaced, and it was not ready since
	folder    protocol.UUID // the id of its data folder, as it was last seen; only where brokers elect their controller
	swapped   int64         // the broker epoch in which it lost its disk while it was in sync; 0: in none
	failed    error
	starts    uint64
	upSince   task.Instant // when the present process was ready, or the last one
	chances   [env.Sites]uint64
	watch     watch
	before    ledger.Holding // what the disk held when the present process started
	powerless bool           // the last process ended with the power
	unclean   bool           // the power took what was acknowledged and not synced (durability=replicated)
	shift     int64          // of its wall clock, in milliseconds
	trouble   trouble        // that its disk made
	paused    task.Instant   // until when it stood still last
	isFormer  bool           // another machine has taken its place
	stopping  bool           // the present process is being stopped cleanly
	stopped   task.Instant   // when the last process that was being stopped cleanly ended
	aimed     *plan.Fault    // the last crash that was aimed at it
	deposed   *plan.Fault    // that its next cut below what files have belongs to
	onTopic   *plan.Fault    // that happens when a topic is made
	onLoad    *plan.Fault    // that happens when it reads consumer groups back from its disk
	live      *ledger.Reader // of what a process reads
	durable   *ledger.Reader // of what survives for sure
	commanded fault.Set      // faults of requests
	refused   task.Instant   // when it last refused one because of these
	atWork    atWork         // when a fault takes effect
	lost      int            // connections that these are to end, and whose clients have not heard of it
	audits    audits
	commits   ledger.Commits // of the present process

	journalWrites []journalWrite // oldest first
}

func newBroker(w *world, id int32, settings *config.Settings) *broker {
	host := w.simulated.Add(w.plan.Disks[id-1])
	b := &broker{
		world: w, id: id, host: host, node: host.Node, machine: host.Disk, settings: settings,
		live: ledger.NewReader(), durable: ledger.NewReader(),
	}
	b.watch.promised, b.watch.led = make(map[logKey]record.Offset), make(map[logKey]ledEpoch)
	b.watch.log = make(map[logKey]storage.LogNumber)
	b.machine.Counted, b.machine.OnCrash = b.counted, b.crashed
	b.machine.Told = b.watchDisk
	b.node.Crashed = func(cause any, stack string) { w.panicked(fmt.Sprintf("broker %d", b.id), cause, stack) }
	w.owns(b)
	return b
}

// start starts a process on the machine as it is.
func (b *broker) start() {
	w := b.world
	if b.isFormer {
		return
	}
	switch {
	case b.starts == 0:
	case b.powerless:
		w.sometimes("start-after-power-loss")
	default:
		w.sometimes("start-after-kill")
	}
	b.starts++
	b.up, b.failed, b.with = false, nil, b.settings
	b.before = b.readDisk()
	b.judgeDisk()
	e := b.host.Start()
	e.Loop.KeepTasks(4) // as a host does: the world's end kills them all
	e.Clock, e.Probe, e.Talk, e.Limits = clock{b, e.Loop}, probe{b}, talk{b}, w.plan.EnvLimits()
	b.watch.newLife()
	b.commits = ledger.Commits{}
	b.trouble.newLife()
	o := core.Options{
		Settings: b.settings, Folder: dataFolder,
		Listeners: b.listenersAlone(),
		// A simulated token is the name of its user, and is always valid.
		CheckToken: func(_, token string) (string, time.Duration, error) { return token, time.Hour, nil },
	}
	if w.plan.Has(plan.Command, b.id) {
		o.Faults = commanded{b.commanded.Of(b.id), b}
	}
	if w.cluster != nil {
		o.Listeners = b.settings.Listeners()
		o.OnCommitted = func(batch []byte) { w.cluster.committed(b, batch) }
	}
	if b.settings.HasAuthorizer() { // clients may show who they are, as with certificates
		o.Listeners = slices.Clone(o.Listeners)
		for i := range o.Listeners {
			if o.Listeners[i].Protocol != config.SASLPlaintext {
				o.Listeners[i].Protocol = config.TLS
			}
		}
	}
	b.listeners, b.process = o.Listeners, core.Open(e, o)
	b.process.Ready().Then(func(s core.Started, err error) { b.ready(err) })
}

func (b *broker) ready(err error) {
	if err != nil {
		if !b.gaveUp(err) {
			b.world.violate("BrokerStarts", fmt.Sprintf("broker %d: %v", b.id, err))
			b.comeBack()
		}
		return
	}
	b.up, b.made, b.isNew, b.trouble.refused = true, true, false, 0
	b.upSince = b.world.kernel.Now()
	if b.world.cluster == nil { // else that was done when the log directory was open: others have been heard since
		b.judgeRecovery()
	}
}

// counted counts a fault of the broker's disk.
func (b *broker) counted(kind string) {
	if kind == "D5" || kind == "D6" {
		b.meets(metError, b.world.kernel.Now())
	}
	b.world.count(kind)
}

// crash ends the process: kill -9, or with the power.
func (b *broker) crash(power bool) {
	b.world.cluster.killClone()
	if b.world.story != nil && b.process != nil {
		b.tellCrash(power)
	}
	if (b.trouble.damaged || b.trouble.harmed) && b.world.cluster != nil && b.isMended() {
		b.trouble.damaged, b.trouble.harmed = false, false
	}
	switch {
	case power:
		b.meets(metPower, b.world.kernel.Now())
	case !b.stopping:
		b.meets(metKill, b.world.kernel.Now())
	}
	b.host.Crash(power)
	if power {
		b.unclean = b.unclean || b.settings.String("durability") == "replicated" || b.lies()
		b.trouble.harmed = b.trouble.harmed || b.lies()
		for _, i := range b.trouble.lied {
			i.End()
		}
		b.trouble.lied = nil
	}
	if b.stopping {
		b.stopping, b.stopped = false, b.world.kernel.Now()
	}
	b.up = false
	b.process = nil
	b.powerless = power
	if b.world.down() == len(b.world.brokers) {
		b.world.sometimes("all-brokers-down")
	}
}
