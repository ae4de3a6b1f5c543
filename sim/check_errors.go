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

// Every response to a client is scanned for error codes. Admin clients, group members and tools
// retry or carry on when the controller or a coordinator is unavailable, which would hide needless
// errors. Each such error therefore needs a cause. Produce and Fetch responses are checked in
// package client, which has more context for them.

// errorWalker calls found for each error code in a value.
type errorWalker func(v reflect.Value, found func(protocol.Error))

// newErrorWalker returns a walker for values of the type, or nil if the type has no error codes.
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

// unjustifiedErrors describes the errors in a response that have no cause. sentAt is when the
// request was sent, and current is when the broker at the address last had all committed metadata.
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

// unjustifiedError explains why the error has no cause, or returns "".
func (s *simulation) unjustifiedError(address string, request protocol.Message, code protocol.Error, sentAt, current task.Instant) string {
	if code == protocol.ErrUnknownServerError {
		return "this error is never valid"
	}
	row := s.apiTable.Of(request)
	switch m := request.(type) {
	case *protocol.AddRaftVoterRequest, *protocol.RemoveRaftVoterRequest: // these wait for a node that may be down
		return ""
	case *protocol.InitializeShareGroupStateRequest, *protocol.ReadShareGroupStateRequest, *protocol.ReadShareGroupStateSummaryRequest,
		// these use the coordinator of a share partition, not of the group
		*protocol.WriteShareGroupStateRequest, *protocol.DeleteShareGroupStateRequest:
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

// groupIDOf returns the group ID of a request that involves only the group coordinator, or "".
func groupIDOf(request protocol.Message) string {
	v := reflect.ValueOf(request).Elem()
	if v.FieldByName("TransactionalId").IsValid() { // errors of the transaction coordinator are passed through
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

// mayRejectAnything reports whether the broker at the address may fail any request sent at that
// time: its disk may be full or failing, it is starting or stopping, or a request fault fired.
func (s *simulation) mayRejectAnything(address string, sentAt task.Instant) bool {
	b := s.brokerAt(address)
	isFull := s.plan.Has(plan.Full, 0) || s.cluster != nil && s.cluster.fullDiskBroker != nil
	return isFull || s.plan.MayEndDirectory() || s.hasCorruption() || !b.up || b.upSince > sentAt || s.wasStoppingSince(address, sentAt) || s.injectedErrorSince(address, sentAt)
}

// unjustifiedControllerError explains why a controller should have been available, or returns "".
func (s *simulation) unjustifiedControllerError(address string, sentAt task.Instant) string {
	if s.mayRejectAnything(address, sentAt) {
		return ""
	}
	if s.cluster == nil {
		return "the only broker is its own controller, and is not shutting down"
	}
	if since := sentAt.Add(-s.maxElectionTime()); s.isFaultFreeSince(since) {
		return fmt.Sprintf("no fault has disrupted any broker for %v", s.kernel.Now().Sub(since))
	}
	return ""
}

// maxElectionTime is how long a fault may affect requests to the controller: the time to detect the
// failure, elect a new controller and inform the brokers.
func (s *simulation) maxElectionTime() time.Duration {
	config := s.brokers[0].config
	return config.Duration("controller.quorum.fetch.timeout.ms") + 3*config.Duration("controller.quorum.election.timeout.ms") + failureDetectionSlack
}

// isFaultFreeSince reports whether no fault has disrupted any broker or the network since the given
// time.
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

// unjustifiedFindCoordinatorError explains why the broker at the address should have found a
// coordinator for the key, or returns "".
func (s *simulation) unjustifiedFindCoordinatorError(address string, kind int8, key string, sentAt, current task.Instant) string {
	if s.mayRejectAnything(address, sentAt) {
		return ""
	}
	if s.cluster == nil {
		return "the only broker coordinates everything"
	}
	t := s.cluster.image.Topics.At(coordinatorTopic(kind))
	if t == nil {
		return s.unjustifiedControllerError(address, sentAt) // the first request creates the topic
	}
	p := t.Partitions.At(coordinatorPartition(key, t.Partitions.Len()))
	if s.cluster.leaderlessUntil[logKey{p.TopicID, p.ID}] >= current || s.cluster.fencedUntil[p.Leader] >= current {
		return ""
	}
	return fmt.Sprintf("%s-%d had a leader throughout, currently broker %d", p.Topic, p.ID, p.Leader)
}
