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

// trial is the time in which an operator tries out rules: what they deny is told, once an hour each, and served.
type trial struct {
	broker *Broker
	told   map[denied]bool
	until  task.Instant // then it is told again
}

// denied is what a rule would refuse. How often it is asked for does not matter.
type denied struct {
	who       security.Principal
	operation api.Operation
	kind      api.Resource
	name      string
}

const (
	toldAgainAfter = time.Hour
	// toldMax bounds what is told in that time: clients may name as many things as they like.
	toldMax = 1000
)

// onTrial returns what is told of refusals instead, or nil where rules count.
func (b *Broker) onTrial() func(*wire.Request, api.Right) {
	if b.trial == nil {
		return nil
	}
	return b.trial.tell
}

func (t *trial) tell(r *wire.Request, right api.Right) {
	now := t.broker.env.Loop.Now()
	if t.told == nil || now >= t.until {
		t.told, t.until = make(map[denied]bool), now.Add(toldAgainAfter)
	}
	who := r.Client()
	d := denied{who.Principal, right.Operation, right.Resource, right.Name}
	if len(t.told) > toldMax || t.told[d] {
		return
	}
	d.name = strings.Clone(right.Name) // of the request's memory
	t.told[d] = true
	if len(t.told) > toldMax {
		t.broker.env.Talk.Say(fmt.Sprintf("ACLs would refuse more than %d things; the others are not told for an hour", toldMax))
		return
	}
	of := security.ACL{Resource: right.Resource, Name: right.Name}.Of()
	t.broker.env.Talk.Say(fmt.Sprintf("ACLs would refuse: %q from %s: %s %s", who.Principal, who.Host, right.Operation, of))
}
