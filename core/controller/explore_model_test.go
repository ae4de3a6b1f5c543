package controller_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/fuzz/explore"
	"barnabas/fuzz/replicas"
)

// model is a partition on three brokers, for exhaustive exploration of all event orders. It uses
// the real controller and a simplified model of the replicas. There is no clock, so any broker may
// be considered dead at any moment.
type model struct {
	rules     *modelRules
	c         *controller.Controller
	brokers   [3]*modelBroker
	inFlight  []alterPartitionRequest
	committed []replicas.Record // by any leader
	budget    eventBudget
}

type modelRules struct {
	minISR int32
	bug    bug
}

// bug is a defect injected into the model, to verify that the checker detects it.
type bug uint8

const (
	noBug bug = iota
	joiningUncounted
	joinsEarly
	lastStaysWithNewDisk
	formerProcessCounts
)

// eventBudget limits the events that may still occur.
type eventBudget struct {
	Records  int8
	Restarts int8
	Disks    int8 // disks lost in a restart
	Fences   int8
	Moves    int8
}

// modelBroker is a broker's process with its disk.
type modelBroker struct {
	Replica replicas.Replica
	Disk    uint8
	Process uint8
}

// alterPartitionRequest is a leader's request to change the ISR. It may be delayed or lost.
type alterPartitionRequest struct {
	From                        int32
	BrokerEpoch                 int64
	LeaderEpoch, PartitionEpoch int32
	ISR                         []protocol.BrokerState
}

const modelTopic = "t"

var modelConfig = config.Defaults()

func newModel(t *testing.T, r *modelRules, l eventBudget, on ...int32) *model {
	w := &model{rules: r, c: newController(), budget: l}
	w.write(w.c.Bootstrap())
	for i := range w.brokers {
		w.brokers[i] = &modelBroker{Replica: replicas.Replica{ID: explore.A + int32(i), Metadata: replicas.Partition{Leader: replicas.NoLeader}}}
		w.register(i, true)
		w.write(w.c.Unfence(explore.A + int32(i)))
	}
	records, response := w.c.CreateTopics(protocoltest.CreateAssignedTopic(modelTopic, [][]int32{on}))
	if code := response.Topics[0].ErrorCode; code != protocol.ErrNone {
		t.Fatal(code)
	}
	w.write(records)
	for i := range w.brokers {
		w.deliverMetadata(i)
	}
	return w
}

func (w *model) partition() *metadata.Partition {
	return w.c.Image().Topics.At(modelTopic).Partitions.At(0)
}

// write commits metadata records.
func (w *model) write(records []protocol.Record) {
	if len(records) == 0 {
		return
	}
	c := controller.New(env.NewRandom(1, 2), controller.Options{Config: modelConfig})
	c.ResetTo(w.c.Image())
	b := record.NewBuilder(nil, 0, 1)
	for _, r := range records {
		value, err := protocol.AppendRecord(nil, r)
		if err != nil {
			panic(err)
		}
		b.Append(0, nil, value)
	}
	if err := c.Replay(b.Finish(c.Image().End)); err != nil {
		panic(err)
	}
	w.c = c
}

// register registers a broker's new process. isWhole is set if it has all records that its
// predecessor acknowledged.
func (w *model) register(i int, isWhole bool) {
	b := w.brokers[i]
	id := b.Replica.ID
	records, epoch := w.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), b.Process}, LogDirs: []protocol.UUID{{0: byte(id), 8: b.Disk + 1}},
		EndPoints: []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: "h", Port: 1}}, NoKnownLoss: isWhole,
	}, w.c.Image().End)
	w.write(records)
	b.Replica.Process = epoch
}

// deliverMetadata delivers the latest metadata to a broker.
func (w *model) deliverMetadata(i int) {
	p := w.partition()
	w.cloneBroker(i).Replica.ApplyMetadata(replicas.Partition{
		Processes: w.processes(),
		Leader:    p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Replicas: p.Replicas, ISR: p.ISR, MinISR: w.rules.minISR,
	})
}

// processes returns the registered processes.
func (w *model) processes() (all []replicas.Process) {
	for _, b := range w.brokers {
		all = append(all, replicas.Process{ID: b.Replica.ID, Epoch: w.epochOf(b.Replica.ID)})
	}
	return all
}

func (w *model) cloneBroker(i int) *modelBroker {
	w.brokers[i] = explore.Copy(w.brokers[i])
	return w.brokers[i]
}

// The events that can happen to a broker or a request. Some involve a second broker.
const (
	appends explore.Move = iota << 8
	fetches
	reports // it fetches, but the response is lost
	learns
	requestsISRExpansion
	requestsISRShrink
	arrives
	isLost
	fenced
	unfenced
	restarts
	restartsUnclean
	losesDisk
	reassigns
	moveKindMask explore.Move = 0xff00
)

func (w *model) Moves(into []explore.Move) []explore.Move {
	p := w.partition()
	for q := range w.inFlight {
		into = append(into, arrives+explore.Move(q), isLost+explore.Move(q))
	}
	for i, b := range w.brokers {
		v, r := explore.Move(i), &b.Replica
		if r.IsLeader() && w.budget.Records > 0 {
			into = append(into, appends+v)
		}
		if l := r.Metadata.Leader; l != replicas.NoLeader && l != r.ID && r.Metadata.LeaderEpoch == w.brokers[l-explore.A].Replica.Metadata.LeaderEpoch {
			into = append(into, fetches+v, reports+v)
		}
		isOld := r.Metadata.PartitionEpoch != p.PartitionEpoch || !slices.Equal(r.Metadata.Processes, w.processes())
		if r.IsLeader() && isOld || r.Metadata.LeaderEpoch != p.LeaderEpoch {
			into = append(into, learns+v)
		}
		if r.IsLeader() && !slices.ContainsFunc(w.inFlight, func(q alterPartitionRequest) bool { return q.From == r.ID }) {
			for _, f := range r.Followers {
				in := slices.Contains(r.Metadata.ISR, f.ID)
				if other := explore.Move(f.ID - explore.A); in {
					into = append(into, requestsISRShrink+v<<4+other)
				} else if w.canJoinISR(r, f) {
					into = append(into, requestsISRExpansion+v<<4+other)
				}
			}
		}
		if known := w.c.Image().Brokers.At(r.ID); known.Fenced {
			into = append(into, unfenced+v)
		} else if w.budget.Fences > 0 {
			into = append(into, fenced+v)
		}
		if w.budget.Restarts > 0 {
			into = append(into, restarts+v, restartsUnclean+v)
			if w.budget.Disks > 0 {
				into = append(into, losesDisk+v)
			}
		}
		if w.budget.Moves > 0 {
			into = append(into, reassigns+v)
		}
	}
	return into
}

// canJoinISR reports whether a leader may request a follower's addition to the ISR.
func (w *model) canJoinISR(r *replicas.Replica, f replicas.Follower) bool {
	return r.MayJoin(f.ID) || w.rules.bug == joinsEarly && f.End >= r.HighWatermark ||
		w.rules.bug == formerProcessCounts && f.End >= max(r.EpochStart, r.HighWatermark)
}

func (w *model) After(m explore.Move) (*model, error) {
	after := *w
	w = &after
	kind, i := m&moveKindMask, int(m&^moveKindMask)
	switch kind {
	case appends:
		w.budget.Records--
		r := &w.cloneBroker(i).Replica
		r.Append(int32(w.budget.Records))
		r.Sync()
	case fetches, reports:
		limit := 1
		if kind == reports {
			limit = 0
		}
		r, leader := &w.cloneBroker(i).Replica, int(w.brokers[i].Replica.Metadata.Leader-explore.A)
		r.Fetch(&w.cloneBroker(leader).Replica, limit)
		// its high watermark may be stale when it becomes the leader
		r.DurableEnd, r.HighWatermark = int32(len(r.Log)), 0
	case learns:
		w.deliverMetadata(i)
	case requestsISRExpansion, requestsISRShrink:
		w.sendAlterPartition(i>>4, int32(explore.A+i&15))
	case arrives, isLost:
		q := w.inFlight[i]
		w.inFlight = slices.Delete(slices.Clone(w.inFlight), i, i+1)
		if kind == arrives {
			w.handleAlterPartition(q)
		}
	case fenced:
		w.budget.Fences--
		w.write(w.c.Fence(explore.A + int32(i)))
	case unfenced:
		w.write(w.c.Unfence(explore.A + int32(i)))
	case restarts, restartsUnclean, losesDisk:
		w.restart(i, kind)
	case reassigns:
		w.budget.Moves--
		w.reassign(i)
	}
	return w, w.check()
}

// sendAlterPartition makes a leader request that one replica be added to or removed from the ISR.
func (w *model) sendAlterPartition(i int, other int32) {
	r := &w.cloneBroker(i).Replica
	isr := metadata.Except(r.Metadata.ISR, []int32{other})
	if len(isr) == len(r.Metadata.ISR) {
		isr = append(slices.Clone(isr), other)
		if w.rules.bug != joiningUncounted && !slices.Contains(r.Joining, other) {
			r.Joining = append(r.Joining, other)
		}
	}
	q := alterPartitionRequest{From: r.ID, BrokerEpoch: w.epochOf(r.ID), LeaderEpoch: r.Metadata.LeaderEpoch, PartitionEpoch: r.Metadata.PartitionEpoch}
	for _, id := range isr {
		q.ISR = append(q.ISR, protocol.BrokerState{BrokerId: id, BrokerEpoch: r.ProcessOf(id)})
	}
	w.inFlight = append(slices.Clone(w.inFlight), q)
}

func (w *model) epochOf(id int32) int64 { return w.c.Image().Brokers.At(id).Epoch }

// handleAlterPartition delivers a request to the controller. The leader learns of an accepted
// change from the metadata. No response proves that nothing will change.
func (w *model) handleAlterPartition(q alterPartitionRequest) {
	m := &protocol.AlterPartitionRequest{BrokerId: q.From, BrokerEpoch: q.BrokerEpoch}
	m.Topics = []protocol.AlterPartitionRequestTopicData{{
		TopicId: w.partition().TopicID,
		Partitions: []protocol.AlterPartitionRequestPartitionData{{
			LeaderEpoch: q.LeaderEpoch, PartitionEpoch: q.PartitionEpoch, NewIsrWithEpochs: q.ISR,
		}},
	}}
	records, _ := w.c.AlterPartition(m)
	w.write(records)
}

// restart replaces a broker's process. Its replica leads again only after it has learned of a new
// leader epoch.
func (w *model) restart(i int, kind explore.Move) {
	w.budget.Restarts--
	b := w.cloneBroker(i)
	b.Process++
	b.Replica = replicas.Replica{
		ID: b.Replica.ID, Log: b.Replica.Log, DurableEnd: b.Replica.DurableEnd, Metadata: replicas.Partition{Leader: replicas.NoLeader, LeaderEpoch: -1, PartitionEpoch: -1},
	}
	if kind == losesDisk {
		w.budget.Disks--
		b.Replica.Log, b.Replica.DurableEnd = nil, 0
		if w.rules.bug != lastStaysWithNewDisk {
			b.Disk++
		}
	}
	w.register(i, kind == restarts)
}

// reassign moves the partition off a broker or onto it.
func (w *model) reassign(i int) {
	id, target := explore.A+int32(i), w.partition().Target()
	wanted := metadata.Except(target, []int32{id})
	if len(wanted) == len(target) {
		wanted = append(slices.Clone(wanted), id)
	}
	records, _ := w.c.AlterPartitionReassignments(protocoltest.Reassign(modelTopic, 0, wanted, time.Minute))
	w.write(records)
}

func (w *model) Tell(m explore.Move) string {
	kind, i := m&moveKindMask, int(m&^moveKindMask)
	p := w.partition()
	text := fmt.Sprintf("[leader %s in epoch %d, in sync %v, eligible %v] ", brokerName(p.Leader), p.LeaderEpoch, p.ISR, p.ELR)
	if kind == arrives || kind == isLost {
		return text + map[explore.Move]string{arrives: "arrives: ", isLost: "is lost: "}[kind] + fmt.Sprintf("%+v", w.inFlight[i])
	}
	other := ""
	if kind == requestsISRExpansion || kind == requestsISRShrink {
		i, other = i>>4, " "+brokerName(int32(explore.A+i&15))
	}
	return text + fmt.Sprintf("%s, with %v, ", brokerName(int32(explore.A+i)), w.brokers[i].Replica.Log) + map[explore.Move]string{
		appends: "appends", fetches: "fetches", reports: "fetches, and the response is lost", learns: "receives the metadata", requestsISRExpansion: "requests to add", requestsISRShrink: "requests to remove",
		fenced: "is fenced", unfenced: "is unfenced", restarts: "restarts", restartsUnclean: "restarts after an unclean shutdown", losesDisk: "restarts with an empty disk",
		reassigns: "is added to or removed from the replicas",
	}[kind] + other
}
