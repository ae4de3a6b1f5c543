package check

import (
	"fmt"
	"reflect"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
)

// Errors scans every response to a client for error codes. Admin clients, group members and tools
// retry or carry on when the controller or a coordinator is unavailable, which would hide needless
// errors. Each such error therefore needs a cause. Produce and Fetch responses are checked in
// package client, which has more context for them.
type Errors struct {
	env      *Env
	replicas *Replicas
	tiering  *Tiering
	apis     *api.Specs // the APIs that brokers serve
	walkers  map[reflect.Type]errorWalker
}

// errorWalker calls found for each error code in a value.
type errorWalker func(v reflect.Value, found func(protocol.Error))

// newErrorWalker returns a walker for values of the type, or nil if the type has no error codes.
func newErrorWalker(t reflect.Type) errorWalker {
	if t == reflect.TypeFor[protocol.Error]() {
		return func(v reflect.Value, found func(protocol.Error)) { found(protocol.Error(v.Int())) }
	}
	switch t.Kind() {
	case reflect.Pointer:
		if of := newErrorWalker(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				if !v.IsNil() {
					of(v.Elem(), found)
				}
			}
		}
	case reflect.Slice:
		if of := newErrorWalker(t.Elem()); of != nil {
			return func(v reflect.Value, found func(protocol.Error)) {
				for i := range v.Len() {
					of(v.Index(i), found)
				}
			}
		}
	case reflect.Struct:
		return newStructErrorWalker(t)
	}
	return nil
}

func newStructErrorWalker(t reflect.Type) errorWalker {
	type field struct {
		index int
		walk  errorWalker
	}
	var fields []field
	for i := range t.NumField() {
		if walk := newErrorWalker(t.Field(i).Type); walk != nil {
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

// unjustifiedErrors implements client.Hooks.UnjustifiedErrors. current is when the broker at the
// address last had all committed metadata.
func (c *Errors) unjustifiedErrors(address string, request, response protocol.Message, sentAt, current task.Instant) (without []string) {
	b, key := c.env.BrokerAt(address), request.APIKey()
	if key == protocol.KeyProduce || key == protocol.KeyFetch {
		if c.env.Causes.Examine(excuse.StorageError, true, sentAt, b.ID); c.env.IsCluster() {
			c.env.Causes.Examine(excuse.LeaderError, true, sentAt, b.ID)
		}
		return nil
	}
	c.countChecks(b, request, sentAt)
	t := reflect.TypeOf(response)
	walk, known := c.walkers[t]
	if !known {
		walk = newErrorWalker(t)
		c.walkers[t] = walk
	}
	if walk == nil {
		return nil
	}
	walk(reflect.ValueOf(response), func(code protocol.Error) {
		if code == protocol.ErrNone {
			return
		}
		if reason := c.unjustifiedError(b, request, code, sentAt, current); reason != "" {
			described, _ := protocol.APIByKey(key)
			without = append(without, fmt.Sprintf("%s at %s: %v after %v: %s", described.Name, address, code, c.env.Now().Sub(sentAt), reason))
		}
	})
	return without
}

// countChecks counts the checks that apply to the response to a request. Errors are rare, so only
// the responses without one show whether a check is active.
func (c *Errors) countChecks(b *view.Broker, request protocol.Message, sentAt task.Instant) {
	switch row := c.apis.Of(request); {
	case request.APIKey() == protocol.KeyFindCoordinator:
		c.env.Causes.Examine(excuse.BrokerError, true, sentAt, b.ID)
	case row == nil:
	case row.DecidedBy == api.ByController:
		c.env.examine(c.controllerCheck(), sentAt, b.ID)
	case row.DecidedBy == api.ByCoordinator:
		if group := groupIDOf(request); group != "" {
			since, _, isCoordinator := c.coordinatorSince(b, protocol.ConsumerOffsets, group)
			c.env.Causes.Examine(excuse.CoordinatorError, isCoordinator && since <= sentAt, sentAt, b.ID)
		}
	}
}

// unjustifiedError explains why the error has no cause, or returns "".
func (c *Errors) unjustifiedError(b *view.Broker, request protocol.Message, code protocol.Error, sentAt, current task.Instant) string {
	if code == protocol.ErrUnknownServerError {
		return "this error is never valid"
	}
	row := c.apis.Of(request)
	switch m := request.(type) {
	case *protocol.AddRaftVoterRequest, *protocol.RemoveRaftVoterRequest: // these wait for a node that may be down
		return ""
	case *protocol.InitializeShareGroupStateRequest, *protocol.ReadShareGroupStateRequest, *protocol.ReadShareGroupStateSummaryRequest,
		// these use the coordinator of a share partition, not of the group
		*protocol.WriteShareGroupStateRequest, *protocol.DeleteShareGroupStateRequest:
		return ""
	case *protocol.AlterShareGroupOffsetsRequest, *protocol.DeleteShareGroupOffsetsRequest: // these need both
		replicas, underMinISRUntil := c.shareStateReplicas(request)
		wasUnderMinISR := underMinISRUntil > 0 && underMinISRUntil >= current
		if code == protocol.ErrCoordinatorNotAvailable && (wasUnderMinISR || c.isCoordinatorBlocked(sentAt, append(replicas, b.ID))) {
			return ""
		}
	case *protocol.FindCoordinatorRequest:
		keys := m.CoordinatorKeys
		if len(keys) == 0 {
			keys = []string{m.Key}
		}
		if code == protocol.ErrCoordinatorNotAvailable && len(keys) == 1 {
			return c.unjustifiedFindCoordinatorError(b, m.KeyType, keys[0], sentAt, current)
		}
		return ""
	}
	switch code {
	case protocol.ErrNotController, protocol.ErrRequestTimedOut:
		if row != nil && row.DecidedBy == api.ByController {
			return c.UnjustifiedControllerError(b, code, sentAt)
		}
	case protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		if group := groupIDOf(request); group != "" && row != nil && row.DecidedBy == api.ByCoordinator {
			return c.unjustifiedCoordinatorError(groupCoordinator, group, b.Address, code, sentAt, current)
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

// UnjustifiedControllerError explains why a controller should have been available, or returns "".
func (c *Errors) UnjustifiedControllerError(b *view.Broker, code protocol.Error, sentAt task.Instant) string {
	switch {
	case c.env.IsExcused(c.controllerCheck(), code, sentAt, b.ID):
		return ""
	case !c.env.IsCluster():
		return "the only broker is its own controller, and is not shutting down"
	}
	return "no fault has disrupted the broker, the controller or the link between them"
}

// controllerCheck returns the check of a request to the controller.
func (c *Errors) controllerCheck() excuse.Check {
	if !c.env.IsCluster() {
		return excuse.BrokerError
	}
	return excuse.ControllerError
}
