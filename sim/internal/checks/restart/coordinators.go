package restart

import (
	"reflect"

	"barnabas/core/coordinator"
	"barnabas/core/env"
	"barnabas/core/group"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/txn"
)

// compareCoordinators loads each coordinator partition that the live node leads, and compares it. It
// then compares the budget of client state, with which the coordinators have registered.
func (n *nodeCopy) compareCoordinators(t *task.Task) error {
	// The type of the budget is internal to core, so an Options carries it.
	var carrier txn.Options
	allocate(valueOf(&carrier).at("Budget"))
	allocate(valueOf(&carrier).at("Budget.account"))
	budget := carrier.Budget
	for p := range n.live.Replicas {
		budget.SetHosted(p.Topic, p.ID, true)
	}
	for _, s := range n.liveShards() {
		p := fieldAs[*replica.Partition](s, "partition")
		_, epoch := p.Leader()
		host, view := idleHost{n.env.Clock, int32(epoch)}, budget.ForPartition(p.Topic, p.ID, int32(epoch))
		var recovered coordinator.Machine
		var probe string
		live := fieldAs[coordinator.Machine](s, "machine")
		switch live.(type) {
		case *group.Groups:
			o := fieldAs[group.Options](live, "options")
			recovered = group.New(host, group.Options{Config: o.Config, Topics: o.Topics, Budget: view})
			probe = "restart-compared-groups"
		case *txn.Transactions:
			o := fieldAs[txn.Options](live, "options")
			disconnect(&o)
			o.Budget = view
			recovered, probe = txn.New(host, o), "restart-compared-transactions"
		case *share.Coordinator:
			recovered, probe = share.NewCoordinator(host, share.Options{Budget: view}), "restart-compared-share-state"
		}
		log := n.directory.Find(p.Log.TopicID, p.ID)
		if log == nil || !s.at("loaded").Bool() { // compareDirectory reports a missing log
			continue
		}
		if err := replay(t, log, log.Start(), log.End(), recovered.Replay); err != nil {
			return err
		}
		recovered.Loaded()
		n.compare(log.Name, live, recovered)
		if log.End() > log.Start() {
			n.cluster.Probe(probe)
		}
	}
	n.compare("clientState", valueOf(n.live.Process).at("clientState"), budget)
	return nil
}

func allocate(pointer value) { pointer.Set(reflect.New(pointer.Type().Elem())) }

// liveShards returns each coordinator.Shard of the live node.
func (n *nodeCopy) liveShards() (all []value) {
	for _, name := range []string{"groups", "transactions", "shareCoordinator"} {
		shards := valueOf(n.live.Process).at("handlers").at(name).at("Coordinator.shards")
		for _, partition := range shards.at("keys").Seq2() {
			all = append(all, value{shards.at("values").MapIndex(partition)})
		}
	}
	return all
}

// idleHost is the host of a coordinator that is only loaded. Its timers never fire.
type idleHost struct {
	env.Clock
	epoch int32
}

func (h idleHost) Epoch() int32                      { return h.epoch }
func (idleHost) Now() task.Instant                   { return 0 }
func (idleHost) At(task.Instant, func()) *task.Timer { return new(task.Timer) }
func (idleHost) Append(_, _ []byte)                  {}
func (idleHost) NextOffset() record.Offset           { return 0 }
func (idleHost) SetProducer(int64, int16)            {}
func (idleHost) Respond(func(error))                 {}
func (idleHost) Hit(simhook.Probe)                   {}
func (idleHost) OnCommit(func())                     {}
func (idleHost) Prune(record.Offset)                 {}

func (idleHost) LimitExpiry(now env.Timestamp) env.Timestamp { return now }
