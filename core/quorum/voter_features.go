package quorum

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// CheckVoterSupport asks other voters for their supported features, one at a time. It calls done
// with an error unless each responds and supports the level.
func (q *Quorum) CheckVoterSupport(voters []int32, feature string, level int16, done func(error)) {
	if len(voters) == 0 {
		done(nil)
		return
	}
	id, p := voters[0], q.peerOf(voters[0])
	if p == nil || q.isShutDown() {
		done(fmt.Errorf("controller %d cannot be asked whether it supports that level", id))
		return
	}
	const version = 3
	request := &protocol.ApiVersionsRequest{ClientSoftwareName: "barnabas", ClientSoftwareVersion: "1", NodeId: -1}
	p.rpcClient.Send(request, version, q.options.ElectionTimeout).Then(func(reply *wire.Reply, err error) {
		if err != nil {
			done(fmt.Errorf("controller %d cannot be asked whether it supports that level: %w", id, err))
			return
		}
		supports := slices.ContainsFunc(reply.Message.(*protocol.ApiVersionsResponse).SupportedFeatures,
			func(f protocol.SupportedFeatureKey) bool { return f.Name == feature && level <= f.MaxVersion })
		reply.Release()
		if !supports {
			done(fmt.Errorf("controller %d does not support that level", id))
			return
		}
		q.CheckVoterSupport(voters[1:], feature, level, done)
	})
}
