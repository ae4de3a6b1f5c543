package core

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// aclDryRun is the time in which an operator tries out rules: what they deny is told, once an hour each, and served.
type aclDryRun struct {
	broker  *Broker
	logged  map[deniedAction]bool
	resetAt task.Instant // then it is told again
}

// deniedAction is what a rule would refuse. How often it is asked for does not matter.
type deniedAction struct {
	principal security.Principal
	operation api.Operation
	kind      api.Resource
	name      string
}

const (
	dryRunLogInterval = time.Hour
	// maxDryRunLogLines bounds what is told in that time: clients may name as many things as they like.
	maxDryRunLogLines = 1000
)

// dryRunLogger returns what is told of refusals instead, or nil where rules count.
func (b *Broker) dryRunLogger() func(*wire.Request, api.Action) {
	if b.aclDryRun == nil {
		return nil
	}
	return b.aclDryRun.log
}

func (t *aclDryRun) log(r *wire.Request, action api.Action) {
	now := t.broker.env.Loop.Now()
	if t.logged == nil || now >= t.resetAt {
		t.logged, t.resetAt = make(map[deniedAction]bool), now.Add(dryRunLogInterval)
	}
	client := r.Client()
	d := deniedAction{client.Principal, action.Operation, action.Resource, action.Name}
	if len(t.logged) > maxDryRunLogLines || t.logged[d] {
		return
	}
	d.name = strings.Clone(action.Name) // of the request's memory
	t.logged[d] = true
	if len(t.logged) > maxDryRunLogLines {
		t.broker.env.Talk.Say(fmt.Sprintf("ACLs would refuse more than %d things; the others are not told for an hour", maxDryRunLogLines))
		return
	}
	of := security.ACL{Resource: action.Resource, Name: action.Name}.DescribeResource()
	t.broker.env.Talk.Say(fmt.Sprintf("ACLs would refuse: %q from %s: %s %s", client.Principal, client.Host, action.Operation, of))
}
