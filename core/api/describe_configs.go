package api

import (
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/config"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// configResourceCost is the timeSlicer cost of describing one config resource, in partitions.
const configResourceCost = 16

// describeConfigs returns the configs of topics, this broker, groups and client metrics, with the
// source of each value.
//
// Key 32, versions 1–4 (flexible from 4).
//
//   - A broker describes only its own configs, or the cluster-wide defaults (an empty name).
//   - Synonyms are in order of precedence: topic, per-broker dynamic, cluster-wide dynamic, static,
//     default. The first one is in effect.
//   - Broker configs that cannot change at run time are read-only.
//   - The documentation of the durability config states the guarantee on this broker's disk, which
//     no Kafka request otherwise exposes.
//   - Package wire has merged the resources that were listed twice, which bounds the response.
//   - Passwords are null and marked sensitive. So are unknown configs, which might be passwords.
//   - Configs that have no effect here are still returned, as Kafka would: always for topics
//     and this broker, otherwise only if set.
//   - The configs of the BROKER_LOGGER resource are the log levels.
//   - There are no defaults for client metrics, which are not implemented.
//   - SharePartitionsKey returns the state of a share group instead of its configs.
//   - A topic of a recovered cluster also has history.Clock, but only if the request names it.
func (h *Handlers) describeConfigs(t *task.Task, r *wire.Request, m *protocol.DescribeConfigsRequest) {
	response := &protocol.DescribeConfigsResponse{Results: make([]protocol.DescribeConfigsResult, len(m.Resources))}
	for i := range m.Resources {
		requested, row := &m.Resources[i], &response.Results[i]
		row.ResourceType, row.ResourceName = requested.ResourceType, requested.ResourceName
		if isSharePartitionsQuery(requested) {
			h.describeSharePartitions(t, r, row)
			continue
		}
		if requested.ResourceType == metadata.ResourceBrokerLogger {
			*row = h.loggers().describe(h.Guard, r, requested)
			continue
		}
		all, err := h.resourceConfigs(r, requested)
		if err != nil {
			row.ErrorCode, row.ErrorMessage = errorCode(err)
			continue
		}
		for k := range all {
			if len(requested.ConfigurationKeys) == 0 || slices.Contains(requested.ConfigurationKeys, all[k].Name) {
				row.Configs = append(row.Configs, h.describeConfig(m, &all[k], requested.ResourceType))
			}
		}
		h.slicer.charge(t, configResourceCost)
	}
	r.Respond(response, nil)
}

// resourceConfigs authorizes access to one resource and returns its configs.
func (h *Handlers) resourceConfigs(r *wire.Request, requested *protocol.DescribeConfigsResource) ([]config.Description, error) {
	if err := h.checkConfigs(r, OperationDescribeConfigs, requested.ResourceType, requested.ResourceName); err != nil {
		return nil, err
	}
	self := strconv.Itoa(int(h.options.Self))
	switch requested.ResourceType {
	case metadata.ResourceTopic:
		if _, known := h.image().Topics.Get(requested.ResourceName); !known {
			return nil, unknownTopicError(requested.ResourceName)
		}
		minISR := h.image().DefaultMinISR(h.image().Topics.At(requested.ResourceName).ReplicationFactor())
		return append(h.topicConfig(requested.ResourceName).WithDefaultMinISR(minISR).Describe(), h.recoveryClock(requested)...), nil
	case metadata.ResourceBroker:
		switch requested.ResourceName {
		case self:
			return h.brokerConfigs(self), nil
		case "":
			return append(h.options.Settings().DescribeDefaults(), h.extraBrokerConfigs("")...), nil
		}
	case metadata.ResourceGroup:
		return h.groupConfigs(requested.ResourceName)
	case metadata.ResourceClientMetrics:
		return h.clientMetricsConfigs(requested)
	default:
		return nil, fmt.Errorf("%w: unknown resource type %d", protocol.ErrInvalidRequest, requested.ResourceType)
	}
	return nil, fmt.Errorf("%w: broker %s cannot describe broker %q", protocol.ErrInvalidRequest, self, requested.ResourceName)
}

// recoveryClock describes history.Clock, if it is set and requested.
func (h *Handlers) recoveryClock(requested *protocol.DescribeConfigsResource) []config.Description {
	name := string(history.Clock)
	value, isSet := h.image().BrokerSetting(history.Broker, name)
	if !isSet || !slices.Contains(requested.ConfigurationKeys, name) {
		return nil
	}
	return []config.Description{{Name: name, Value: value, HasValue: true, Source: config.SourceDynamicDefault, Type: config.Int}}
}

// brokerConfigs returns all configs of this broker.
func (h *Handlers) brokerConfigs(self string) []config.Description {
	s := h.options.Settings()
	ignored := slices.DeleteFunc(s.DescribeIgnored(), func(d config.Description) bool {
		_, own := h.image().BrokerSetting(self, d.Name)
		_, shared := h.image().BrokerSetting("", d.Name)
		return own || shared // extraBrokerConfigs has the dynamic value
	})
	return slices.Concat(s.Describe(), ignored, h.extraBrokerConfigs(self))
}

// groupConfigs returns the configs of a group, which need not exist.
func (h *Handlers) groupConfigs(group string) ([]config.Description, error) {
	if group == "" {
		return nil, fmt.Errorf("%w: the group name is empty; group defaults are broker configs", protocol.ErrInvalidRequest)
	}
	all := h.options.Settings().OfGroup(func(name string) (string, bool) { return h.image().GroupSetting(group, name) }).Describe()
	if configs, ok := h.image().Configs.Get(metadata.ResourceOf(metadata.ResourceGroup, group)); ok {
		for name, value := range configs.Values.All {
			if config.TypeOf(metadata.ResourceGroup, name) == config.Unknown {
				all = append(all, ineffectiveConfig(metadata.ResourceGroup, name, value, config.SourceGroup))
			}
		}
	}
	return all, nil
}

// clientMetricsConfigs returns the stored configs of a client metrics subscription.
func (h *Handlers) clientMetricsConfigs(requested *protocol.DescribeConfigsResource) (all []config.Description, err error) {
	if requested.ResourceName == "" {
		return nil, fmt.Errorf("%w: the client metrics subscription name is empty", protocol.ErrInvalidRequest)
	}
	if configs, ok := h.image().Configs.Get(metadata.ResourceOf(requested.ResourceType, requested.ResourceName)); ok {
		for name, value := range configs.Values.All {
			all = append(all, ineffectiveConfig(requested.ResourceType, name, value, config.SourceClientMetrics))
		}
	}
	return all, nil
}

// ineffectiveConfig describes a config that is stored but has no effect in this broker.
func ineffectiveConfig(of int8, name, value string, source config.DescribedSource) config.Description {
	return config.Description{
		Name: name, Value: value, HasValue: true, Source: source, Type: config.TypeOf(of, name), Meaning: config.NoEffect,
		Synonyms: []config.DescribedSynonym{{Name: name, Value: value, Source: source}},
	}
}

// extraBrokerConfigs returns the dynamic configs of a broker, or "" for all, that have a listener
// prefix or no effect here. Tools compare what they set with what they read.
func (h *Handlers) extraBrokerConfigs(broker string) (all []config.Description) {
	image := h.image()
	add := func(of string, source config.DescribedSource, but string) {
		configs, ok := image.Configs.Get(metadata.ResourceOf(metadata.ResourceBroker, of))
		if !ok {
			return
		}
		for name, value := range configs.Values.All {
			if _, own := image.BrokerSetting(but, name); config.IsDescribed(name) || own && but != of {
				continue
			}
			d := ineffectiveConfig(metadata.ResourceBroker, name, value, source)
			if config.IsDynamic(name) {
				d.Meaning = "overrides the config for one listener"
			}
			all = append(all, d)
		}
	}
	if broker != "" {
		add(broker, config.SourceDynamicBroker, broker)
	}
	add("", config.SourceDynamicDefault, broker)
	return all
}

// describeConfig builds the response entry of one config, with sensitive values redacted.
func (h *Handlers) describeConfig(m *protocol.DescribeConfigsRequest, d *config.Description, of int8) protocol.DescribeConfigsResourceResult {
	secret, broker := d.Type.IsSecret() || d.IsSensitive, of == metadata.ResourceBroker
	shown := func(value string, has bool) protocol.NullString {
		if secret || !has {
			return protocol.NullString{}
		}
		return protocol.String(value)
	}
	row := protocol.DescribeConfigsResourceResult{
		Name: d.Name, Value: shown(d.Value, d.HasValue), IsSensitive: secret, ReadOnly: broker && !config.IsDynamic(d.Name) && config.HasEffect(metadata.ResourceBroker, d.Name),
		ConfigSource: int8(d.Source), ConfigType: configTypeID(config.DescribedType(of, d.Name, d.Type)),
	}
	if m.IncludeSynonyms {
		for _, s := range d.Synonyms {
			row.Synonyms = append(row.Synonyms, protocol.DescribeConfigsSynonym{
				Name: s.Name, Value: shown(s.Value, true), Source: int8(s.Source),
			})
		}
	}
	if m.IncludeDocumentation && d.Meaning != "" {
		row.Documentation = protocol.String(d.Meaning)
		if d.Name == "durability" {
			row.Documentation = protocol.String(h.options.DurabilityGuarantee)
		}
	}
	return row
}

// configTypeID returns the protocol's number for a config type.
func configTypeID(t config.Type) int8 {
	switch t {
	case config.Bool:
		return 1
	case config.Int:
		return 3
	case config.Long, config.Duration:
		return 5
	case config.Short:
		return 4
	case config.Ratio, config.Amount, config.Double:
		return 6
	case config.List:
		return 7
	case config.Class:
		return 8
	case config.Password:
		return 9
	case config.Unknown:
		return 0
	case config.String, config.Enum:
	}
	return 2
}

// topicConfig returns the effective config of a topic.
func (h *Handlers) topicConfig(topic string) config.TopicSettings {
	return h.options.Settings().OfTopic(func(name string) (string, bool) { return h.image().Setting(topic, name) })
}

func rejectDescribeConfigs(m *protocol.DescribeConfigsRequest, err error) *protocol.DescribeConfigsResponse {
	code, text := errorCode(err)
	return &protocol.DescribeConfigsResponse{Results: mapSlice(m.Resources, func(r *protocol.DescribeConfigsResource) protocol.DescribeConfigsResult {
		return protocol.DescribeConfigsResult{ResourceType: r.ResourceType, ResourceName: r.ResourceName, ErrorCode: code, ErrorMessage: text}
	})}
}

func describeConfigsResources(m *protocol.DescribeConfigsRequest, name resourceVisitor) {
	for i := range m.Resources {
		name.configs(m.Resources[i].ResourceType, m.Resources[i].ResourceName)
	}
}
