package access

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func mutationQuotaSetup(d *scenario.Draws) scenario.Setup {
	return withQuotaWindows(d, withAuthorizer(scenario.Setup{Brokers: 1}, true), "controller.").With("num.partitions", fmt.Sprint(d.Between(1, 3)))
}

// mutationQuotaRun has clients create topics, add partitions and delete topics under
// controller_mutation_rate (KIP-599).
type mutationQuotaRun struct{ bucketModel }

// mutation is a request that creates or deletes partitions.
type mutation struct {
	request      protocol.Message
	version      int16
	strictSince  int16 // the first version that rejects a client in debt; older ones only throttle it
	validateOnly bool
	names        []string
	after        []int // each topic's partition count if its item succeeds
}

func playMutationQuotas(r *scenario.Run) {
	w := &mutationQuotaRun{bucketModel{
		quotaModel: quotaModel{r: r, keys: []string{mutationRate}, rates: []float64{0.25, 0.4, 1, 1.5}}, buckets: make(map[bucketKey]*quotaBucket),
		burstMs: 1000 * float64(intConfig(r, "controller.quota.window.num")*intConfig(r, "controller.quota.window.size.seconds")),
	}}
	w.set(scenario.Pick(r, entity{user: defaultEntity}, entity{client: defaultEntity}), mutationRate, scenario.Pick(r, w.rates...))
	for range r.Between(20, 30) {
		switch r.Below(16) {
		case 0:
			r.DiscardState(1)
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

func (w *mutationQuotaRun) partitions(name string) int {
	if t := w.r.Image().Topics.At(name); t != nil {
		return t.Partitions.Len()
	}
	return 0
}

// chooseVersion chooses the last permissive version, the first strict version, or any version.
func (w *mutationQuotaRun) chooseVersion(m *mutation, request protocol.Message, minimum, strictSince int16) {
	m.request, m.strictSince = request, strictSince
	m.version = scenario.Pick(w.r, strictSince-1, strictSince, w.r.Version(request, minimum, scenario.Latest))
}

func (w *mutationQuotaRun) create(m *mutation) {
	r, request := w.r, &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, ValidateOnly: w.r.OneIn(8)}
	for _, name := range m.names {
		count := r.Between(1, 3)
		t := protocol.CreatableTopic{Name: name, NumPartitions: int32(count), ReplicationFactor: 1}
		switch r.Below(3) {
		case 0:
			t.NumPartitions, count = -1, intConfig(r, "num.partitions")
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
	m.validateOnly = request.ValidateOnly
	w.chooseVersion(m, request, 4, 6)
}

func (w *mutationQuotaRun) grow(m *mutation) {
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
	m.validateOnly = request.ValidateOnly
	w.chooseVersion(m, request, 0, 3)
}

func (w *mutationQuotaRun) remove(m *mutation) {
	request := &protocol.DeleteTopicsRequest{TimeoutMs: timeoutMs}
	m.after = make([]int, len(m.names))
	if w.chooseVersion(m, request, 0, 5); m.version < deleteIDsSince {
		request.TopicNames = m.names
		return
	}
	request.Topics = mapSlice(m.names, func(name string) protocol.DeleteTopicState {
		if w.partitions(name) > 0 && w.r.OneIn(2) {
			return protocol.DeleteTopicState{TopicId: w.r.TopicID(name)}
		}
		return protocol.DeleteTopicState{Name: protocol.String(name)}
	})
}

// mutate sends the request. Its items are charged in order, and items that change nothing are free.
func (w *mutationQuotaRun) mutate(m *mutation) {
	r, ids, before := w.r, topicNames(w.r), mapSlice(m.names, w.partitions)
	l, client, broker := w.connectRandomClient(fmt.Sprintf("sends %T in version %d for %v, which have %v partitions and would have %v,", m.request, m.version, m.names, before, m.after))
	c := l.send(m.request, m.version)
	response, wait := l.mustReceive(c), interval{-1, -1}
	var a *quotaBucket
	for i, name := range m.names {
		isRejected := slices.Contains(flattenResponse(response, ids).forResource(name).codes(), protocol.ErrThrottlingQuotaExceeded)
		amount, debt := max(m.after[i]-before[i], before[i]-m.after[i]), interval{-1, -1}
		if m.validateOnly {
			amount = 0
		}
		if amount > 0 && a == nil {
			a = w.bucket(broker, mutationRate, client, callInterval(c))
		}
		if amount > 0 && m.version >= m.strictSince {
			debt = a.debt(callInterval(c))
		}
		if isRejected && debt.upper <= 0 || !isRejected && debt.lower > 0 {
			r.Wrong("%s was rejected: %t, but the applicable debt is %v ms; quotas: %v", name, isRejected, debt, w.values)
		}
		if isRejected || amount == 0 {
			m.after[i], amount = before[i], 0
		}
		if a.use(amount); isRejected || amount > 0 && m.version < m.strictSince {
			wait = a.debt(callInterval(c))
		}
	}
	scenario.Same(r, "partition counts of the topics", mapSlice(m.names, w.partitions), m.after)
	reported := int32(reflect.ValueOf(response).Elem().FieldByName("ThrottleTimeMs").Int())
	w.checkThrottleTime(reported, wait)
	w.checkMutedAndClose(l, c, reported)
}
