package core

import (
	"fmt"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/wire"
)

// Admin clients may connect to controllers instead of brokers, as Kafka's tools do with
// --bootstrap-controller (KIP-919). They send ApiVersions, find the controllers with
// DescribeCluster, and send everything else to the active one. DescribeConfigs goes to the node
// whose configs are wanted.

// The endpoint types of DescribeCluster.
const (
	endpointTypeBrokers     int8 = 1
	endpointTypeControllers int8 = 2
)

// controllerAPIVersions responds to ApiVersions on a controller listener.
func (b *Broker) controllerAPIVersions(r *wire.Request, m *protocol.ApiVersionsRequest) {
	kraft := int16(0)
	if b.quorum != nil {
		kraft = b.quorum.KRaftVersion()
	}
	api.RespondAPIVersions(r, m, b.specs.ControllerKeys(), &b.image, kraft)
}

// describeControllers returns the cluster ID, or "" if it is not known yet, and the controllers'
// endpoints. Error responses carry the cluster ID too, because nodes discover it before any ACLs
// are available to authorize them.
func (b *Broker) describeControllers(r *wire.Request, m *protocol.DescribeClusterRequest) *protocol.DescribeClusterResponse {
	response := protocol.NewDescribeClusterResponse()
	response.EndpointType, response.ControllerId = endpointTypeControllers, raft.NoVoter
	if r.Header.RequestApiVersion == 0 { // version 0 has no endpoint type and always means brokers
		response.EndpointType = endpointTypeBrokers
		response.ErrorCode = protocol.ErrInvalidRequest
		response.ErrorMessage = protocol.String("broker endpoints were requested from a controller listener")
		return response
	}
	response.ClusterId = b.clusterID()
	reject := func(code protocol.Error, format string, args ...any) *protocol.DescribeClusterResponse {
		response.ErrorCode, response.ErrorMessage = code, protocol.String(fmt.Sprintf(format, args...))
		return response
	}
	switch {
	case m.EndpointType == endpointTypeBrokers:
		return reject(protocol.ErrMismatchedEndpointType, "broker endpoints were requested from a controller listener")
	case m.EndpointType != endpointTypeControllers:
		return reject(protocol.ErrUnsupportedEndpointType, "unknown endpoint type %d, want 1 (brokers) or 2 (controllers)", m.EndpointType)
	case b.quorum == nil:
		return response
	case !b.guard.AllowsCluster(r, api.OperationAlter):
		return reject(protocol.ErrClusterAuthorizationFailed, "describing controllers requires the Alter permission "+
			"on the cluster")
	}
	for _, c := range b.quorum.Controllers() {
		if c.ID == b.self {
			c.Address = r.Connection().LocalAddress() // known to be reachable for this client
		}
		if c.ID == b.quorum.Leader() {
			response.ControllerId = c.ID
		}
		host, port := splitAddress(c.Address)
		response.Brokers = append(response.Brokers, protocol.DescribeClusterBroker{BrokerId: c.ID, Host: host, Port: port})
	}
	return response
}
