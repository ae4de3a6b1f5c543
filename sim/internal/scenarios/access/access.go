// Package access holds the scenarios that test ACLs, SASL users, client quotas and connection
// handling. Most scenarios send random requests to a simulated cluster and compare the responses
// with a reference model (acl_model.go, quota_model.go, quota_buckets.go, users.go).
package access

import (
	"fmt"
	"slices"

	"barnabas/sim/scenario"
)

// All returns the scenarios of this package.
func All() []scenario.Scenario {
	return []scenario.Scenario{
		{Name: "access-rules", Doc: "ACLs are created, described and deleted, and authorization follows them", Setup: aclsSetup, Play: playACLs},
		{Name: "access-requests", Doc: "users with random permissions send every request type", Setup: requestsSetup, Play: playRequests},
		{Name: "access-members", Doc: "consumers and group members gain and lose permissions while they run", Setup: membersSetup, Play: playMembers},
		{Name: "access-users", Doc: "users' credentials are created, changed and deleted, and used to authenticate", Setup: usersSetup, Play: playUsers},
		{Name: "access-logins", Doc: "clients authenticate with valid and invalid exchanges, and their sessions expire", Setup: saslSetup, Play: playSASL},
		{Name: "access-quotas", Doc: "client quotas are altered and described, and throttle producers and consumers", Setup: quotasSetup, Play: playQuotas},
		{Name: "access-changes", Doc: "mutation quotas throttle clients that create and delete partitions", Setup: mutationQuotaSetup, Play: playMutationQuotas},
		{Name: "access-connections", Doc: "clients pipeline requests, send invalid ones, go idle, or disconnect", Setup: connectionsSetup, Play: playConnections},
		{Name: "access-slow-consumers", Doc: "frozen consumers fill the response memory, and delay no other client", Setup: slowConsumersSetup, Play: playSlowConsumers},
		{Name: "access-forwarded", Doc: "a user loses its ACLs while a broker is stalled, and sends it requests for " +
			"the controller", Setup: forwardedSetup, Play: playForwarded},
		{Name: "access-starting", Doc: "a node that starts with stale ACLs serves only super users and other nodes", Setup: startingSetup, Play: playStarting},
		{Name: "access-forgotten", Doc: "brokers start without their authorizer or retention, on old and new disks", Setup: forgottenSetup, Play: playForgotten},
		{Name: "access-restored", Doc: "restored users, tokens and ACLs give no access until the restore is confirmed", Setup: restoredSetup, Play: playRestored},
		{Name: "access-identities", Doc: "certificates, tokens and old passwords claim the identities of others", Setup: identitiesSetup, Play: playIdentities},
		{Name: "access-tokens", Doc: "delegation tokens are created, renewed, expired, described and used to authenticate", Setup: tokensSetup, Play: playTokens},
		{Name: "access-injected", Doc: "an error is injected into every request type, for all its resources or for one", Setup: injectedSetup, Play: playInjected},
		{Name: "access-certificates", Doc: "mapping rules derive principals from the subjects of certificates", Setup: certificatesSetup, Play: playCertificates},
		{Name: "access-clients", Doc: "the table of clients has the traffic, topics and groups of each connection", Setup: clientsSetup, Play: playClients},
	}
}

// mapSlice applies f to each value and returns the results.
func mapSlice[T, R any](values []T, f func(T) R) (all []R) {
	for _, v := range values {
		all = append(all, f(v))
	}
	return all
}

// randomList generates between one and limit values.
func randomList[T any](r *scenario.Run, limit int, generate func() T) (all []T) {
	for range r.Between(1, limit) {
		all = append(all, generate())
	}
	return all
}

// sameSet reports a violation if got and want differ other than in order.
func sameSet[T any](r *scenario.Run, what string, got, want []T) {
	texts := func(values []T) []string {
		return slices.Sorted(slices.Values(mapSlice(values, func(v T) string { return fmt.Sprint(v) })))
	}
	scenario.Same(r, what, texts(got), texts(want))
}
