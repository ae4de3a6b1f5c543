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

// errorWalker calls found with each error code in a value.
type errorWalker func(v reflect.Value, found func(protocol.Error))

// newErrorWalker returns how to find the error codes in values of the type, or nil if it has none.
func (s *simulation) newErrorWalker(t reflect.Type) errorWalker {
	if t == reflect.TypeFor[protocol.Error]() {
		return func(v reflect.Value, found func(protocol.Error)) { found(protocol.Error(v.Int())) }
	}
	switch t.Kind() {
	case reflect.Pointer:
		if of := s.newErrorWalker(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				if !v.IsNil() {
					of(v.Elem(), found)
				}
			}
		}
	case reflect.Slice:
		if of := s.newErrorWalker(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				for i := range v.Len() {
					of(v.Index(i), found)
				}
			}
		}
	case reflect.Struct:
		return s.newStructErrorWalker(t)
	}
	return nil
}

func (s *simulation) newStructErrorWalker(t reflect.Type) errorWalker {
	type field struct {
		index int
		walk  errorWalker
	}
	var fields []field
	for i := range t.NumField() {
		if walk := s.newErrorWalker(t.Field(i).Type); walk != nil {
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

// unjustifiedErrors judges the answer that the broker at the address has given to a client's request of that time. It knew all metadata at the other time.
// Returned are the refusals that have no cause.
func (s *simulation) unjustifiedErrors(address string, request, response protocol.Message, sentAt, current task.Instant) (without []string) {
	key := request.APIKey()
	if key == protocol.KeyProduce || key == protocol.KeyFetch {
		return nil
	}
	t := reflect.TypeOf(response)
	walk, known := s.errorWalkers[t]
	if !known {
		walk = s.newErrorWalker(t)
		s.errorWalkers[t] = walk
	}
	if walk == nil {
		return nil
	}
	walk(reflect.ValueOf(response), func(code protocol.Error) {
		if code == protocol.ErrNone {
			return
		}
		if reason := s.unjustifiedError(address, request, code, sentAt, current); reason != "" {
			described, _ := protocol.APIByKey(key)
			without = append(without, fmt.Sprintf("%s at %s: %v after %v: %s", described.Name, address, code, s.kernel.Now().Sub(sentAt), reason))
		}
	})
	return without
}

// unjustifiedError says why there is no cause for the code, or nothing.
func (s *simulation) unjustifiedError(address string, request protocol.Message, code protocol.Error, sentAt, current task.Instant) string {
	if code == protocol.ErrUnknownServerError {
		return "no request may be answered with that"
	}
	row := s.apiTable.Of(request)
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
			return s.unjustifiedFindCoordinatorError(address, m.KeyType, keys[0], sentAt, current)
		}
		return ""
	}
	switch code {
	case protocol.ErrNotController, protocol.ErrRequestTimedOut:
		if row != nil && row.DecidedBy == api.ByController {
			return s.unjustifiedControllerError(address, sentAt)
		}
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		if group := groupIDOf(request); group != "" && row != nil && row.DecidedBy == api.ByCoordinator {
			return s.unjustifiedCoordinatorError(groupCoordinator, group, address, code, sentAt, current)
		}
	}
	return ""
}

// groupIDOf returns the group that a request is about, if it is about one, and its coordinator alone decides.
func groupIDOf(request protocol.Message) string {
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

// mayRejectAnything says whether something entitles the broker at the address to refuse whatever it was asked then: it has no room, its disk errs, it is
// stopping or starting, or it was told to.
func (s *simulation) mayRejectAnything(address string, sentAt task.Instant) bool {
	b := s.brokerAt(address)
	isFull := s.plan.Has(plan.Full, 0) || s.cluster != nil && s.cluster.fullDiskBroker != nil
	return isFull || s.plan.MayEndDirectory() || s.hasCorruption() || !b.up || b.upSince > sentAt || s.wasStoppingSince(address, sentAt) || s.injectedErrorSince(address, sentAt)
}

// unjustifiedControllerError says why somebody can decide about metadata, or nothing.
func (s *simulation) unjustifiedControllerError(address string, sentAt task.Instant) string {
	if s.mayRejectAnything(address, sentAt) {
		return ""
	}
	if s.cluster == nil {
		return "that broker decides alone, and is not stopping"
	}
	if since := sentAt.Add(-s.maxElectionTime()); s.isFaultFreeSince(since) {
		return fmt.Sprintf("for %v now nothing has hindered any broker", s.kernel.Now().Sub(since))
	}
	return ""
}

// maxElectionTime is how long the effects of a fault may last for who asks the controller: until it is missed, another one is elected, and brokers
// have heard of that.
func (s *simulation) maxElectionTime() time.Duration {
	config := s.brokers[0].config
	return config.Duration("controller.quorum.fetch.timeout.ms") + 3*config.Duration("controller.quorum.election.timeout.ms") + failureDetectionSlack
}

// isFaultFreeSince says whether nothing has hindered any broker since then, nor the network between them.
func (s *simulation) isFaultFreeSince(since task.Instant) bool {
	if since < 0 || s.healed && s.healedAt > since {
		return false
	}
	n := &s.plan.Network
	if !s.healed && (n.SlowPercent > 0 || n.LossIn > 0 || n.TailIn > 0 || n.WindowBytes > 0) {
		return false
	}
	s.updateDisruptions()
	progress := &s.progress
	return max(progress.partitionedUntil, progress.packetDelay.until) <= since && !slices.ContainsFunc(progress.disruptedUntil, func(until task.Instant) bool { return until > since }) &&
		(s.cluster == nil || !s.cluster.inOutage && !s.cluster.isVoterChangePending())
}

// unjustifiedFindCoordinatorError says why the broker at the address has no cause to say that nobody coordinates what has that key, or nothing.
func (s *simulation) unjustifiedFindCoordinatorError(address string, kind int8, key string, sentAt, current task.Instant) string {
	if s.mayRejectAnything(address, sentAt) {
		return ""
	}
	if s.cluster == nil {
		return "that broker coordinates everything"
	}
	t := s.cluster.image.Topics.At(coordinatorTopic(kind))
	if t == nil {
		return s.unjustifiedControllerError(address, sentAt) // who asks first has the topic made
	}
	p := t.Partitions.At(coordinatorPartition(key, t.Partitions.Len()))
	if s.cluster.leaderlessUntil[logKey{p.TopicID, p.ID}] >= current || s.cluster.fencedUntil[p.Leader] >= current {
		return ""
	}
	return fmt.Sprintf("%s-%d has had a leader all the time, and broker %d is it", p.Topic, p.ID, p.Leader)
}
