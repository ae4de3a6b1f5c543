package workload

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// ACLUserPlan configures a user who is subject to ACLs, and the administrator who changes them.
type ACLUserPlan struct {
	plan.ACLUser
	StopAt task.Instant
}

// aclUser runs the steps of an ACLUserPlan. The administrator is a super user. The two take turns,
// so the current ACLs are always known: a successful response to an ACL change means that all
// unfenced brokers enforce it.
//
// A change without a response may take effect at any later time, so the workload then continues as
// a new user, who has no ACLs yet.
type aclUser struct {
	client       *client.Client
	plan         ACLUserPlan
	task         *task.Task
	partition    ledger.Partition
	userNumber   int // incremented for each new user
	acls         []security.ACL
	step         plan.Action
	randomCount  uint64
	userConns    map[string]*client.Conn // by address
	adminConns   map[string]*client.Conn // unshared, because ACL changes block until all brokers have them
	logEndOffset int64                   // as of the last acknowledged write
}

func StartACLUser(c *client.Client, p ACLUserPlan) {
	g := &aclUser{client: c, plan: p, partition: ledger.Partition{Topic: p.Topic}, userConns: make(map[string]*client.Conn), adminConns: make(map[string]*client.Conn)}
	c.Go("guest", func(t *task.Task) {
		g.task = t
		g.createTopic()
		actions := map[string]func(*aclUser){
			"allow": (*aclUser).allow, "deny": (*aclUser).deny, "remove": (*aclUser).deleteACLs, "write": (*aclUser).write, "read": (*aclUser).read,
			"wait": (*aclUser).revokeDuringFetch, "resume": (*aclUser).resumeForeignSession, "look": (*aclUser).describe, "pair": (*aclUser).deleteOneOfTwoACLs,
		}
		for _, d := range p.Actions {
			t.Sleep(task.Instant(0).Add(d.At))
			if c.Now() >= p.StopAt {
				return
			}
			g.step, g.randomCount = d, 0
			actions[d.Kind](g)
		}
	})
}

func (g *aclUser) random(n uint64) uint64 {
	g.randomCount++
	return g.client.Random(n, StreamACLUser, g.plan.ID, g.step.ID, kernel.HashBytes([]byte(g.step.Kind)), g.randomCount)
}

func (g *aclUser) principal() security.Principal {
	return security.User(fmt.Sprint("guest-", g.plan.ID, "-", g.userNumber))
}

func (g *aclUser) reportViolation(invariant, format string, args ...any) {
	g.client.Hooks().Violate(invariant, fmt.Sprintf("%s on topic %s, step %d (%s), ACLs %v: ", g.principal(), g.plan.Topic, g.step.ID, g.step.Kind, g.acls)+
		fmt.Sprintf(format, args...))
}

// userConn returns the user's connection to a broker.
func (g *aclUser) userConn(address string) *client.Conn {
	l := g.userConns[address]
	if l == nil {
		l = g.client.NewConnAs(address, "guest", g.principal().Name)
		g.userConns[address] = l
	}
	return l
}

// aclChangeTimeout is longer than it takes to fence an unresponsive broker.
const aclChangeTimeout = 40 * time.Second

// alterACLs sends an ACL change to a random broker as the administrator, and reports whether it
// succeeded. After a failure, it switches to a new user.
func (g *aclUser) alterACLs(m protocol.Message, code func(protocol.Message) protocol.Error) bool {
	brokers := g.client.Brokers()
	address := brokers[g.random(uint64(len(brokers)))]
	l := g.adminConns[address]
	if l == nil {
		l = g.client.NewConn(address, client.MemberClientID)
		g.adminConns[address] = l
	}
	api, _ := protocol.APIByKey(m.APIKey())
	reply, err := l.Send(m, api.Min+int16(g.random(uint64(api.Max-api.Min+1))), aclChangeTimeout).Wait(g.task)
	g.client.Hooks().CountOperation()
	if err == nil {
		got := code(reply.Message)
		reply.Release()
		switch got {
		case protocol.ErrNone:
			return true
		case protocol.ErrNotController, protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError:
		default:
			g.reportViolation("UnexpectedError", "%s: %v", api.Name, got)
		}
	}
	for _, address := range brokers {
		if l := g.userConns[address]; l != nil {
			l.Close()
		}
	}
	g.userNumber, g.acls, g.userConns = g.userNumber+1, nil, make(map[string]*client.Conn)
	return false
}

func (g *aclUser) allow() { g.addRandomACL(security.Allow) }
func (g *aclUser) deny()  { g.addRandomACL(security.Deny) }

// addRandomACL creates an ACL for the user, with a random operation and a literal, prefixed or
// wildcard pattern that matches the topic.
func (g *aclUser) addRandomACL(permission security.Permission) {
	rule := security.ACL{
		Resource: security.ResourceTopic, Pattern: security.PatternLiteral, Name: g.plan.Topic, Principal: g.principal(), Host: security.Wildcard, Permission: permission,
		Operation: []security.Operation{security.OperationRead, security.OperationWrite, security.OperationAll, security.OperationDescribe}[g.random(4)],
	}
	switch g.random(4) {
	case 0:
		rule.Name, rule.Pattern = g.plan.Topic[:1+g.random(uint64(len(g.plan.Topic)))], security.PatternPrefixed
	case 1:
		rule.Name = security.Wildcard
	}
	g.createACL(rule)
}

// createACL creates an ACL and reports whether that succeeded.
func (g *aclUser) createACL(rule security.ACL) bool {
	m := protocol.NewCreateAclsRequest()
	m.Creations = []protocol.AclCreation{{
		ResourceType: int8(rule.Resource), ResourceName: rule.Name, ResourcePatternType: int8(rule.Pattern), Principal: rule.Principal.String(),
		Host: rule.Host, Operation: int8(rule.Operation), PermissionType: int8(rule.Permission),
	}}
	if !g.alterACLs(m, func(response protocol.Message) protocol.Error {
		return response.(*protocol.CreateAclsResponse).Results[0].ErrorCode
	}) {
		return false
	}
	g.acls = append(g.acls, rule)
	return true
}

// deleteACLs deletes the user's allow ACLs, deny ACLs, or both.
func (g *aclUser) deleteACLs() {
	permission := security.Permission(1 + g.random(3))
	m := protocol.NewDeleteAclsRequest()
	m.Filters = []protocol.DeleteAclsFilter{{
		ResourceTypeFilter: int8(security.ResourceAny), PatternTypeFilter: int8(security.PatternAny), PrincipalFilter: protocol.String(g.principal().String()),
		Operation: int8(security.OperationAny), PermissionType: int8(permission),
	}}
	if !g.alterACLs(m, func(response protocol.Message) protocol.Error {
		return response.(*protocol.DeleteAclsResponse).FilterResults[0].ErrorCode
	}) {
		return
	}
	var left []security.ACL
	for _, rule := range g.acls {
		if permission != security.PermissionAny && rule.Permission != permission {
			left = append(left, rule)
		}
	}
	g.acls = left
}

// isAllowed reports whether the ACLs allow an operation. A deny takes precedence. Every ACL of the
// user matches the topic.
func (g *aclUser) isAllowed(o security.Operation) (allowed bool) {
	for _, rule := range g.acls {
		is := rule.Operation == o || rule.Operation == security.OperationAll
		if rule.Permission == security.Deny && is {
			return false
		}
		implied := o == security.OperationDescribe && (rule.Operation == security.OperationRead || rule.Operation == security.OperationWrite)
		allowed = allowed || rule.Permission == security.Allow && (is || implied)
	}
	return allowed
}

// checkAuthorization compares a response code with the ACLs. A partitioned broker may use stale
// ACLs until it notices, but it cannot serve requests then: it is not the leader, has too few
// in-sync replicas, or has a storage error. Those responses are not checked.
func (g *aclUser) checkAuthorization(o security.Operation, address string, code protocol.Error) {
	denied := code == protocol.ErrTopicAuthorizationFailed
	if client.IsRetriable(code) || denied != g.isAllowed(o) || !g.client.Hooks().IsLeader(g.partition, address) {
		return
	}
	if denied {
		g.reportViolation("RightRefused", "%s is allowed, but broker %s denied it", o, address)
	} else {
		g.reportViolation("ForbiddenServed", "%s is not allowed, but broker %s returned %v", o, address, code)
	}
}
