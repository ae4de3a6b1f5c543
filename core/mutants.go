package core

import (
	"strings"

	"barnabas/core/api"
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
