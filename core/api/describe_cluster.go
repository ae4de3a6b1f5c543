package api

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// The endpoint types of DescribeCluster (KIP-919).
const (
	endpointBrokers     int8 = 1
	endpointControllers int8 = 2
)

// describeCluster returns the cluster ID, the controller ID and the brokers.
//
// Key 60, versions 0–2 (flexible).
//
//   - Brokers are listed with their endpoints on the client's listener. Brokers without that
//     listener are omitted.
//   - Fenced brokers are omitted unless a version 2 request includes them.
//   - A request for controller endpoints fails with MISMATCHED_ENDPOINT_TYPE on a broker listener
//     (KIP-919).
//   - Tagged fields that Kafka does not have serve barnabas backup (backup.go) and barnabas client
//     list (clients.go).
func (h *Handlers) describeCluster(t *task.Task, r *wire.Request, m *protocol.DescribeClusterRequest) {
	response := protocol.NewDescribeClusterResponse()
	response.EndpointType = m.EndpointType
	switch m.EndpointType {
	case endpointBrokers:
		h.fillClusterResponse(r, m, response)
		if m.IncludesClients {
			clients, err := h.describeClients(t, r)
			response.Clients = clients
			response.ErrorCode, response.ErrorMessage = errorCode(err)
		} else if m.Backup != nil {
			state, err := h.serveBackup(t, r, m.Backup)
			response.Backup = state
			response.ErrorCode, response.ErrorMessage = errorCode(err)
			if err == nil && m.Backup.CompletedTo != "" {
				h.recordBackup(m.Backup.CompletedTo, func(isRecorded bool) {
					state.IsRecorded = isRecorded
					r.Respond(response, nil)
				})
				return
			}
		}
	case endpointControllers:
		response.EndpointType = endpointBrokers
		response.ErrorCode, response.ErrorMessage = errorCode(fmt.Errorf("%w: controller endpoints were requested "+
			"from a broker listener",
			protocol.ErrMismatchedEndpointType))
	default:
		response.EndpointType = endpointBrokers
		response.ErrorCode, response.ErrorMessage = errorCode(fmt.Errorf("%w: unknown endpoint type %d, want 1 "+
			"(brokers) or 2 (controllers)",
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
