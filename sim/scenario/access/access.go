// Package access has the scenarios about ACLs, users, quotas and connections.
package access

import (
	"fmt"
	"slices"

	"barnabas/sim/scenario"
)

// All returns the scenarios.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "access-rules", Doc: "ACLs are made, found and deleted, and users may do what they say", Setup: aclsSetup, Play: playACLs},
		{Name: "access-requests", Doc: "users with drawn rights send every kind of request", Setup: requestsSetup, Play: playRequests},
		{Name: "access-members", Doc: "consumers and members of groups gain and lose rights while they work", Setup: membersSetup, Play: playMembers},
		{Name: "access-users", Doc: "users get, change and lose passwords, and log in with them", Setup: usersSetup, Play: playUsers},
		{Name: "access-logins", Doc: "clients log in rightly and wrongly, and their sessions end", Setup: saslSetup, Play: playSASL},
		{Name: "access-quotas", Doc: "quotas are set and found, and hold back producers and consumers", Setup: quotasSetup, Play: playQuotas},
		{Name: "access-changes", Doc: "quotas hold back clients that make and delete partitions", Setup: mutationQuotaSetup, Play: playMutationQuotas},
		{Name: "access-connections", Doc: "clients send many requests at once or bad ones, are silent, or hang up", Setup: connectionsSetup, Play: playConnections},
		{Name: "access-forwarded", Doc: "a user loses its ACLs while a broker stalls, and sends it requests for the controller", Setup: forwardedSetup, Play: playForwarded},
		{Name: "access-identities", Doc: "certificates, tokens and old passwords claim the identities of others", Setup: identitiesSetup, Play: playIdentities},
	}
}

// mapSlice returns what f makes of each value.
func mapSlice[T, R any](values []T, f func(T) R) (all []R) {
	for _, v := range values {
		all = append(all, f(v))
	}
	return all
}

// randomList draws one value or more, up to most.
func randomList[T any](r *scenario.Run, limit int, generate func() T) (all []T) {
	for range r.Between(1, limit) {
		all = append(all, generate())
	}
	return all
}

// sameSet reports it if two lists differ in more than their order.
func sameSet[T any](r *scenario.Run, what string, got, want []T) {
	texts := func(values []T) []string {
		return slices.Sorted(slices.Values(mapSlice(values, func(v T) string { return fmt.Sprint(v) })))
	}
	scenario.Same(r, what, texts(got), texts(want))
}
