package workload

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// delegationTokens checks that all token requests are rejected, because swarm clusters have no
// key. The scenario access-tokens covers clusters that have one.
func (a *apiChecker) delegationTokens() {
	for _, request := range []protocol.Message{
		protocol.NewCreateDelegationTokenRequest(), &protocol.RenewDelegationTokenRequest{},
		&protocol.ExpireDelegationTokenRequest{}, &protocol.DescribeDelegationTokenRequest{},
	} {
		a.send(request, 0, func(response protocol.Message, _ int16) {
			a.expectChange(scenario.Code(response), protocol.ErrDelegationTokenRequestNotAllowed, protocol.ErrDelegationTokenAuthDisabled)
		})
	}
}
