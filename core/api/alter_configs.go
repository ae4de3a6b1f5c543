package api

import (
	"fmt"

	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func (h *Handlers) alterConfigs(r *wire.Request, m *protocol.AlterConfigsRequest) {
	h.verifyBrokerChanges(r, legacyBrokerChanges(m), func(rejected rejectedChanges) {
		h.forwardAndRespond(r, func(i int) error { return rejected.errorFor(m.Resources[i].ResourceType, m.Resources[i].ResourceName) })
	})
}

func alterConfigsItems() *itemAccessor {
	return newItemAccessor(
		func(m *protocol.AlterConfigsRequest) *[]protocol.AlterConfigsResource { return &m.Resources },
		func(a *protocol.AlterConfigsResponse) *[]protocol.AlterConfigsResourceResponse { return &a.Responses },
		func(g *Guard, r *wire.Request, of *protocol.AlterConfigsResource) error {
			return g.checkConfigs(r, OperationAlterConfigs, of.ResourceType, of.ResourceName)
		},
	)
}

// decideAlterConfigs replaces all dynamic configs of each resource. Configs that the request omits
// are deleted.
//
// Key 33, versions 0–2 (flexible from 2). Clients should prefer IncrementalAlterConfigs, which
// leaves other configs alone.
func decideAlterConfigs(s ActiveController, m *protocol.AlterConfigsRequest, done func(*protocol.AlterConfigsResponse)) {
	records, response := s.Controller().AlterConfigs(m)
	commitResults(s, records, response.Responses, func(row *protocol.AlterConfigsResourceResponse) (*protocol.Error, *protocol.NullString) {
		return &row.ErrorCode, &row.ErrorMessage
	}, func(err error) {
		logConfigChanges(s.Env().Log, records, err)
		done(response)
	})
	s.ElectUnclean()
}

func rejectAlterConfigs(m *protocol.AlterConfigsRequest, err error) *protocol.AlterConfigsResponse {
	response := protocol.NewAlterConfigsResponse()
	code, text := errorCode(err)
	for i := range m.Resources {
		response.Responses = append(response.Responses, protocol.AlterConfigsResourceResponse{
			ResourceType: m.Resources[i].ResourceType, ResourceName: m.Resources[i].ResourceName, ErrorCode: code, ErrorMessage: text,
		})
	}
	return response
}

// logConfigChanges logs each changed config, or none if the commit failed.
func logConfigChanges(to event.Logger, records []protocol.Record, err error) {
	log := event.NewBatch(to)
	for _, r := range records {
		m, ok := r.Message.(*protocol.ConfigRecord)
		if !ok || err != nil || metadata.IsHistory(m) && !history.Fact(m.Name).IsHold() {
			continue
		}
		of := "topic " + m.ResourceName
		switch {
		case m.ResourceType == metadata.ResourceBroker && m.ResourceName == "", metadata.IsHistory(m):
			of = "all brokers"
		case m.ResourceType == metadata.ResourceBroker:
			of = "broker " + m.ResourceName
		case m.ResourceType == metadata.ResourceGroup:
			of = fmt.Sprintf("group %q", m.ResourceName)
		case m.ResourceType == metadata.ResourceClientMetrics:
			of = fmt.Sprintf("client metrics subscription %q", m.ResourceName)
		}
		if m.Value.Valid {
			note := ""
			if !config.HasEffect(m.ResourceType, m.Name) {
				note = " (has no effect on this broker)"
			}
			event.ControllerConfigSet.Logf(log,
				"%s: %s=%s%s", of, m.Name, config.Redact(m.ResourceType, m.Name, m.Value.Value), note)
		} else {
			event.ControllerConfigUnset.Logf(log, "%s: %s unset", of, m.Name)
		}
	}
	log.End()
}

func alterConfigsResources(m *protocol.AlterConfigsRequest, name resourceVisitor) {
	for i := range m.Resources {
		name.configs(m.Resources[i].ResourceType, m.Resources[i].ResourceName)
	}
}
