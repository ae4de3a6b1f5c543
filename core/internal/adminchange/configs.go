package adminchange

import (
	"cmp"
	"strings"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

const loggerResource = "loggers"

func configResource(kind int8) string {
	return cmp.Or(map[int8]string{
		metadata.ResourceTopic: "topic", metadata.ResourceBroker: "broker", metadata.ResourceGroup: "group",
		metadata.ResourceBrokerLogger: loggerResource, metadata.ResourceClientMetrics: "client metrics",
	}[kind], "unknown")
}

// describeConfig shows a value only if the change has succeeded. A rejected value may be a secret
// under the wrong name.
func describeConfig(kind int8, name string, value protocol.NullString, result protocol.Error) string {
	switch {
	case !value.Valid || result != protocol.ErrNone:
		return name
	case kind == metadata.ResourceBrokerLogger:
		return name + "=" + value.Value
	}
	return name + "=" + config.Redact(kind, name, value.Value)
}

func (c *changes) replaceConfigs(m *protocol.AlterConfigsRequest, response *protocol.AlterConfigsResponse) {
	if m.ValidateOnly {
		return
	}
	results := make(results[metadata.Resource])
	for _, row := range response.Responses {
		results.add(metadata.ResourceOf(row.ResourceType, row.ResourceName), row.ErrorCode)
	}
	for _, r := range m.Resources {
		result := results.take(metadata.ResourceOf(r.ResourceType, r.ResourceName))
		var configs []string
		for _, x := range r.Configs {
			configs = append(configs, describeConfig(r.ResourceType, x.Name, x.Value, result))
		}
		c.add(configResource(r.ResourceType), r.ResourceName, result, "replace all with: %s", strings.Join(configs, ", "))
	}
}

func (c *changes) alterConfigs(
	m *protocol.IncrementalAlterConfigsRequest, response *protocol.IncrementalAlterConfigsResponse,
) {
	if m.ValidateOnly {
		return
	}
	results := make(results[metadata.Resource])
	for _, row := range response.Responses {
		results.add(metadata.ResourceOf(row.ResourceType, row.ResourceName), row.ErrorCode)
	}
	operations := map[int8]string{0: "set", 1: "delete", 2: "append", 3: "subtract"}
	for _, r := range m.Resources {
		result := results.take(metadata.ResourceOf(r.ResourceType, r.ResourceName))
		var configs []string
		for _, x := range r.Configs {
			operation := cmp.Or(operations[x.ConfigOperation], "unknown")
			x.Value.Valid = x.Value.Valid && operation != "delete"
			configs = append(configs, operation+" "+describeConfig(r.ResourceType, x.Name, x.Value, result))
		}
		c.add(configResource(r.ResourceType), r.ResourceName, result, "%s", strings.Join(configs, ", "))
	}
}
