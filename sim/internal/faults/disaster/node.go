package disaster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// node is the machine of one node, and the log of its process.
type node struct {
	*simworld.Machine
	disaster *disaster
	id       int32
	address  string
	options  core.Options
	backups  []simdisk.Snapshot
	isNew    bool // its directory was empty at some time since the cluster was last whole
	// undamaged has the records of the segments in each damaged directory, from before the damage.
	undamaged map[string][]ledger.Run
	rebuild   *rebuild // the latest one of its journal, or nil

	// The state of the current process.
	process    *core.Broker // nil if there is none
	isReady    bool
	isStopping bool
	failure    error // why it exits
	// hadDiskError means that the simulator has failed a disk operation, which explains any failure.
	hadDiskError bool
	// divergedAfterFailure means that the process has found a foreign history while it was exiting. That
	// explains the first failure, and the next start must give the advice.
	divergedAfterFailure   bool
	hadMisdirectedMetadata bool   // a misdirected write has hit a file of the metadata log
	wasDamaged             bool   // by the disaster
	advice                 string // its latest log line that says what to do without a quorum
}

// copyCluster creates the nodes and the object store, as if all of the origin's processes were killed.
func (d *disaster) copyCluster() {
	p := d.origin.Plan
	// The operator needs the documented day to collect a tail that was set aside.
	d.knobs.Limits = slices.DeleteFunc(slices.Clone(p.Limits), func(l plan.Limit) bool { return l.Name == "tail-retention" })
	configs := []plan.Setting{{Name: "log.cleaner.backoff.ms", Value: "300"}}
	if d.OneIn(4) { // large appends are then acknowledged before their sync
		configs = append(configs, plan.Setting{Name: "durability", Value: "replicated"}, plan.Setting{Name: "large.append.bytes", Value: "1024"})
	}
	d.isUndamaged = len(p.Faults) == 0
	for _, b := range d.origin.Brokers {
		settings, err := d.origin.Layout.ConfigWith(int(b.ID), slices.Concat(d.origin.NodeConfigs[b.ID], configs))
		assert.That(err == nil, "the configs of a plan that has run are valid")
		n := &node{Machine: d.world.Add(p.Disks[b.ID-1]), disaster: d, id: b.ID, address: b.Address, undamaged: make(map[string][]ledger.Run)}
		n.options = b.Options()
		n.options.Settings, n.options.OnAppend = settings, d.onAppend
		n.Node.Crashed = d.onPanic(b.Lane())
		n.Disk.SetCapacity(0)
		n.Disk.Restore(b.Disk.LiveSnapshot())
		n.Disk.SetLocation("original")
		d.isUndamaged = d.isUndamaged && len(b.Disk.Corruptions()) == 0
		d.world.Network.Name(n.Node, simworld.HostName(int(b.ID)))
		d.nodes, d.clusterID = append(d.nodes, n), cmp.Or(d.clusterID, n.clusterID())
	}
	for _, name := range d.origin.World.Store.Names("") {
		content, _ := d.origin.World.Store.Read(name)
		d.world.Store.Write(name, content)
	}
}

func (n *node) startProcess() env.Env {
	e := n.Start()
	e.Clock, e.Knobs = n.disaster, n.disaster.knobs.Knobs()
	e.Log, e.Fail = event.Func(n.logLine), n.Fail
	if n.options.Settings.HasTieredStorage() {
		e.Store = n.Store.Client(n.Node, n.id)
	}
	return e
}

// start starts the node, unless it is running.
func (n *node) start() {
	if n.process != nil {
		return
	}
	n.tracef("starts")
	n.rebuild.onStart()
	e := n.startProcess()
	e.Loop.KeepTasks(4)
	n.process = core.Open(e, n.options)
	n.process.Ready().Then(func(_ core.Started, err error) {
		n.isReady = err == nil
		if err != nil {
			n.Fail(err)
		} else if n.isBroker() && n.firstProducerID() > 0 {
			e.Loop.Go("await readiness", n.awaitReadiness)
		}
	})
	n.Node.Poke()
}

func (n *node) kill(cutsPower bool) {
	if n.Node.Alive() {
		n.tracef("ends (power loss: %t)", cutsPower)
		n.Crash(cutsPower)
	}
	n.process, n.isReady, n.isStopping, n.failure, n.advice = nil, false, false, nil, ""
	n.hadDiskError, n.divergedAfterFailure = false, false
}

// shutdownTimeout is how long a clean shutdown may take.
const shutdownTimeout = 10 * time.Second

// stop shuts the nodes down together. Damage may fail a shutdown, but must not make it hang.
func (d *disaster) stop(nodes ...*node) {
	var stopping []*core.Broker
	for _, n := range nodes {
		if process := n.process; n.isServing() {
			stopping, n.isStopping = append(stopping, process), true
			n.tracef("shuts down")
			d.do(n.Machine, func(*task.Task) {
				process.Stop().Then(func(task.Done, error) { stopping[slices.Index(stopping, process)] = nil })
			})
		}
	}
	isStopping := func(n *node) bool {
		return n.process != nil && n.failure == nil && slices.Contains(stopping, n.process)
	}
	if !d.await(shutdownTimeout, func() bool { return !slices.ContainsFunc(nodes, isStopping) }) {
		d.reportf("RecoveryStalled", "a node has not shut down after %v", shutdownTimeout)
	}
	for _, n := range nodes {
		n.kill(false)
	}
}

func (n *node) isServing() bool { return n.isReady && n.failure == nil }

func (n *node) logLine(line string) {
	n.tracef("logs: %s", line)
	n.rebuild.onLogLine(line)
	n.releaseUncopied(line)
	if strings.Contains(line, adviceRecoverQuorum) || strings.Contains(line, adviceClusterID) {
		n.advice = line
	}
}

// Fail handles a fatal error of the process.
func (n *node) Fail(err error) {
	n.tracef("fails: %v", err)
	advisesRecovery := func(err error) bool { return strings.Contains(err.Error(), adviceRecoverQuorum) }
	if n.failure != nil && !advisesRecovery(n.failure) && advisesRecovery(err) {
		n.divergedAfterFailure = true
	}
	n.failure = cmp.Or(n.failure, err)
}

func (n *node) tracef(format string, arguments ...any) {
	n.disaster.tracef("node %d %s", n.id, fmt.Sprintf(format, arguments...))
}

const identityPath = view.DataDir + "/meta.properties"

// clusterID returns the ID in the node's meta.properties, or "".
func (n *node) clusterID() string {
	content, _ := n.Disk.Bytes(identityPath)
	_, rest, _ := strings.Cut(string(content), "cluster.id=")
	id, _, _ := strings.Cut(rest, "\n")
	return id
}

func (d *disaster) nodesWhere(matches func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(d.nodes), func(n *node) bool { return !matches(n) })
}

func (n *node) isBroker() bool { return n.options.Settings.IsBroker() }

// image returns the newest metadata of any serving node.
func (d *disaster) image() *metadata.Image {
	newest := new(metadata.Image)
	for _, n := range d.nodes {
		if n.isServing() && n.process.Image().End > newest.End {
			newest = n.process.Image()
		}
	}
	return newest
}

func (d *disaster) partitions() (all []*metadata.Partition) {
	for _, topic := range d.image().Topics.All {
		for _, p := range topic.Partitions.All {
			all = append(all, p)
		}
	}
	return all
}

func logName(topic string, partition int32) string { return fmt.Sprintf("%s-%d", topic, partition) }
