package explore_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/fuzz/explore"
	"barnabas/linearizability/replication"
)

// cluster is the replication model on three brokers. It offers the model more steps than are safe,
// and only the model's rules reject them. The model knows a log by its last epoch and end offset.
// The cluster also has the records, one letter each, on which the invariants are stated.
type cluster struct {
	replication.Model // Replicas and Brokers are indexed by broker
	left              bounds

	logs      [3]string
	termLogs  [8]string // the leader's log, by leader epoch
	committed string
	lossy     replication.Set // replicas that have lost durable records and are not verified yet
	anyLoss   bool
	// uncleanEpoch is the leader epoch of the last unclean election. What earlier leaders commit is
	// no longer guaranteed.
	uncleanEpoch int32
}

// bounds limits the steps that can repeat without end. All other steps are unlimited.
type bounds struct {
	records   int8 // appends by leaders
	changes   int8 // partition records, apart from those of restarts
	proposals int8
	restarts  int8
	losses    int8 // restarts that lose durable records
	unclean   int8 // changes that are unclean elections
	reassigns int8 // changes that are steps of a reassignment
}

// The brokers.
const (
	a replication.Set = 1 << iota
	b
	c
)

// newCluster returns a cluster whose brokers have applied the first metadata. Broker a leads.
func newCluster(first replication.Metadata, left bounds, without replication.Rule) *cluster {
	w := &cluster{Model: replication.Model{Observed: a | b | c, Without: without}, left: left}
	first.Leader = a
	for id := range w.Observed.All {
		w.Register(id, 0)
		w.Open(replication.Replica{Broker: id, Log: replication.Log{Epoch: replication.None}})
	}
	if rule := w.Commit(first); rule != replication.Legal {
		panic(rule)
	}
	for i := range w.Replicas {
		w.Learn(&w.Replicas[i], 0)
	}
	return w
}

// move is a step of broker i, or a change by the controller that concerns it.
type move struct {
	kind, i, n int
	leader     replication.Set // after a change
}

const (
	learns = iota // partition epoch n
	appends
	fetches
	truncates // to offset n
	syncs
	advances // to offset n
	proposes // to add broker n
	forgetsPending
	deletesReplica
	restartsTrusted // with n records, as the next two
	restartsUnverified
	restartsWithdrawn
	elects
	removesFromISR
	addsToISR
	accepts // proposal n
	electsAlone
	electsUnclean
	electsByComparison // with the log of broker n
	addsReplica
	removesReplica
	endsAdding
)

var moveNames = [...]string{
	"applies partition epoch", "appends", "fetches", "truncates to", "syncs", "advances its high watermark to",
	"proposes to add broker", "forgets its pending members", "deletes its replica",
	"restarts as trusted, with records:", "restarts as unverified, with records:", "restarts outside the ISR, with records:",
	"election", "leaves the ISR", "enters the ISR", "the controller accepts proposal", "is elected as the only ISR member",
	"is elected uncleanly", "wins a log comparison with broker", "becomes a replica", "is no longer a replica",
	"the reassignment ends",
}

func (m move) encode() explore.Move {
	return explore.Move(m.kind<<16 | m.i<<12 | m.n<<4 | int(m.leader))
}

func decode(m explore.Move) move {
	return move{int(m >> 16), int(m >> 12 & 15), int(m >> 4 & 255), replication.Set(m & 15)}
}

func (w *cluster) Tell(encoded explore.Move) string {
	m, v := decode(encoded), w.Current()
	return fmt.Sprintf("[epoch %d, leader %03b, ISR %03b, ELR %03b, unverified %03b, logs %q] broker %d: %s %d",
		v.Epoch, v.Leader, v.ISR, v.ELR, v.Unverified, w.logs, m.i, moveNames[m.kind], m.n)
}

func (w *cluster) Moves(into []explore.Move) []explore.Move {
	add := func(m move) { into = append(into, m.encode()) }
	for i := range w.Replicas {
		w.metadataMoves(i, add)
		w.replicaMoves(i, add)
		w.restartMoves(i, add)
	}
	if w.left.changes > 0 {
		w.controllerMoves(add)
	}
	return into
}

// metadataMoves offers every newer version, except those that a follower cannot tell from the one
// before.
func (w *cluster) metadataMoves(i int, add func(move)) {
	r := &w.Replicas[i]
	for n := max(r.Epoch+1, w.Brokers[i].RegisteredIn); int(n) < len(w.Versions); n++ {
		v := &w.Versions[n]
		if v.Leader == r.Broker || n == w.Brokers[i].RegisteredIn || n == 0 ||
			v.LeaderEpoch != w.Versions[n-1].LeaderEpoch || v.Replicas != w.Versions[n-1].Replicas {
			add(move{kind: learns, i: i, n: int(n)})
		}
	}
}

func (w *cluster) replicaMoves(i int, add func(move)) {
	r := &w.Replicas[i]
	v := w.Version(r.Epoch)
	if v == nil {
		return
	}
	if !v.Replicas.Has(r.Broker) {
		if r.Log.End > 0 {
			add(move{kind: deletesReplica, i: i})
		}
		return
	}
	if r.DurableEnd < r.Log.End {
		add(move{kind: syncs, i: i})
	}
	for n := range int(r.Log.End) {
		add(move{kind: truncates, i: i, n: n})
		if int64(n) >= r.Committed {
			add(move{kind: advances, i: i, n: n + 1})
		}
	}
	if v.Leader != r.Broker {
		if len(w.termLogs[v.LeaderEpoch]) > len(w.logs[i]) {
			add(move{kind: fetches, i: i})
		}
		return
	}
	if w.left.records > 0 {
		add(move{kind: appends, i: i})
	}
	if r.Pending != 0 {
		add(move{kind: forgetsPending, i: i})
	}
	for n := range w.Replicas { // a proposed shrink adds nothing: the controller may shrink at any time
		if w.left.proposals > 0 && (v.Replicas &^ (v.ISR &^ v.Unverified)).Has(1<<n) {
			add(move{kind: proposes, i: i, n: n})
		}
	}
}

// restartMoves offers crashes, which lose the records that are not durable and perhaps others.
func (w *cluster) restartMoves(i int, add func(move)) {
	if w.left.restarts == 0 {
		return
	}
	for n := range int(w.Replicas[i].DurableEnd) + 1 {
		if int64(n) < w.Replicas[i].DurableEnd && w.left.losses == 0 {
			continue
		}
		for _, kind := range []int{restartsTrusted, restartsUnverified, restartsWithdrawn} {
			w.withLeaders(move{kind: kind, i: i, n: n}, add)
		}
	}
}

func (w *cluster) controllerMoves(add func(move)) {
	v := w.Current()
	for n := range w.Proposals {
		w.withLeaders(move{kind: accepts, n: n}, add)
	}
	if v.Adding != 0 {
		add(move{kind: endsAdding, leader: v.Leader})
	}
	for i := range w.Replicas {
		id := w.Replicas[i].Broker
		if w.left.reassigns > 0 && v.Replicas.Has(id) {
			w.withLeaders(move{kind: removesReplica, i: i}, add)
		} else if w.left.reassigns > 0 {
			add(move{kind: addsReplica, i: i, leader: v.Leader})
		}
		if v.ISR.Has(id) {
			w.withLeaders(move{kind: removesFromISR, i: i}, add)
		} else {
			add(move{kind: addsToISR, i: i, leader: v.Leader})
		}
		if id == v.Leader {
			continue
		}
		add(move{kind: elects, i: i, leader: id})
		if v.Leader != 0 || v.Unverified == 0 || v.Complete().Has(id) { // otherwise it is a log comparison
			add(move{kind: electsAlone, i: i, leader: id})
		}
		if w.left.unclean > 0 {
			add(move{kind: electsUnclean, i: i, leader: id})
		}
		for n := range w.Replicas {
			if w.winsComparison(i, n) {
				add(move{kind: electsByComparison, i: i, n: n, leader: id})
			}
		}
	}
}

// withLeaders offers a change with the current leader and, if it concerns that, with every other.
func (w *cluster) withLeaders(m move, add func(move)) {
	for _, m.leader = range []replication.Set{0, a, b, c} {
		if current := w.Current().Leader; m.leader == current || m.kind != accepts && current == 1<<m.i {
			add(m)
		}
	}
}

// winsComparison states the failure assumption of rule S10: the comparison includes a member n that
// has lost nothing. Both replicas have learned that there is no leader, and report durable logs.
func (w *cluster) winsComparison(i, n int) bool {
	v, winner, member := w.Current(), &w.Replicas[i], &w.Replicas[n]
	for _, r := range []*replication.Replica{winner, member} {
		if known := w.Version(r.Epoch); known == nil || known.LeaderEpoch != v.LeaderEpoch || r.DurableEnd < r.Log.End {
			return false
		}
	}
	if v.Leader != 0 || v.Unverified == 0 || !(v.Members() &^ w.lossy).Has(member.Broker) {
		return false
	}
	// This model has no caught-up epochs, which ranking_test.go explores. The epoch of the last record
	// ranks only members correctly, so any other log must extend the member's.
	ours, theirs := w.Prefix(winner.Log, winner.Log.End), w.Prefix(member.Log, member.Log.End)
	if v.Members().Has(winner.Broker) {
		return theirs.End == 0 || ours.End > 0 && cmp.Or(cmp.Compare(ours.Epoch, theirs.Epoch), cmp.Compare(ours.End, theirs.End)) >= 0
	}
	return ours.End > theirs.End && (theirs.End == 0 || w.Prefix(ours, theirs.End) == theirs)
}

// After returns the cluster itself if a rule forbids the move.
func (w *cluster) After(encoded explore.Move) (*cluster, error) {
	next, m := *w, decode(encoded)
	next.Versions, next.Brokers, next.Replicas = slices.Clip(w.Versions), slices.Clone(w.Brokers), slices.Clone(w.Replicas)
	next.Terms, next.Fetches, next.Proposals = slices.Clone(w.Terms), slices.Clone(w.Fetches), slices.Clone(w.Proposals)
	var rule replication.Rule
	switch {
	case m.kind >= elects:
		next.left.changes--
		rule = next.change(m)
	case m.kind >= restartsTrusted:
		rule = next.restart(m)
	default:
		rule = next.replicaStep(m)
	}
	if rule == replication.ElectComplete && m.kind == electsByComparison {
		return w, fmt.Errorf("the log comparison breaks the rule that %s", rule)
	}
	if rule != replication.Legal {
		return w, nil
	}
	err := next.checkInvariants()
	next.lossy &^= next.Current().Complete()
	return &next, err
}

func (w *cluster) replicaStep(m move) (rule replication.Rule) {
	r, log := &w.Replicas[m.i], &w.logs[m.i]
	v := w.Version(r.Epoch)
	switch m.kind {
	case learns:
		rule = w.Learn(r, int32(m.n))
	case appends:
		*log += string(rune('a' + w.left.records))
		w.left.records--
		rule = w.Append(r, replication.Log{Epoch: v.LeaderEpoch, End: r.Log.End + 1})
	case fetches:
		*log += w.termLogs[v.LeaderEpoch][r.Log.End : r.Log.End+1]
		rule = w.Append(r, w.Prefix(w.Term(v.LeaderEpoch).Log(), r.Log.End+1))
	case truncates:
		*log = (*log)[:m.n]
		rule = w.Truncate(r, int64(m.n))
	case syncs:
		rule = w.Sync(r, r.Log.End)
	case advances:
		rule = w.Advance(r, int64(m.n))
		if v.Leader == r.Broker && v.LeaderEpoch >= w.uncleanEpoch && m.n > len(w.committed) && strings.HasPrefix(*log, w.committed) {
			w.committed = (*log)[:m.n]
		}
	case proposes:
		w.left.proposals--
		var isr []replication.Process
		for id := range (v.ISR&^v.Unverified | 1<<m.n).All {
			isr = append(isr, replication.Process{Broker: id, Epoch: w.Broker(id).Epoch})
		}
		rule = w.Propose(r, isr)
	case forgetsPending:
		rule = w.SetPending(r, 0)
	case deletesReplica:
		// The model sees the deletion when the replica is opened again.
		epoch := r.Epoch
		r.Epoch, *log = w.Broker(r.Broker).RemovedIn-1, ""
		w.Open(replication.Replica{Broker: r.Broker, BrokerEpoch: r.BrokerEpoch, Log: replication.Log{Epoch: replication.None}})
		rule = w.Learn(r, epoch)
	}
	if v = w.Version(r.Epoch); rule == replication.Legal && v.Leader == r.Broker {
		w.termLogs[v.LeaderEpoch] = *log
	}
	return rule
}

// restart replaces a broker's process. The time for which it is down needs no step: the old process
// may simply take no more steps.
func (w *cluster) restart(m move) replication.Rule {
	old, before := w.Replicas[m.i], *w.Current()
	if m.kind != restartsTrusted || m.leader != before.Leader {
		if rule := w.change(m); rule != replication.Legal {
			return rule
		}
	}
	w.left.restarts--
	if int64(m.n) < old.DurableEnd {
		w.left.losses--
		w.lossy, w.anyLoss = w.lossy|old.Broker, true
		if w.Current().Replicas == old.Broker { // the only copy
			w.committed, w.uncleanEpoch = "", before.LeaderEpoch+1
		}
	}
	w.Register(old.Broker, old.BrokerEpoch+1)
	rule := w.Open(replication.Replica{
		Broker: old.Broker, BrokerEpoch: old.BrokerEpoch + 1, Log: w.Prefix(old.Log, int64(m.n)), DurableEnd: int64(m.n),
	})
	if rule == replication.Legal {
		w.Replicas[m.i], w.Replicas, w.logs[m.i] = w.Replicas[3], w.Replicas[:3], w.logs[m.i][:m.n]
	}
	return rule
}

// change commits a partition record. Of its variants it takes the most dangerous one that the rules
// allow: the largest ELR, and no new leader epoch.
func (w *cluster) change(m move) (rule replication.Rule) {
	before, id := *w.Current(), replication.Set(1)<<m.i
	next, withdrawn, compared := before, replication.Set(0), replication.Set(0)
	next.Leader, next.Recovering = m.leader, false
	switch m.kind {
	case restartsUnverified:
		next.Unverified |= id
	case restartsWithdrawn:
		next.ISR, withdrawn = next.ISR&^id, id
	case removesFromISR:
		next.ISR &^= id
	case addsToISR:
		next.ISR |= id
	case accepts:
		next.ISR = w.Proposals[m.n].ISR
		next.Unverified &^= next.ISR
	case electsByComparison:
		next.ISR, next.Unverified, compared = id, next.Unverified&^id, 1<<m.n
	case electsAlone:
		next.ISR, next.Unverified = id, next.Unverified&^id
	case electsUnclean:
		w.left.unclean--
		next.ISR, next.Recovering, next.Unverified, withdrawn = id, true, 0, next.Replicas
		w.committed, w.uncleanEpoch = "", before.LeaderEpoch+1
	case addsReplica:
		w.left.reassigns--
		next.Replicas, next.Adding = next.Replicas|id, next.Adding|id
	case removesReplica:
		w.left.reassigns--
		next.Replicas, next.Adding, next.ISR = next.Replicas&^id, next.Adding&^id, next.ISR&^id
	case endsAdding:
		next.Adding = 0
	}
	outside, unverified := next.Replicas&^next.ISR&^withdrawn, next.Unverified
	for bump := range int32(2) {
		for _, elr := range []replication.Set{outside, outside & before.Members(), 0} {
			next.Epoch, next.LeaderEpoch, next.ELR = before.Epoch+1, before.LeaderEpoch+bump, elr
			next.Unverified = unverified & next.Members()
			if rule = w.CommitComparison(next, compared); rule == replication.Legal {
				return rule
			}
		}
	}
	return rule
}

// Key leaves out what no step can use any more: versions that every replica has passed, and fetches
// for a leader that has moved on.
func (w *cluster) Key() uint64 {
	l := w.left
	key := mix(0, l.records, l.changes, l.proposals, l.restarts, l.losses, l.unclean, l.reassigns)
	key = mixText(mix(key, int64(w.lossy), int64(w.uncleanEpoch), toInt(w.anyLoss)), w.committed)
	oldest := w.Current().Epoch
	var leads [len(w.termLogs)]bool // by leader epoch: its leader has not moved on
	for i := range w.Replicas {
		r, broker := &w.Replicas[i], &w.Brokers[i]
		key = mix(key, r.BrokerEpoch, int64(r.Epoch), int64(r.Log.Epoch), r.DurableEnd, r.Committed, int64(r.Pending),
			int64(broker.RegisteredIn), int64(broker.RegisteredInLeaderEpoch), broker.DistrustedEpoch, int64(broker.RemovedIn))
		key = mixText(key, w.logs[i])
		from := max(r.Epoch, broker.RegisteredIn, 0)
		oldest = min(oldest, from)
		for _, v := range w.Versions[from:] {
			leads[v.LeaderEpoch] = leads[v.LeaderEpoch] || v.Leader == r.Broker
		}
	}
	for _, v := range w.Versions[oldest:] {
		key = mix(key, v.Leader, v.Replicas, v.Adding, v.ISR, v.ELR, v.Unverified, replication.Set(v.LeaderEpoch), replication.Set(v.Epoch))
	}
	for _, t := range w.Terms { // the sums do not depend on the order
		key += mixText(mix(1, int64(t.LeaderEpoch), int64(t.Base.Epoch), t.Base.End, t.Committed), w.termLogs[t.LeaderEpoch])
	}
	for _, f := range w.Fetches {
		if leads[f.LeaderEpoch] {
			key += mix(2, int64(f.Broker), f.BrokerEpoch, int64(f.LeaderEpoch), int64(f.Log.Epoch), f.Log.End, f.DurableEnd)
		}
	}
	for _, p := range w.Proposals {
		key += mix(3, int64(p.Epoch), int64(p.ISR), toInt(p.Stale))
	}
	return key
}

func mix[T int8 | int64 | byte | replication.Set](key uint64, values ...T) uint64 {
	for _, v := range values {
		key = (key ^ uint64(v) + 0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9
		key ^= key >> 29
	}
	return key
}

func mixText(key uint64, text string) uint64 { return mix(mix(key, int64(len(text))), []byte(text)...) }

func toInt(is bool) int64 {
	if is {
		return 1
	}
	return 0
}
