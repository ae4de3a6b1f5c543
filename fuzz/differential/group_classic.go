package main

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// classicStep returns a step of one of the named members, which use the classic protocol.
func classicStep(r *rand.Rand, names ...string) memberStep {
	name, kind := pick(r, names...), randomIdentity(r)
	// All lists of protocols have the same order, so that a vote never ends in a tie.
	options := joinOptions{
		version: pick[int16](r, 1, 3, 5, 7, 9, 9), topics: randomSubscription(r), protocolType: "consumer",
		protocols:     pick(r, []string{"range"}, []string{"range", "sticky"}, []string{"range", "sticky"}),
		sessionMillis: longGroupTimeoutMillis, rebalanceMillis: longGroupTimeoutMillis,
	}
	switch r.IntN(30) {
	case 0:
		options.protocolType = pick(r, "connect", "")
	case 1:
		options.protocols = nil
	case 2, 3:
		options.protocols = []string{"sticky"}
	case 4:
		options.sessionMillis = pick[int32](r, 99, 1800001)
	}
	switch n := r.IntN(40); {
	case n < 8:
		return newMemberStep(func(c *members) string { return c.joinAsNew(c.client(name), options) }, "join %s %v", name, options)
	case n < 12:
		same := r.IntN(2) == 0
		return newMemberStep(func(c *members) string { return c.rejoin(c.client(name), kind, options, same) },
			"rejoin %s %s same-metadata=%t %v", name, kind, same, options)
	case n < 18:
		sync := r.IntN(4) > 0
		return newMemberStep(func(c *members) string {
			result := c.completeJoin(longGroupTimeoutMillis)
			if sync {
				result += c.syncAll()
			}
			return result
		}, "rebalance sync=%t", sync)
	case n < 21:
		version, protocol := pick[int16](r, 0, 3, 5, 5), pick(r, "range", "range", "range", "sticky")
		return newMemberStep(func(c *members) string { return c.sync(c.client(name), kind, version, protocol) },
			"sync v%d %s %s %s", version, name, kind, protocol)
	case n < 26:
		version := pick[int16](r, 0, 3, 4)
		return newMemberStep(func(c *members) string {
			who := c.client(name).identity(kind)
			return errorName(call[*kmsg.HeartbeatResponse](c.session, version, &kmsg.HeartbeatRequest{
				Group: c.group, MemberID: who.memberID, InstanceID: who.instanceID, Generation: who.epoch,
			}).ErrorCode)
		}, "heartbeat v%d %s %s", version, name, kind)
	case n < 29:
		version, byInstance := pick[int16](r, 0, 3, 5), r.IntN(4) == 0
		return newMemberStep(func(c *members) string { return c.leave(c.client(name), kind, version, byInstance) },
			"leave v%d %s %s by-instance=%t", version, name, kind, byInstance)
	case n < 30 && r.IntN(2) == 0:
		return newMemberStep((*members).expireClassicSession, "classic-session-timeout")
	case n < 30:
		return newMemberStep((*members).expireSync, "sync-timeout")
	}
	return offsetStep(r, name)
}

type joinOptions struct {
	version                        int16
	protocolType                   string
	protocols, topics              []string
	sessionMillis, rebalanceMillis int32
	userData                       int
}

func (o joinOptions) String() string {
	return fmt.Sprintf("v%d %q %v %v session=%d", o.version, o.protocolType, o.protocols, o.topics, o.sessionMillis)
}

// A classicJoin is a JoinGroup request, which blocks until the join phase of the rebalance ends.
type classicJoin struct {
	joinOptions
	client   *groupMember
	isNew    bool
	response *pendingCall // nil once the response was handled

	// From the member's latest successful response.
	generation                 int32
	joinedType, joinedProtocol *string
}

func (c *members) sendJoin(m *groupMember, who committer, o joinOptions) *classicJoin {
	if who.instanceID != nil {
		o.version = max(o.version, 5)
	}
	req := &kmsg.JoinGroupRequest{
		Group: c.group, MemberID: who.memberID, InstanceID: who.instanceID, ProtocolType: o.protocolType,
		SessionTimeoutMillis: o.sessionMillis, RebalanceTimeoutMillis: o.rebalanceMillis,
	}
	metadata := kmsg.ConsumerMemberMetadata{Version: 1, Topics: c.topicNames(o.topics), UserData: fmt.Append(nil, o.userData)}
	for _, name := range o.protocols {
		req.Protocols = append(req.Protocols, kmsg.JoinGroupRequestProtocol{Name: name, Metadata: metadata.AppendTo(nil)})
	}
	return &classicJoin{joinOptions: o, client: m, response: c.start(o.version, req)}
}

// finishJoin waits for the response and applies it to the client.
func (c *members) finishJoin(j *classicJoin) (string, *kmsg.JoinGroupResponse) {
	resp := j.response.wait().(*kmsg.JoinGroupResponse)
	j.response = nil
	if resp.ErrorCode != 0 {
		return fmt.Sprintf("join of %s: %s\n", j.client.name, errorName(resp.ErrorCode)), resp
	}
	if j.isNew && c.joins[resp.MemberID] == nil {
		j.client.setID(resp.MemberID)
	}
	c.joins[resp.MemberID] = j
	j.generation, j.joinedType, j.joinedProtocol = resp.Generation, resp.ProtocolType, resp.Protocol
	result := fmt.Sprintf("join of %s: NONE %s type=%s protocol=%s",
		j.client.name, c.label("m", resp.MemberID), orNull(resp.ProtocolType), orNull(resp.Protocol))
	if resp.MemberID == j.client.id {
		result += " generation=" + c.setEpoch(j.client, resp.Generation, j.isNew)
	}
	if c.exactEpochs && !c.leaderIsArbitrary {
		result += fmt.Sprintf(" leader=%s members=%d skip=%t", c.label("m", resp.LeaderID), len(resp.Members), resp.SkipAssignment)
	}
	c.leader = resp.LeaderID
	return result + "\n", resp
}

// join sends a request and waits until it has a response or a visible effect.
func (c *members) join(m *groupMember, who committer, o joinOptions, isNew bool) (string, *kmsg.JoinGroupResponse) {
	before := c.describe()
	j := c.sendJoin(m, who, o)
	j.isNew = isNew
	id, blocked := who.memberID, false
	c.await("the effect of JoinGroup", func() bool {
		if j.response.done() {
			return true
		}
		v := c.describe()
		for _, other := range v.memberIDs() {
			if !before.has(other) {
				id = other
			}
		}
		// The request blocks if the rebalance waits for another member.
		blocked = v.isPreparing() && v.has(id) && (!before.has(id) || !before.isPreparing()) &&
			slices.ContainsFunc(v.memberIDs(), func(other string) bool { return other != id && !c.isJoining(other) })
		return blocked
	})
	if !blocked {
		return c.finishJoin(j)
	}
	if isNew {
		m.setID(id)
	}
	c.joins[id] = j
	return fmt.Sprintf("join of %s: %s blocks\n", m.name, c.label("m", id)), nil
}

func (c *members) isJoining(id string) bool { return c.joins[id] != nil && c.joins[id].response != nil }

func (c *members) joinAsNew(m *groupMember, o joinOptions) string {
	result, resp := c.join(m, committer{instanceID: m.instanceID}, o, true)
	if resp != nil && resp.ErrorCode == kerr.MemberIDRequired.Code {
		second, _ := c.join(m, committer{memberID: resp.MemberID}, o, true)
		result += second
	}
	return result
}

func (c *members) rejoin(m *groupMember, kind identityKind, o joinOptions, sameMetadata bool) string {
	who, v := m.identity(kind), c.describe()
	switch {
	case v.isPreparing() && v.has(who.memberID):
		// Nothing shows when the broker has processed a join during a rebalance, unless it is the
		// last one.
		return c.completeJoin(longGroupTimeoutMillis)
	case v.kind == "consumer" && len(v.members) == 0:
		return "skipped: Kafka would drop the group in a way that becomes visible only with a later write"
	case v.kind == "consumer" && who.instanceID == nil && !v.has(who.memberID):
		return "skipped: would add a dynamic member"
	case sameMetadata && c.joins[who.memberID] != nil:
		o = c.joins[who.memberID].joinOptions
	}
	if c.leaderIsArbitrary || !c.exactEpochs { // only the leader starts a rebalance with the same metadata
		c.userData++
		o.userData = c.userData
	}
	result, _ := c.join(m, who, o, false)
	return result
}

// byLabel returns member ids in an order that is the same on both brokers.
func (c *members) byLabel(ids []string) []string {
	slices.SortFunc(ids, func(a, b string) int { return strings.Compare(c.label("m", a), c.label("m", b)) })
	return ids
}

// completeJoin makes all members of a rebalancing classic group rejoin. In a consumer group, the
// classic members rejoin one after the other.
func (c *members) completeJoin(rebalanceMillis int32) (result string) {
	v := c.describe()
	if !v.isPreparing() && v.kind != "consumer" {
		return ""
	}
	ids := slices.DeleteFunc(c.byLabel(v.memberIDs()), func(id string) bool { return !v.members[id].isClassic })
	for _, id := range ids {
		if c.isJoining(id) {
			continue
		}
		o := c.joins[id].joinOptions
		o.rebalanceMillis = rebalanceMillis
		c.joins[id] = c.sendJoin(c.joins[id].client, committer{memberID: id, instanceID: v.members[id].instanceID}, o)
		if v.kind == "consumer" {
			c.joins[id].response.wait()
		}
	}
	for _, id := range ids {
		line, _ := c.finishJoin(c.joins[id])
		result += line
	}
	return result
}

// settleJoins collects the responses to the blocked JoinGroup requests that a step has released.
func (c *members) settleJoins() (result string) {
	if len(c.joins) == 0 {
		return ""
	}
	v := c.describe()
	for _, id := range c.byLabel(slices.Collect(maps.Keys(c.joins))) {
		if c.isJoining(id) && (!v.isPreparing() || !v.has(id)) {
			line, _ := c.finishJoin(c.joins[id])
			result += line
		}
	}
	if len(v.members) <= 1 {
		c.leader, c.leaderIsArbitrary = strings.Join(v.memberIDs(), ""), false
	}
	return result
}

// syncRequest carries the assignment of every member, so that any member can be the leader.
func (c *members) syncRequest(v groupView, who committer) *kmsg.SyncGroupRequest {
	req := &kmsg.SyncGroupRequest{Group: c.group, MemberID: who.memberID, InstanceID: who.instanceID, Generation: who.epoch}
	left := c.topics["left"]
	for i, id := range c.byLabel(v.memberIDs()) {
		if int32(i) < left.partitions && c.joins[id] != nil && slices.Contains(c.joins[id].topics, "left") {
			a := kmsg.ConsumerMemberAssignment{
				Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: left.name, Partitions: []int32{int32(i)}}},
			}
			req.GroupAssignment = append(req.GroupAssignment,
				kmsg.SyncGroupRequestGroupAssignment{MemberID: id, MemberAssignment: a.AppendTo(nil)})
		}
	}
	return req
}

func formatSync(resp *kmsg.SyncGroupResponse) string {
	return fmt.Sprintf("%s type=%s protocol=%s assigned=%s\n",
		errorName(resp.ErrorCode), orNull(resp.ProtocolType), orNull(resp.Protocol), formatAssignment(resp.MemberAssignment))
}

// syncAll sends the SyncGroup requests of all classic members concurrently.
func (c *members) syncAll() (result string) {
	v := c.describe()
	var calls []*pendingCall
	for _, id := range c.byLabel(v.memberIDs()) {
		if j := c.joins[id]; j != nil {
			req := c.syncRequest(v, committer{id, v.members[id].instanceID, j.generation})
			req.ProtocolType, req.Protocol = j.joinedType, j.joinedProtocol
			calls = append(calls, c.start(j.syncVersion(), req))
		}
	}
	for _, call := range calls {
		result += "sync: " + formatSync(call.wait().(*kmsg.SyncGroupResponse))
	}
	return result
}

// syncVersion returns a version of SyncGroup whose required fields the JoinGroup response had.
func (j *classicJoin) syncVersion() int16 {
	if j.joinedType == nil {
		return 4
	}
	return 5
}

func (c *members) sync(m *groupMember, kind identityKind, version int16, protocol string) string {
	v, who := c.describe(), m.identity(kind)
	req := c.syncRequest(v, who)
	req.ProtocolType, req.Protocol = kmsg.StringPtr("consumer"), &protocol
	if v.state == "CompletingRebalance" && v.has(who.memberID) && who.epoch == c.joins[who.memberID].generation {
		return c.syncAll() // a follower's request alone would block
	}
	return formatSync(call[*kmsg.SyncGroupResponse](c.session, version, req))
}

func (c *members) leave(m *groupMember, kind identityKind, version int16, byInstance bool) string {
	who := m.identity(kind)
	if byInstance {
		who.memberID = ""
	}
	resp := call[*kmsg.LeaveGroupResponse](c.session, version, &kmsg.LeaveGroupRequest{
		Group: c.group, MemberID: who.memberID,
		Members: []kmsg.LeaveGroupRequestMember{{MemberID: who.memberID, InstanceID: who.instanceID}},
	})
	result := errorName(resp.ErrorCode)
	for _, member := range resp.Members {
		result += " " + errorName(member.ErrorCode)
	}
	if v := c.describe(); len(v.members) > 1 && !v.has(c.leader) {
		c.leaderIsArbitrary = true
	}
	return result
}

// expireClassicSession adds a member with a short session, and waits for the broker to remove it.
func (c *members) expireClassicSession() string {
	v, m := c.describe(), c.client("expiring")
	if v.kind != "classic" || v.state != "Stable" {
		return "skipped: no stable classic group"
	}
	o := c.joins[c.byLabel(v.memberIDs())[0]].joinOptions
	o.sessionMillis = shortGroupTimeoutMillis
	o.version = 3 // joins without a separate request for the member id, which could expire
	result, resp := c.join(m, committer{}, o, true)
	if resp != nil {
		return result
	}
	result += c.completeJoin(longGroupTimeoutMillis)
	c.await("the session timeout", func() bool { return !c.describe().has(m.id) })
	return result
}

// expireSync ends the join phase with short rebalance timeouts, and waits for the broker to remove
// the members, none of which syncs.
func (c *members) expireSync() string {
	v := c.describe()
	if !v.isPreparing() || slices.ContainsFunc(v.memberIDs(), c.isJoining) {
		return "skipped: no rebalance that waits for all members"
	}
	result := c.completeJoin(shortGroupTimeoutMillis)
	c.await("the sync timeout", func() bool { return len(c.describe().members) == 0 })
	return result
}
