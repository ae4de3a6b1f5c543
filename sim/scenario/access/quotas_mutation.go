package access

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func changesSetup(d *scenario.Draws) scenario.Setup {
	return withWindows(d, guarded(scenario.Setup{Brokers: 1}, true), "controller.").With("num.partitions", fmt.Sprint(d.Between(1, 3)))
}

// changes has clients make, grow and delete topics under controller_mutation_rate (KIP-599).
type changes struct{ accounts }

// mutation is a request that makes or deletes partitions.
type mutation struct {
	request     protocol.Message
	version     int16
	strictSince int16 // from this version on a client with a debt is refused, and before it only waits
	validates   bool
	names       []string
	after       []int // the partitions of each topic if its row is served
}

func playChanges(r *scenario.Run) {
	w := &changes{accounts{
		quotas: quotas{r: r, keys: []string{changeRate}, rates: []float64{0.25, 0.4, 1, 1.5}}, open: make(map[accountKey]*account),
		saved: 1000 * float64(number(r, "controller.quota.window.num")*number(r, "controller.quota.window.size.seconds")),
	}}
	w.set(scenario.Pick(r, entity{user: byDefault}, entity{client: byDefault}), changeRate, scenario.Pick(r, w.rates...))
	for range r.Between(20, 30) {
		switch r.Below(16) {
		case 0:
			r.Shake(1)
		case 1, 2, 3:
			w.alter()
		case 4, 5:
			r.Sleep(time.Duration(r.Between(500, 9000)) * time.Millisecond)
		}
		m := mutation{names: scenario.Shuffled(r, allTopics())[:r.Between(1, 3)]}
		scenario.Pick(r, w.create, w.create, w.grow, w.remove)(&m)
		w.mutate(&m)
	}
}

func (w *changes) partitions(name string) int {
	if t := w.r.Image().Topics.At(name); t != nil {
		return t.Partitions.Len()
	}
	return 0
}

// drawVersion draws the last version that only waits, the first that is refused, or any.
func (w *changes) drawVersion(m *mutation, request protocol.Message, least, strictSince int16) {
	m.request, m.strictSince = request, strictSince
	m.version = scenario.Pick(w.r, strictSince-1, strictSince, w.r.Version(request, least, scenario.Latest))
}

func (w *changes) create(m *mutation) {
	r, request := w.r, &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, ValidateOnly: w.r.OneIn(8)}
	for _, name := range m.names {
		count := r.Between(1, 3)
		t := protocol.CreatableTopic{Name: name, NumPartitions: int32(count), ReplicationFactor: 1}
		switch r.Below(3) {
		case 0:
			t.NumPartitions, count = -1, number(r, "num.partitions")
		case 1:
			t.NumPartitions, t.ReplicationFactor = -1, -1
			for i := range int32(count) {
				t.Assignments = append(t.Assignments, protocol.CreatableReplicaAssignment{PartitionIndex: i, BrokerIds: []int32{1}})
			}
		}
		if has := w.partitions(name); has > 0 {
			count = has
		}
		request.Topics, m.after = append(request.Topics, t), append(m.after, count)
	}
	m.validates = request.ValidateOnly
	w.drawVersion(m, request, 4, 6)
}

func (w *changes) grow(m *mutation) {
	request := &protocol.CreatePartitionsRequest{TimeoutMs: timeoutMs, ValidateOnly: w.r.OneIn(8)}
	for _, name := range m.names {
		has := w.partitions(name)
		count := has + w.r.Between(-1, 2)
		request.Topics = append(request.Topics, protocol.CreatePartitionsTopic{Name: name, Count: int32(count)})
		if has == 0 {
			count = 0
		}
		m.after = append(m.after, max(has, count))
	}
	m.validates = request.ValidateOnly
	w.drawVersion(m, request, 0, 3)
}

func (w *changes) remove(m *mutation) {
	request := &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	m.after = make([]int, len(m.names))
	if w.drawVersion(m, request, 0, 5); m.version < deleteIDsSince {
		request.TopicNames = m.names
		return
	}
	request.Topics = each(m.names, func(name string) protocol.DeleteTopicState {
		if w.partitions(name) > 0 && w.r.OneIn(2) {
			return protocol.DeleteTopicState{TopicId: w.r.TopicID(name)}
		}
		return protocol.DeleteTopicState{Name: protocol.String(name)}
	})
}

// mutate sends the request. Its rows count one after the other, and those that change nothing do not.
func (w *changes) mutate(m *mutation) {
	r, ids, before := w.r, topicNames(w.r), each(m.names, w.partitions)
	l, who, broker := w.client(fmt.Sprintf("sends %T in version %d for %v, which have %v partitions and would have %v,", m.request, m.version, m.names, before, m.after))
	c := l.send(m.request, m.version)
	answer, wait := l.answer(c), span{-1, -1}
	var a *account
	for i, name := range m.names {
		isRefused := slices.Contains(factsOf(answer, ids).about(name).codes(), protocol.ErrThrottlingQuotaExceeded)
		amount, debt := max(m.after[i]-before[i], before[i]-m.after[i]), span{-1, -1}
		if m.validates {
			amount = 0
		}
		if amount > 0 && a == nil {
			a = w.account(broker, changeRate, who, during(c))
		}
		if amount > 0 && m.version >= m.strictSince {
			debt = a.debt(during(c))
		}
		if isRefused && debt.most <= 0 || !isRefused && debt.least > 0 {
			r.Wrong("%s is refused: %t, and the debt that counts is %v ms. The quotas are %v", name, isRefused, debt, w.all)
		}
		if isRefused || amount == 0 {
			m.after[i], amount = before[i], 0
		}
		if a.use(amount); isRefused || amount > 0 && m.version < m.strictSince {
			wait = a.debt(during(c))
		}
	}
	scenario.Same(r, "the partitions of the topics", each(m.names, w.partitions), m.after)
	told := int32(reflect.ValueOf(answer).Elem().FieldByName("ThrottleTimeMs").Int())
	w.judgeWait(told, wait)
	w.leave(l, c, told)
}
