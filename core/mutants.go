package core

import (
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// cacheDecisions implements the mutant DecisionOutlivesRules, which never reevaluates a decision.
func cacheDecisions(authorize api.Authorizer) api.Authorizer {
	type request struct {
		who    security.Client
		action api.Action
	}
	decided := make(map[request]bool)
	return func(r *wire.Request, action api.Action) bool {
		q := request{r.Client(), action}
		q.action.Name = strings.Clone(action.Name)
		allowed, known := decided[q]
		if !known {
			allowed = authorize(r, action)
			decided[q] = allowed
		}
		return allowed
	}
}

// confirmUncommitted implements the mutant that responds before a decision is committed.
func (b *Broker) confirmUncommitted(records []protocol.Record, done func(error)) {
	b.appendRecords(records, func(error) {})
	done(nil)
}
