package sim

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/plan"
)

// Every answer to a client is looked at for refusals, whoever asked and whatever for: administrators, members and tools try again when they are
// told that nobody can decide now, or go on without. The codes that say so need a cause. Answers to producers and consumers are judged where these
// know more (client.judgeCause, client.judgeNotLeader).

// codeWalk calls found with each error code in a value.
type codeWalk func(v reflect.Value, found func(protocol.Error))

// walkOf returns how to find the error codes in values of the type, or nil if it has none.
func (w *world) walkOf(t reflect.Type) codeWalk {
	if t == reflect.TypeFor[protocol.Error]() {
		return func(v reflect.Value, found func(protocol.Error)) { found(protocol.Error(v.Int())) }
	}
	switch t.Kind() {
	case reflect.Pointer:
		if of := w.walkOf(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				if !v.IsNil() {
					of(v.Elem(), found)
				}
			}
		}
	case reflect.Slice:
		if of := w.walkOf(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				for i := range v.Len() {
					of(v.Index(i), found)
				}
			}
		}
	case reflect.Struct:
		return w.walkOfFields(t)
	}
	return nil
}

func (w *world) walkOfFields(t reflect.Type) codeWalk {
	type field struct {
		index int
		walk  codeWalk
	}
	var fields []field
	for i := range t.NumField() {
		if walk := w.walkOf(t.Field(i).Type); walk != nil {
			fields = append(fields, field{i, walk})
		}
	}
	if fields == nil {
		return nil
	}
	return func(v reflect.Value, found func(protocol.Error)) {
		for _, f := range fields {
			f.walk(v.Field(f.index), found)
		}
	}
}

// heard judges the answer that the broker at the address has given to a client's request of that time. It knew all metadata at the other time.
// Returned are the refusals that have no cause.
func (w *world) heard(address string, request, answer protocol.Message, asked, current task.Instant) (without []string) {
	key := request.APIKey()
	if key == protocol.KeyProduce || key == protocol.KeyFetch {
		return nil
	}
	t := reflect.TypeOf(answer)
	walk, known := w.codeWalks[t]
	if !known {
		walk = w.walkOf(t)
		w.codeWalks[t] = walk
	}
	if walk == nil {
		return nil
	}
	walk(reflect.ValueOf(answer), func(code protocol.Error) {
		if code == protocol.ErrNone {
			return
		}
		if why := w.unfounded(address, request, code, asked, current); why != "" {
			described, _ := protocol.APIByKey(key)
			without = append(without, fmt.Sprintf("%s at %s: %v after %v: %s", described.Name, address, code, w.kernel.Now().Sub(asked), why))
		}
	})
	return without
}

// unfounded says why there is no cause for the code, or nothing.
func (w *world) unfounded(address string, request protocol.Message, code protocol.Error, asked, current task.Instant) string {
	if code == protocol.ErrUnknownServerError {
		return "no request may be answered with that"
	}
	row := w.rows.Of(request)
	switch m := request.(type) {
	case *protocol.AddRaftVoterRequest, *protocol.RemoveRaftVoterRequest: // they wait for what a node does that may not be there
		return ""
	case *protocol.InitializeShareGroupStateRequest, *protocol.ReadShareGroupStateRequest, *protocol.ReadShareGroupStateSummaryRequest,
		*protocol.WriteShareGroupStateRequest, *protocol.DeleteShareGroupStateRequest: // their coordinator is that of a partition of a group
		return ""
	case *protocol.FindCoordinatorRequest:
		keys := m.CoordinatorKeys
		if len(keys) == 0 {
			keys = []string{m.Key}
		}
		if code == protocol.ErrCoordinatorNotAvailable && len(keys) == 1 {
			return w.foundInVain(address, m.KeyType, keys[0], asked, current)
		}
		return ""
	}
	switch code {
	case protocol.ErrNotController, protocol.ErrRequestTimedOut:
		if row != nil && row.By == api.ByController {
			return w.undecided(address, asked)
		}
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		if group := groupOf(request); group != "" && row != nil && row.By == api.ByCoordinator {
			return w.causeless(coordinatesGroups, group, address, code, asked, current)
		}
	}
	return ""
}

// groupOf returns the group that a request is about, if it is about one, and its coordinator alone decides.
func groupOf(request protocol.Message) string {
	v := reflect.ValueOf(request).Elem()
	if v.FieldByName("TransactionalId").IsValid() { // what the transaction's coordinator says is passed on
		return ""
	}
	switch group := v.FieldByName("GroupId"); {
	case !group.IsValid():
		return ""
	case group.Kind() == reflect.String:
		return group.String()
	default:
		id, _ := group.Interface().(protocol.NullString)
		return id.Value
	}
}

// mayRefuse says whether something entitles the broker at the address to refuse whatever it was asked then: it has no room, its disk errs, it is
// stopping or starting, or it was told to.
func (w *world) mayRefuse(address string, asked task.Instant) bool {
	b := w.brokerAt(address)
	isFull := w.plan.Has(plan.Full, 0) || w.cluster != nil && w.cluster.filled != nil
	return isFull || w.plan.MayEndDirectory() || w.damaged() || !b.up || b.upSince > asked || w.stopping(address, asked) || w.wasCommanded(address, asked)
}

// undecided says why somebody can decide about metadata, or nothing.
func (w *world) undecided(address string, asked task.Instant) string {
	if w.mayRefuse(address, asked) {
		return ""
	}
	if w.cluster == nil {
		return "that broker decides alone, and is not stopping"
	}
	if since := asked.Add(-w.electionTime()); w.isCalm(since) {
		return fmt.Sprintf("for %v now nothing has hindered any broker", w.kernel.Now().Sub(since))
	}
	return ""
}

// electionTime is how long the effects of a fault may last for who asks the controller: until it is missed, another one is elected, and brokers
// have heard of that.
func (w *world) electionTime() time.Duration {
	s := w.brokers[0].settings
	return s.Duration("controller.quorum.fetch.timeout.ms") + 3*s.Duration("controller.quorum.election.timeout.ms") + slackOfLoss
}

// isCalm says whether nothing has hindered any broker since then, nor the network between them.
func (w *world) isCalm(since task.Instant) bool {
	if since < 0 || w.healed && w.healedAt > since {
		return false
	}
	n := &w.plan.Network
	if !w.healed && (n.SlowPercent > 0 || n.LossIn > 0 || n.TailIn > 0 || n.WindowBytes > 0) {
		return false
	}
	w.lookAround()
	s := &w.standing
	return max(s.network, s.late.until) <= since && !slices.ContainsFunc(s.hindered, func(until task.Instant) bool { return until > since }) &&
		(w.cluster == nil || !w.cluster.holds && !w.cluster.isChanging())
}

// foundInVain says why the broker at the address has no cause to say that nobody coordinates what has that key, or nothing.
func (w *world) foundInVain(address string, kind int8, key string, asked, current task.Instant) string {
	if w.mayRefuse(address, asked) {
		return ""
	}
	if w.cluster == nil {
		return "that broker coordinates everything"
	}
	t := w.cluster.image.Topics.At(coordinatedIn(kind))
	if t == nil {
		return w.undecided(address, asked) // who asks first has the topic made
	}
	p := t.Partitions.At(shardOf(key, t.Partitions.Len()))
	if w.cluster.unledUntil[logKey{p.TopicID, p.ID}] >= current || w.cluster.outUntil[p.Leader] >= current {
		return ""
	}
	return fmt.Sprintf("%s-%d has had a leader all the time, and broker %d is it", p.Topic, p.ID, p.Leader)
}
