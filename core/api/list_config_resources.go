package api

import (
	"strconv"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// listConfigResources lists the resources that DescribeConfigs can describe.
//
// Key 74, versions 0–1 (flexible). Version 0 is the former ListClientMetricsResources.
//
//   - An empty type list selects topics, brokers, broker loggers, client metrics and groups. Other
//     types are UNSUPPORTED_VERSION.
//   - Client metrics subscriptions and groups are listed only if they have dynamic configs.
func (h *Handlers) listConfigResources(r *wire.Request, m *protocol.ListConfigResourcesRequest) {
	kinds := m.ResourceTypes
	if r.Header.RequestApiVersion == 0 {
		kinds = []int8{metadata.ResourceClientMetrics}
	} else if len(kinds) == 0 {
		kinds = []int8{
			metadata.ResourceTopic, metadata.ResourceBroker, metadata.ResourceBrokerLogger, metadata.ResourceClientMetrics, metadata.ResourceGroup,
		}
	}
	response := protocol.NewListConfigResourcesResponse()
	listed := make(map[int8]bool)
	for _, kind := range kinds {
		if listed[kind] {
			continue
		}
		listed[kind] = true
		names, known := h.configResourceNames(kind)
		if !known {
			r.Respond(&protocol.ListConfigResourcesResponse{ErrorCode: protocol.ErrUnsupportedVersion}, nil)
			return
		}
		for _, name := range names {
			response.ConfigResources = append(response.ConfigResources, protocol.ConfigResource{ResourceName: name, ResourceType: kind})
		}
	}
	r.Respond(response, nil)
}

// configResourceNames returns the names of all resources of one type, and whether the type is
// supported.
func (h *Handlers) configResourceNames(kind int8) (names []string, known bool) {
	image := h.image()
	switch kind {
	case metadata.ResourceTopic:
		for name := range image.Topics.All {
			names = append(names, name)
		}
	case metadata.ResourceBroker, metadata.ResourceBrokerLogger:
		for id, b := range image.Brokers.All {
			if !b.Fenced {
				names = append(names, strconv.Itoa(int(id)))
			}
		}
	case metadata.ResourceClientMetrics, metadata.ResourceGroup:
		for resource := range image.Configs.All {
			if name, ok := resource.Name(kind); ok {
				names = append(names, name)
			}
		}
	default:
		return nil, false
	}
	return names, true
}
