package traffic

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/linearizability"
)

// History returns the recorded batches as a history. The records of all workloads have different
// formats, so their values are assigned here, and a fetched batch gets those of the send that has
// its keys and values. An idempotent batch must be stored at most once if deduplicates is set.
func (r *BatchRecorder) History(deduplicates bool) *linearizability.History {
	b := &historyBuilder{deduplicates: deduplicates, nodes: make(map[int]*nodeClients)}
	incarnations := make(map[string]int)
	for _, l := range r.logs {
		if len(l.observations) == 0 || !r.cluster.Records(l.topic.Name) {
			continue
		}
		name := fmt.Sprintf("%s-%d", l.topic.Name, l.index)
		if incarnations[name]++; incarnations[name] > 1 {
			name = fmt.Sprintf("%s#%d", name, incarnations[name])
		}
		p := &partitionBuilder{
			historyBuilder: b, log: l, number: b.h.AddPartition(linearizability.Partition{Name: name, Expires: true}),
			sendOf: make(map[*attempt]*send), byKey: make(map[batchKey][]*send), lastPolls: make(map[uint32]int64),
		}
		p.addSends(r.attempts[l.index])
		p.addObservations(p.matchFetched())
	}
	return &b.h
}

type historyBuilder struct {
	h            linearizability.History
	deduplicates bool
	nodes        map[int]*nodeClients
}

// nodeClients are the clients of the history that stand for one node.
type nodeClients struct {
	producer, consumer uint32
	values             uint32 // the number of values that the producer has sent
}

func (b *historyBuilder) node(id int) *nodeClients {
	if b.nodes[id] == nil {
		producer := b.h.AddClient(linearizability.Client{Class: linearizability.Plain})
		b.nodes[id] = &nodeClients{producer: producer, consumer: b.h.AddClient(linearizability.Client{})}
	}
	return b.nodes[id]
}

// partitionBuilder adds the operations of one partition.
type partitionBuilder struct {
	*historyBuilder
	log       *partitionLog
	number    uint32
	sendOf    map[*attempt]*send
	byKey     map[batchKey][]*send // in the order of their calls
	lastPolls map[uint32]int64     // the time at which each client's last poll returned
}

// send is one operation of the history: one attempt, or all attempts of an idempotent batch.
type send struct {
	operation int
	attempts  []*attempt
	offset    int64 // where it was acknowledged or fetched, or -1
}

// mayReach reports whether the attempt may have been appended to the log.
func (a *attempt) mayReach(l *partitionLog) bool {
	return a.log == l || a.log == nil && (a.id == l.topic.ID || a.id == protocol.UUID{} && a.name == l.topic.Name)
}

func (p *partitionBuilder) addSends(attempts []*attempt) {
	for _, a := range attempts {
		if !a.mayReach(p.log) {
			continue
		}
		if !a.isIdempotent() || p.byKey[a.batchKey] == nil {
			p.byKey[a.batchKey] = append(p.byKey[a.batchKey], p.newSend(a))
		}
		s := p.byKey[a.batchKey][len(p.byKey[a.batchKey])-1]
		p.sendOf[a], s.attempts = s, append(s.attempts, a)
		switch o := &p.h.Operations[s.operation]; {
		case a.outcome == linearizability.OK && (o.Outcome != linearizability.OK || int64(a.ret) < o.Return):
			o.Outcome, o.Return, o.Offset, s.offset = a.outcome, int64(a.ret), a.offset, a.offset
		case a.outcome == linearizability.Unknown && o.Outcome == linearizability.Failed:
			o.Outcome, o.Return = a.outcome, linearizability.Never
		}
	}
}

// newSend adds a send that has failed until an attempt has another outcome. Each idempotent batch
// has a client of its own, because batches may arrive out of sequence.
func (p *partitionBuilder) newSend(a *attempt) *send {
	var first linearizability.Value
	switch n := p.node(a.client); {
	case !a.isIdempotent():
		first, n.values = linearizability.MakeValue(n.producer, n.values), n.values+uint32(a.count)
	case p.deduplicates:
		first = linearizability.MakeValue(p.h.AddClient(linearizability.Client{Class: linearizability.Idempotent}), 0)
	default:
		first = linearizability.MakeValue(p.h.AddClient(linearizability.Client{Class: linearizability.Retrying}), 0)
	}
	return &send{offset: -1, operation: p.h.Add(linearizability.Operation{
		Kind: linearizability.Send, Outcome: linearizability.Failed, Client: first.Client(), Partition: p.number,
		Epoch: linearizability.NoEpoch, Count: a.count, Call: int64(a.call), Return: int64(a.ret), First: first, Offset: -1,
	})}
}

// matchFetched returns the first value of each fetched batch. Several sends may have the same
// records. Lower offsets get the earlier ones, which is linearizable if any choice is.
func (p *partitionBuilder) matchFetched() map[*batch]linearizability.Value {
	values := make(map[*batch]linearizability.Value)
	byOffset := func(a, b *batch) int { return cmp.Compare(a.base, b.base) }
	for _, fetched := range slices.SortedStableFunc(slices.Values(p.log.fetched), byOffset) {
		s := p.findSend(fetched)
		if s == nil { // a client without sends makes the values unwritten
			values[fetched] = linearizability.MakeValue(p.h.AddClient(linearizability.Client{Class: linearizability.Plain}), 0)
			continue
		}
		if values[fetched] = p.h.Operations[s.operation].First; s.offset < 0 {
			s.offset = fetched.base
		}
	}
	return values
}

// findSend returns the send that best explains a fetched batch, or nil if none has its records.
func (p *partitionBuilder) findSend(fetched *batch) *send {
	sends := p.byKey[fetched.batchKey]
	for _, isCandidate := range []func(s *send) bool{
		func(s *send) bool { return s.offset == fetched.base },
		func(s *send) bool {
			return s.offset < 0 && p.h.Operations[s.operation].Outcome != linearizability.Failed
		},
		func(*send) bool { return true }, // it is stored twice, or although it failed
	} {
		for _, s := range sends {
			if isCandidate(s) && slices.ContainsFunc(s.attempts, func(a *attempt) bool { return fetched.isCopyOf(a.batch, p.log.topic.IsCompacted) }) {
				return s
			}
		}
	}
	return nil
}

// addObservations adds the polls. A batch that compaction has thinned out counts as whole. Where a
// response may skip batches, the consumer seeks across each gap.
func (p *partitionBuilder) addObservations(values map[*batch]linearizability.Value) {
	for i := range p.log.observations {
		o := &p.log.observations[i]
		if a := o.acked; a != nil {
			// A retry that is acknowledged at another offset shows the batch there.
			if sent := p.h.Operations[p.sendOf[a].operation]; a.offset != sent.Offset {
				p.addPoll(o, a.offset, []linearizability.Run{{Offset: a.offset, First: sent.First, Count: a.count, Epoch: linearizability.NoEpoch}})
			}
			continue
		}
		maySkip, from := o.from < 0 || p.log.topic.IsCompacted, o.batches[0].base
		if !maySkip {
			from = min(from, o.from)
		}
		var runs []linearizability.Run
		for n, b := range o.batches {
			if maySkip && n > 0 && b.base > o.batches[n-1].end() {
				p.addPoll(o, from, runs)
				from, runs = b.base, nil
			}
			runs = append(runs, linearizability.Run{Offset: b.base, First: values[b], Count: b.count, Epoch: linearizability.NoEpoch})
		}
		p.addPoll(o, from, runs)
	}
}

// addPoll adds a poll after the node's previous one, since a client of a history polls one at a
// time. A poll only proves that its batches were in the log when it returned, so a later time
// cannot make a legal history illegal.
func (p *partitionBuilder) addPoll(o *observation, from int64, runs []linearizability.Run) {
	client := p.node(o.client).consumer
	call := max(int64(o.call), p.lastPolls[client]+1)
	p.lastPolls[client] = max(int64(o.ret), call)
	p.h.Add(linearizability.Operation{
		Kind: linearizability.Poll, Client: client, Partition: p.number, Epoch: linearizability.NoEpoch,
		Call: call, Return: p.lastPolls[client], Offset: from, Runs: runs,
	})
}
