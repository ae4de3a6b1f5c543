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
	"barnabas/sim/internal/rng"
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

// committed is how far a partition was ever committed, and the epoch that wrote the last offset of that.
type committed struct {
	end   record.Offset
	epoch record.LeaderEpoch // or −1, where a log did not know it any more
	by    record.LeaderEpoch // of the leader who committed it, which may be a later one; only with several brokers
}

// committedIn returns what a leader's log says of what is committed up to the end. All of that may be deleted already.
func committedIn(log *storage.Log, end record.Offset) committed {
	if log.Start() >= end {
		return committed{end: end, epoch: log.Epochs().Before()}
	}
	return committed{end: end, epoch: log.Epochs().At(end - 1)}
}

// isIn says whether the log, which is long enough, has that history and not another one: a disk that was set back may have a
// tail that was cut since. The same epoch at the same offset is the same history before it.
func (c committed) isIn(log *storage.Log) bool {
	return c.epoch < 0 || log.Start() >= c.end || log.Epochs().At(c.end-1) == c.epoch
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

// logKey names a partition by the topic's id.
type logKey struct {
	topic     [16]byte
	partition int32
}

// watch remembers what a broker has shown, to see that it never takes it back.
type watch struct {
	led      map[logKey]ledEpoch          // the newest epoch each partition was led in, and by which process
	promised map[logKey]record.Offset     // outlives processes
	log      map[logKey]storage.LogNumber // that promised it: a partition that was moved away and back has another one
	logs     []seen                       // of the present process

	recovered   bool          // its recovery was judged; only with several brokers
	metadataEnd record.Offset // of the metadata log, as it was last seen
	elected     int32         // the epoch of the metadata in which it led last
	committed   record.Offset // what it took for committed when that began
	current     task.Instant  // when it last knew all metadata that were committed
}

// ledEpoch is an epoch in which a process led.
type ledEpoch struct {
	epoch record.LeaderEpoch
	start uint64
}

// seen is what was last seen of one replica.
type seen struct {
	log   *storage.Log
	epoch record.LeaderEpoch
	high  record.Offset
	end   record.Offset
	stab  record.Offset
	isr   []int32
	anew  bool // the log was emptied, and that was not stable
	// stable is the last stable offset that a leader told of, or -1.
	stable record.Offset
}

func (s *watch) newLife() {
	s.logs, s.recovered, s.metadataEnd, s.current = s.logs[:0], false, 0, 0
	s.elected = 0
}

// begins notes whose promises count.
func (s *watch) begins(log *storage.Log) {
	key := logKey{log.TopicID, log.Partition}
	if number, known := s.log[key]; known && number != log.Number {
		s.promised[key] = 0
	}
	s.log[key] = log.Number
}

// look judges the broker after a step: what may only grow has grown, and what is promised is backed.
func (b *broker) look() {
	if b.process == nil || b.process.Replicas() == nil {
		return
	}
	if b.world.cluster != nil {
		if !b.watch.recovered {
			b.watch.recovered = true
			b.judgeRecovery()
		}
		b.lookAtQuorum()
	}
	i := 0
	for p := range b.process.Replicas().All {
		for i < len(b.watch.logs) && b.watch.logs[i].log != p.Log && b.watch.logs[i].log.Number < p.Log.Number {
			i++
		}
		if i == len(b.watch.logs) || b.watch.logs[i].log != p.Log {
			b.watch.logs = append(b.watch.logs, seen{})
			copy(b.watch.logs[i+1:], b.watch.logs[i:])
			b.watch.logs[i] = seen{log: p.Log, epoch: -1}
			b.watch.begins(p.Log)
		}
		b.lookAt(&b.watch.logs[i], p)
		i++
	}
}

// clock is a broker's wall clock: virtual time since a fixed date, and however far faults have shifted it.
type clock struct {
	broker *broker
	loop   *task.Loop
}

const firstWall = 1_700_000_000_000

func (c clock) Wall() env.Timestamp {
	return env.Timestamp(firstWall + int64(c.loop.Now()/1e6) + c.broker.shift)
}

type talk struct{ b *broker }

func (t talk) Say(line string) {
	t.b.world.trace(func() string { return fmt.Sprintf("broker %d says: %s", t.b.id, line) })
}

// Fail is a violation, unless the disk entitled the broker to give up.
func (t talk) Fail(reason error) {
	if t.b.failed = reason; t.b.isFormer {
		t.b.ends(reason)
		return
	}
	if t.b.gaveUp(reason) {
		return
	}
	t.b.world.violate("BrokerFailed", fmt.Sprintf("broker %d: %v", t.b.id, reason))
	t.b.comeBack()
}

// probe takes rare paths: the plan turns some of the sites on, each of which then says yes once in a while.
type probe struct{ b *broker }

func (p probe) Chance(site env.Site) bool {
	w := p.b.world
	if !w.chances[site] || w.healed {
		return false
	}
	p.b.chances[site]++
	return w.kernel.Random.OneIn(8, rng.StreamBuggify, uint64(p.b.id), uint64(site), p.b.chances[site])
}

func (p probe) Sometimes(mark env.Mark) {
	p.b.world.result.Seen[mark] = true
	p.b.noticed(mark)
}
