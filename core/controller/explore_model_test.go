package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/fuzz/explore"
	"barnabas/fuzz/replicas"
)

// small is a partition of three brokers, in which everything that may happen does, in every order. The controller is the real one, and
// the replicas are a plain model. Nobody waits for a certain time: whoever is slow may be taken for dead at any moment.
type small struct {
	rules     *smallRules
	c         *controller.Controller
	brokers   [3]*smallBroker
	asked     []question
	committed []replicas.Record // by any leader
	left      smallLeft
}

type smallRules struct {
	minISR int32
	bug    bug
}

// bug is one that is put into the model, to see that a judge notices.
type bug uint8

const (
	none bug = iota
	joiningUncounted
	joinsEarly
	lastStaysWithNewDisk
	formerProcessCounts
)

// smallLeft is what may still happen.
type smallLeft struct {
	Records  int8
	Restarts int8
	Disks    int8 // that are lost with a restart
	Fences   int8
	Moves    int8
}

// smallBroker is a broker's process with its disk.
type smallBroker struct {
	Replica replicas.Replica
	Disk    uint8
	Process uint8
}

// question is a request of a leader for other in-sync replicas. It may arrive late, or never.
type question struct {
	From                        int32
	BrokerEpoch                 int64
	LeaderEpoch, PartitionEpoch int32
	ISR                         []protocol.BrokerState
}

const smallTopic = "t"

var smallSettings = config.Defaults()

func newSmall(t *testing.T, r *smallRules, l smallLeft, on ...int32) *small {
	w := &small{rules: r, c: fresh(), left: l}
	w.write(w.c.Bootstrap())
	for i := range w.brokers {
		w.brokers[i] = &smallBroker{Replica: replicas.Replica{ID: explore.A + int32(i), Knows: replicas.Partition{Leader: replicas.Nobody}}}
		w.register(i, true)
		w.write(w.c.Unfence(explore.A + int32(i)))
	}
	m := protocol.NewCreateTopicsRequest()
	m.Topics = []protocol.CreatableTopic{assigned(smallTopic, on)}
	records, answer := w.c.CreateTopics(m)
	if code := answer.Topics[0].ErrorCode; code != protocol.ErrNone {
		t.Fatal(code)
	}
	w.write(records)
	for i := range w.brokers {
		w.learn(i)
	}
	return w
}

func (w *small) partition() *metadata.Partition {
	return w.c.Image().Topics.At(smallTopic).Partitions.At(0)
}

// write has records be committed.
func (w *small) write(records []protocol.Record) {
	if len(records) == 0 {
		return
	}
	c := controller.New(env.NewRandom(1, 2), controller.Options{Settings: smallSettings})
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

// register has a broker's new process take part. isWhole says that it has all that the one before promised.
func (w *small) register(i int, isWhole bool) {
	b := w.brokers[i]
	id := b.Replica.ID
	records, epoch := w.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), b.Process}, LogDirs: []protocol.UUID{{0: byte(id), 8: b.Disk + 1}},
		EndPoints: []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: "h", Port: 1}}, Whole: isWhole,
	}, w.c.Image().End)
	w.write(records)
	b.Replica.Process = epoch
}

// learn tells a broker the newest metadata.
func (w *small) learn(i int) {
	p := w.partition()
	w.touch(i).Replica.Learn(replicas.Partition{
		Processes: w.processes(),
		Leader:    p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch, Replicas: p.Replicas, ISR: p.ISR, MinISR: w.rules.minISR,
	})
}

// processes returns who is registered.
func (w *small) processes() (all []replicas.Process) {
	for _, b := range w.brokers {
		all = append(all, replicas.Process{ID: b.Replica.ID, Epoch: w.epochOf(b.Replica.ID)})
	}
	return all
}

func (w *small) touch(i int) *smallBroker {
	w.brokers[i] = explore.Copy(w.brokers[i])
	return w.brokers[i]
}

// What may happen, to a broker or to a question. Some name a second broker.
const (
	appends explore.Move = iota << 8
	fetches
	reports // it fetches, and gets no answer
	learns
	asksToAdd
	asksToRemove
	arrives
	isLost
	fenced
	unfenced
	restarts
	restartsInDoubt
	losesDisk
	moves
	kinds explore.Move = 0xff00
)

func (w *small) Moves(into []explore.Move) []explore.Move {
	p := w.partition()
	for q := range w.asked {
		into = append(into, arrives+explore.Move(q), isLost+explore.Move(q))
	}
	for i, b := range w.brokers {
		v, r := explore.Move(i), &b.Replica
		if r.Leads() && w.left.Records > 0 {
			into = append(into, appends+v)
		}
		if l := r.Knows.Leader; l != replicas.Nobody && l != r.ID && r.Knows.LeaderEpoch == w.brokers[l-explore.A].Replica.Knows.LeaderEpoch {
			into = append(into, fetches+v, reports+v)
		}
		isOld := r.Knows.PartitionEpoch != p.PartitionEpoch || !slices.Equal(r.Knows.Processes, w.processes())
		if r.Leads() && isOld || r.Knows.LeaderEpoch != p.LeaderEpoch {
			into = append(into, learns+v)
		}
		if r.Leads() && !slices.ContainsFunc(w.asked, func(q question) bool { return q.From == r.ID }) {
			for _, f := range r.Followers {
				in := slices.Contains(r.Knows.ISR, f.ID)
				if other := explore.Move(f.ID - explore.A); in {
					into = append(into, asksToRemove+v<<4+other)
				} else if w.mayJoin(r, f) {
					into = append(into, asksToAdd+v<<4+other)
				}
			}
		}
		if known := w.c.Image().Brokers.At(r.ID); known.Fenced {
			into = append(into, unfenced+v)
		} else if w.left.Fences > 0 {
			into = append(into, fenced+v)
		}
		if w.left.Restarts > 0 {
			into = append(into, restarts+v, restartsInDoubt+v)
			if w.left.Disks > 0 {
				into = append(into, losesDisk+v)
			}
		}
		if w.left.Moves > 0 {
			into = append(into, moves+v)
		}
	}
	return into
}

// mayJoin says whether a leader may ask for a follower to be in sync.
func (w *small) mayJoin(r *replicas.Replica, f replicas.Follower) bool {
	return r.MayJoin(f.ID) || w.rules.bug == joinsEarly && f.End >= r.HighWater ||
		w.rules.bug == formerProcessCounts && f.End >= max(r.Start, r.HighWater)
}

func (w *small) After(m explore.Move) (*small, error) {
	after := *w
	w = &after
	kind, i := m&kinds, int(m&^kinds)
	switch kind {
	case appends:
		w.left.Records--
		r := &w.touch(i).Replica
		r.Append(int32(w.left.Records))
		r.Sync()
	case fetches, reports:
		most := 1
		if kind == reports {
			most = 0
		}
		r, leader := &w.touch(i).Replica, int(w.brokers[i].Replica.Knows.Leader-explore.A)
		r.Fetch(&w.touch(leader).Replica, most)
		r.Stable, r.HighWater = int32(len(r.Log)), 0 // what it knows of the high watermark may be old when it comes to lead
	case learns:
		w.learn(i)
	case asksToAdd, asksToRemove:
		w.ask(i>>4, int32(explore.A+i&15))
	case arrives, isLost:
		q := w.asked[i]
		w.asked = slices.Delete(slices.Clone(w.asked), i, i+1)
		if kind == arrives {
			w.answer(q)
		}
	case fenced:
		w.left.Fences--
		w.write(w.c.Fence(explore.A + int32(i)))
	case unfenced:
		w.write(w.c.Unfence(explore.A + int32(i)))
	case restarts, restartsInDoubt, losesDisk:
		w.restart(i, kind)
	case moves:
		w.left.Moves--
		w.move(i)
	}
	return w, w.judge()
}

// ask has a leader ask for one replica more or less to be in sync.
func (w *small) ask(i int, other int32) {
	r := &w.touch(i).Replica
	isr := metadata.Except(r.Knows.ISR, []int32{other})
	if len(isr) == len(r.Knows.ISR) {
		isr = append(slices.Clone(isr), other)
		if w.rules.bug != joiningUncounted && !slices.Contains(r.Joining, other) {
			r.Joining = append(r.Joining, other)
		}
	}
	q := question{From: r.ID, BrokerEpoch: w.epochOf(r.ID), LeaderEpoch: r.Knows.LeaderEpoch, PartitionEpoch: r.Knows.PartitionEpoch}
	for _, id := range isr {
		q.ISR = append(q.ISR, protocol.BrokerState{BrokerId: id, BrokerEpoch: r.ProcessOf(id)})
	}
	w.asked = append(slices.Clone(w.asked), q)
}

func (w *small) epochOf(id int32) int64 { return w.c.Image().Brokers.At(id).Epoch }

// answer has the controller decide. What it agrees to comes with the metadata; only one refusal says that nothing has changed.
func (w *small) answer(q question) {
	m := protocol.NewAlterPartitionRequest()
	m.BrokerId, m.BrokerEpoch = q.From, q.BrokerEpoch
	m.Topics = []protocol.AlterPartitionRequestTopicData{{
		TopicId: w.partition().TopicID,
		Partitions: []protocol.AlterPartitionRequestPartitionData{{
			LeaderEpoch: q.LeaderEpoch, PartitionEpoch: q.PartitionEpoch, NewIsrWithEpochs: q.ISR,
		}},
	}}
	records, answer := w.c.AlterPartition(m)
	w.write(records)
	if len(answer.Topics) == 0 || answer.Topics[0].Partitions[0].ErrorCode != protocol.ErrIneligibleReplica {
		return
	}
	r := &w.touch(int(q.From - explore.A)).Replica
	if r.Knows.LeaderEpoch == q.LeaderEpoch && r.Knows.PartitionEpoch == q.PartitionEpoch {
		r.Joining = nil
		r.Advance()
	}
}

// restart has a new process take the place of a broker's. Its replica leads again when it has learned of a new epoch.
func (w *small) restart(i int, kind explore.Move) {
	w.left.Restarts--
	b := w.touch(i)
	b.Process++
	b.Replica = replicas.Replica{
		ID: b.Replica.ID, Log: b.Replica.Log, Stable: b.Replica.Stable, Knows: replicas.Partition{Leader: replicas.Nobody, LeaderEpoch: -1, PartitionEpoch: -1},
	}
	if kind == losesDisk {
		w.left.Disks--
		b.Replica.Log, b.Replica.Stable = nil, 0
		if w.rules.bug != lastStaysWithNewDisk {
			b.Disk++
		}
	}
	w.register(i, kind == restarts)
}

// move has the partition leave a broker, or come to it.
func (w *small) move(i int) {
	id, target := explore.A+int32(i), w.partition().Target()
	wanted := metadata.Except(target, []int32{id})
	if len(wanted) == len(target) {
		wanted = append(slices.Clone(wanted), id)
	}
	m := protocol.NewAlterPartitionReassignmentsRequest()
	m.AllowReplicationFactorChange = true
	m.Topics = []protocol.ReassignableTopic{{Name: smallTopic, Partitions: []protocol.ReassignablePartition{{Replicas: wanted}}}}
	records, _ := w.c.AlterPartitionReassignments(m)
	w.write(records)
}

func (w *small) Tell(m explore.Move) string {
	kind, i := m&kinds, int(m&^kinds)
	p := w.partition()
	text := fmt.Sprintf("[leader %s in epoch %d, in sync %v, eligible %v] ", name(p.Leader), p.LeaderEpoch, p.ISR, p.ELR)
	if kind == arrives || kind == isLost {
		return text + map[explore.Move]string{arrives: "arrives: ", isLost: "is lost: "}[kind] + fmt.Sprintf("%+v", w.asked[i])
	}
	other := ""
	if kind == asksToAdd || kind == asksToRemove {
		i, other = i>>4, " "+name(int32(explore.A+i&15))
	}
	return text + fmt.Sprintf("%s, with %v, ", name(int32(explore.A+i)), w.brokers[i].Replica.Log) + map[explore.Move]string{
		appends: "appends", fetches: "fetches", reports: "fetches, and gets no answer", learns: "learns the metadata", asksToAdd: "asks to add", asksToRemove: "asks to remove",
		fenced: "is fenced", unfenced: "is back", restarts: "restarts", restartsInDoubt: "restarts in doubt", losesDisk: "restarts with an empty disk",
		moves: "is to have the partition no more, or from now on",
	}[kind] + other
}
