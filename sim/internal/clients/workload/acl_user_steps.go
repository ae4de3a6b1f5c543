package workload

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/clients/client"
)

// createTopic creates the topic as the administrator.
func (g *aclUser) createTopic() {
	for {
		address := g.client.Brokers()[0]
		request := protocoltest.CreateTopics(time.Second, protocoltest.Topic(g.plan.Topic, 1, -1))
		reply, err := g.client.SharedConn(address, true).Send(request, 7, client.RequestTimeout).Wait(g.task)
		g.client.Hooks().CountOperation()
		if err == nil {
			code := reply.Message.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
			if reply.Release(); code == protocol.ErrNone || code == protocol.ErrTopicAlreadyExists {
				return
			}
		}
		g.client.BackOff(g.task)
	}
}

// produceTo produces one record over l and returns its offset. ok is false if there was no
// response.
func (g *aclUser) produceTo(l *client.Conn) (offset int64, code protocol.Error, ok bool) {
	b := record.NewBuilder(nil, 0, 0)
	b.Append(g.client.Hooks().WallClock(), []byte("key"), []byte("of a guest"))
	m := protocoltest.Produce(g.plan.Topic, 0, b.Finish(0), time.Second)
	reply, err := l.Send(m, 9, client.RequestTimeout).Wait(g.task)
	g.client.Hooks().CountOperation()
	if err != nil {
		g.client.ForgetLeader(g.partition, l.Address())
		return 0, 0, false
	}
	row := reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	reply.Release()
	if row.ErrorCode == protocol.ErrNotLeaderOrFollower {
		g.client.ForgetLeader(g.partition, l.Address())
	}
	if row.ErrorCode == protocol.ErrNone {
		g.logEndOffset = max(g.logEndOffset, row.BaseOffset+1)
	}
	return row.BaseOffset, row.ErrorCode, true
}

// write produces a record as the user.
func (g *aclUser) write() {
	address, _ := g.client.Leader(g.task, g.partition)
	if _, code, ok := g.produceTo(g.userConn(address)); ok {
		g.checkAuthorization(security.OperationWrite, address, code)
	}
}

// startFetch sends a fetch for the partition and returns its pending response.
func (g *aclUser) startFetch(l *client.Conn, from int64, wait time.Duration, session, epoch int32) *task.Pending[*wire.Reply] {
	m := protocoltest.Fetch(g.plan.Topic, 0, from)
	m.MaxWaitMs, m.MinBytes, m.SessionId, m.SessionEpoch = int32(wait.Milliseconds()), 1, session, epoch
	if epoch > 0 {
		m.Topics = nil
	}
	return l.Send(m, 12, client.RequestTimeout+wait)
}

// awaitFetch waits for a fetch and returns its response, its error code and the end offset of its
// records.
func (g *aclUser) awaitFetch(pending *task.Pending[*wire.Reply]) (response protocol.FetchResponse, code protocol.Error, end int64, ok bool) {
	reply, err := pending.Wait(g.task)
	g.client.Hooks().CountOperation()
	if err != nil {
		return response, 0, 0, false
	}
	defer reply.Release()
	response = *reply.Message.(*protocol.FetchResponse)
	if code = response.ErrorCode; code != protocol.ErrNone || len(response.Responses) == 0 {
		return response, code, 0, true
	}
	row := &response.Responses[0].Partitions[0]
	for p := row.Records.Bytes; len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			break
		}
		end, p = int64(h.EndOffset()), p[h.Length:]
	}
	return response, row.ErrorCode, end, true
}

const (
	sessionlessEpoch    = -1
	initialSessionEpoch = 0
)

// read fetches from offset 0 as the user.
func (g *aclUser) read() {
	address, _ := g.client.Leader(g.task, g.partition)
	if _, code, _, ok := g.awaitFetch(g.startFetch(g.userConn(address), 0, 0, 0, sessionlessEpoch)); ok {
		g.checkAuthorization(security.OperationRead, address, code)
	}
}

// revokeDuringFetch deletes ACLs while the user's fetch is waiting, and then produces a record. If
// read access was revoked, the fetch must not return that record.
func (g *aclUser) revokeDuringFetch() {
	if !g.isAllowed(security.OperationRead) {
		g.read()
		return
	}
	address, _ := g.client.Leader(g.task, g.partition)
	if _, code, ok := g.produceTo(g.client.SharedConn(address, true)); !ok || code != protocol.ErrNone { // learn the end offset
		return
	}
	waiting := g.startFetch(g.userConn(address), g.logEndOffset, 3*time.Second, 0, sessionlessEpoch)
	g.deleteACLs()
	forbidden := !g.isAllowed(security.OperationRead)
	offset, code, ok := g.produceTo(g.client.SharedConn(address, true))
	_, _, end, responded := g.awaitFetch(waiting)
	if forbidden && ok && responded && code == protocol.ErrNone && end > offset && g.client.Hooks().IsLeader(g.partition, address) {
		g.reportViolation("ForbiddenServed", "a delayed fetch returned offset %d, which was produced after read access was revoked",
			offset)
	}
}

// deleteOneOfTwoACLs creates two ACLs with the same prefix pattern and deletes one. The other must
// remain in effect.
func (g *aclUser) deleteOneOfTwoACLs() {
	rule := security.ACL{
		Resource: security.ResourceTopic, Pattern: security.PatternPrefixed, Name: g.plan.Topic[:1+g.random(uint64(len(g.plan.Topic)))], Principal: g.principal(),
		Host: security.Wildcard, Permission: security.Allow, Operation: security.OperationRead,
	}
	other, try := rule, g.read
	if other.Operation = security.OperationWrite; g.random(2) == 0 {
		rule, other, try = other, rule, g.write
	}
	name := g.userNumber
	if slices.Contains(g.acls, rule) || slices.Contains(g.acls, other) || !g.createACL(rule) || !g.createACL(other) || g.userNumber != name {
		return
	}
	m := protocol.NewDeleteAclsRequest()
	m.Filters = []protocol.DeleteAclsFilter{{
		ResourceTypeFilter: int8(other.Resource), ResourceNameFilter: protocol.String(other.Name), PatternTypeFilter: int8(other.Pattern),
		PrincipalFilter: protocol.String(other.Principal.String()), HostFilter: protocol.String(other.Host), Operation: int8(other.Operation), PermissionType: int8(other.Permission),
	}}
	if g.alterACLs(m, func(response protocol.Message) protocol.Error {
		return response.(*protocol.DeleteAclsResponse).FilterResults[0].ErrorCode
	}) {
		g.acls = slices.DeleteFunc(g.acls, func(r security.ACL) bool { return r == other })
		try()
	}
}

// resumeForeignSession tries to continue the administrator's fetch session as the user. The broker
// must respond that the session does not exist.
func (g *aclUser) resumeForeignSession() {
	address, _ := g.client.Leader(g.task, g.partition)
	first, code, _, ok := g.awaitFetch(g.startFetch(g.client.SharedConn(address, true), 0, 0, 0, initialSessionEpoch))
	if !ok || code != protocol.ErrNone || first.SessionId == 0 {
		return
	}
	_, code, _, ok = g.awaitFetch(g.startFetch(g.userConn(address), 0, 0, first.SessionId, 1))
	if ok && code != protocol.ErrFetchSessionIdNotFound {
		g.reportViolation("ForbiddenServed", "broker %s let the client use another principal's fetch session and returned %v",
			address, code)
	}
}

// describe requests the topic's metadata as the user.
func (g *aclUser) describe() {
	address, _ := g.client.Leader(g.task, g.partition)
	m := protocoltest.MetadataWithoutAutoCreate(g.plan.Topic)
	reply, err := g.userConn(address).Send(m, 12, client.RequestTimeout).Wait(g.task)
	g.client.Hooks().CountOperation()
	if err != nil {
		return
	}
	code := reply.Message.(*protocol.MetadataResponse).Topics[0].ErrorCode
	reply.Release()
	g.checkAuthorization(security.OperationDescribe, address, code)
}
