package sim

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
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
	s.countResponseChecks(address, request, sentAt)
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
	case *protocol.AlterShareGroupOffsetsRequest, *protocol.DeleteShareGroupOffsetsRequest: // these need both
		needed := append(s.shareStateReplicas(request), s.brokerAt(address).id)
		if s.isExcused(excuse.ShareCoordinatorError, code, sentAt, needed...) {
			return ""
		}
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
			return s.unjustifiedControllerError(address, code, sentAt)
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

// unjustifiedControllerError explains why a controller should have been available, or returns "".
func (s *simulation) unjustifiedControllerError(address string, code protocol.Error, sentAt task.Instant) string {
	check, since := s.controllerCheck(sentAt)
	switch {
	case s.isExcusedAt(check, address, code, since):
		return ""
	case s.cluster == nil:
		return "the only broker is its own controller, and is not shutting down"
	}
	return fmt.Sprintf("no fault has disrupted any broker for %v", s.kernel.Now().Sub(since))
}

// controllerCheck returns the check of a request to the controller, and the start of the period in
// which a cause can explain an error.
func (s *simulation) controllerCheck(sentAt task.Instant) (excuse.Check, task.Instant) {
	if s.cluster == nil {
		return excuse.BrokerError, sentAt
	}
	return excuse.ControllerError, sentAt.Add(-s.maxElectionTime())
}

// maxElectionTime is how long a fault may affect requests to the controller: the time to detect the
// failure, elect a new controller and inform the brokers.
func (s *simulation) maxElectionTime() time.Duration {
	config := s.brokers[0].config
	return config.Duration("controller.quorum.fetch.timeout.ms") + 3*config.Duration("controller.quorum.election.timeout.ms") + failureDetectionSlack
}

// unjustifiedFindCoordinatorError explains why the broker at the address should have found a
// coordinator for the key, or returns "".
func (s *simulation) unjustifiedFindCoordinatorError(address string, kind int8, key string, sentAt, current task.Instant) string {
	const code = protocol.ErrCoordinatorNotAvailable
	if s.isExcusedAt(excuse.BrokerError, address, code, sentAt) {
		return ""
	}
	if s.cluster == nil {
		return "the only broker coordinates everything"
	}
	t := s.cluster.image.Topics.At(coordinatorTopic(kind))
	if t == nil {
		return s.unjustifiedControllerError(address, code, sentAt) // the first request creates the topic
	}
	p := t.Partitions.At(coordinatorPartition(key, t.Partitions.Len()))
	if s.cluster.leaderlessUntil[logKey{p.TopicID, p.ID}] >= current || s.cluster.fencedUntil[p.Leader] >= current {
		return ""
	}
	return fmt.Sprintf("%s-%d had a leader throughout, currently broker %d", p.Topic, p.ID, p.Leader)
}

// wereAllFenced implements client.Hooks.AllFenced.
func (s *simulation) wereAllFenced(since task.Instant) bool {
	return s.cluster != nil && !slices.ContainsFunc(s.brokers, func(b *broker) bool {
		return s.plan.Keeps(int(b.id)) && s.cluster.fencedUntil[b.id] < since && !s.wasStoppingSince(s.addressOf(b), since)
	})
}
