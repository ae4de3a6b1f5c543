package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// The types of endpoints.
const (
	endpointBrokers     int8 = 1
	endpointControllers int8 = 2
)

// describeCluster tells the cluster's id, its controller, and the brokers.
//
// Key 60, versions 0–2 (flexible).
//
//   - Brokers are told at the addresses of the listener on which the client came in. Those that lack it are left out.
//   - Fenced brokers are left out unless version 2 asks for them.
//   - Here brokers answer: who wants controllers is told MISMATCHED_ENDPOINT_TYPE (KIP-919).
func (h *Handlers) describeCluster(r *wire.Request, m *protocol.DescribeClusterRequest) {
	response := protocol.NewDescribeClusterResponse()
	response.EndpointType = m.EndpointType
	switch m.EndpointType {
	case endpointBrokers:
		h.fillClusterResponse(r, m, response)
	case endpointControllers:
		response.EndpointType = endpointBrokers
		response.ErrorCode, response.ErrorMessage = errorCode(fmt.Errorf("%w: controllers were asked for, and this listener is a broker's",
			protocol.ErrMismatchedEndpointType))
	default:
		response.EndpointType = endpointBrokers
		response.ErrorCode, response.ErrorMessage = errorCode(fmt.Errorf("%w: there is no type %d, only 1 (brokers) and 2 (controllers)",
			protocol.ErrUnsupportedEndpointType, m.EndpointType))
	}
	r.Respond(response, nil)
}

func (h *Handlers) fillClusterResponse(r *wire.Request, m *protocol.DescribeClusterRequest, response *protocol.DescribeClusterResponse) {
	response.ClusterId, response.ControllerId = h.options.ClusterID, h.options.Self
	for id, b := range h.image().Brokers.All {
		if b.Fenced && !m.IncludeFencedBrokers {
			continue
		}
		at, has := h.endpoint(r, b)
		if !has {
			continue
		}
		response.Brokers = append(response.Brokers, protocol.DescribeClusterBroker{
			BrokerId: id, Host: at.Host, Port: int32(at.Port), Rack: b.Rack, IsFenced: b.Fenced,
		})
	}
	if m.IncludeClusterAuthorizedOperations {
		response.ClusterAuthorizedOperations = h.authorizedClusterOperations(r)
	}
}
