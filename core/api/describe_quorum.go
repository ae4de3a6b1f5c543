package api

import (
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/wire"
)

// describeQuorum returns the leader and voters of the metadata quorum, and each one's progress.
//
// Key 55, versions 0–2 (flexible).
//
//   - Only partition 0 of __cluster_metadata has a quorum. Others are UNKNOWN_TOPIC_OR_PARTITION.
//   - Voters are listed with their broker endpoints, because clients can reach those.
func (h *Handlers) describeQuorum(r *wire.Request, m *protocol.DescribeQuorumRequest) {
	h.controller.Forward(r, m, func(a protocol.Message) {
		response := a.(*protocol.DescribeQuorumResponse)
		if r.Header.RequestApiVersion >= 2 {
			response.Nodes = h.voterEndpoints(r, response)
		} else {
			quorum.WithoutDirectories(response)
		}
		r.Respond(response, nil)
	})
}

// decideDescribeQuorum describes the quorum. The forwarding broker fills in the voters' endpoints.
func decideDescribeQuorum(s ActiveController, m *protocol.DescribeQuorumRequest, done func(*protocol.DescribeQuorumResponse)) {
	done(s.Quorum().Describe(m))
}

func rejectDescribeQuorum(_ *protocol.DescribeQuorumRequest, err error) *protocol.DescribeQuorumResponse {
	response := protocol.NewDescribeQuorumResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}

// voterEndpoints returns the endpoints, on the client's listener, of the voters in the response.
func (h *Handlers) voterEndpoints(r *wire.Request, response *protocol.DescribeQuorumResponse) (nodes []protocol.Node) {
	named := make(map[int32]bool)
	for i := range response.Topics {
		for k := range response.Topics[i].Partitions {
			for _, voter := range response.Topics[i].Partitions[k].CurrentVoters {
				named[voter.ReplicaId] = true
			}
		}
	}
	for id, b := range h.image().Brokers.All {
		at, has := h.endpoint(r, b)
		if !named[id] || !has {
			continue
		}
		listener := protocol.DescribeQuorumListener{Name: at.Name, Host: at.Host, Port: at.Port}
		nodes = append(nodes, protocol.Node{NodeId: id, Listeners: []protocol.DescribeQuorumListener{listener}})
	}
	return nodes
}
