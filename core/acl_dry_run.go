package core

import (
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/event"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// aclDryRun implements authorizer.trial. Requests that the ACLs would deny are served, and each
// distinct denial is logged once an hour.
type aclDryRun struct {
	broker  *Broker
	logged  map[deniedAction]bool
	resetAt task.Instant // when logged is cleared
}

// deniedAction identifies a distinct denial.
type deniedAction struct {
	principal security.Principal
	operation api.Operation
	kind      api.Resource
	name      string
}

const (
	dryRunLogInterval = time.Hour
	// maxDryRunLogLines bounds the lines per interval, because clients can name any number of
	// resources.
	maxDryRunLogLines = 1000
)

// dryRunLogger returns the callback that logs would-be denials, or nil if ACLs are enforced.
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
	d.name = strings.Clone(action.Name) // the name points into the request's frame
	t.logged[d] = true
	if len(t.logged) > maxDryRunLogLines {
		event.SecurityDryRunLimit.Logf(t.broker.env.Log,
			"ACLs would deny more than %d distinct actions; further denials are not "+
				"logged for an hour", maxDryRunLogLines)
		return
	}
	of := security.ACL{Resource: action.Resource, Name: action.Name}.DescribeResource()
	event.SecurityDryRunDenial.Logf(t.broker.env.Log,
		"ACLs would deny: %q from %s: %s %s", client.Principal, client.Host, action.Operation, of)
}
