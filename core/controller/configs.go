package controller

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// The operations of IncrementalAlterConfigs (KIP-339).
const (
	operationSet      int8 = 0
	operationDelete   int8 = 1
	operationAppend   int8 = 2
	operationSubtract int8 = 3
)

// configOp is one requested change of a config.
type configOp struct {
	name      string
	operation int8
	value     protocol.NullString
}

// configResource identifies a resource that has configs.
type configResource struct {
	kind int8
	name string
}

func (r configResource) String() string {
	switch {
	case r.kind == metadata.ResourceTopic:
		return fmt.Sprintf("topic %q", r.name)
	case r.kind == metadata.ResourceBroker && r.name == "":
		return "the default broker config"
	case r.kind == metadata.ResourceBroker:
		return "broker " + r.name
	case r.kind == metadata.ResourceGroup:
		return fmt.Sprintf("group %q", r.name)
	case r.kind == metadata.ResourceClientMetrics:
		return fmt.Sprintf("client metrics subscription %q", r.name)
	}
	return fmt.Sprintf("resource %q of type %d", r.name, r.kind)
}

// resourceOps holds a request's changes for one resource.
type resourceOps struct {
	resource configResource
	ops      []configOp
}

// IncrementalAlterConfigs changes individual configs. The changes for each resource are atomic.
func (c *Controller) IncrementalAlterConfigs(m *protocol.IncrementalAlterConfigsRequest) (
	records []protocol.Record, response *protocol.IncrementalAlterConfigsResponse,
) {
	all := make([]resourceOps, len(m.Resources))
	for i := range m.Resources {
		r := &m.Resources[i]
		all[i].resource = configResource{r.ResourceType, r.ResourceName}
		for _, a := range r.Configs {
			all[i].ops = append(all[i].ops, configOp{a.Name, a.ConfigOperation, a.Value})
		}
	}
	response = protocol.NewIncrementalAlterConfigsResponse()
	records = c.alterResources(all, m.ValidateOnly, func(res configResource, code protocol.Error, text protocol.NullString) {
		response.Responses = append(response.Responses, protocol.IncrementalAlterConfigsResourceResponse{
			ResourceType: res.kind, ResourceName: res.name, ErrorCode: code, ErrorMessage: text,
		})
	})
	return records, response
}

// AlterConfigs replaces all dynamic configs of each resource. Configs that the request omits are
// deleted.
func (c *Controller) AlterConfigs(m *protocol.AlterConfigsRequest) (records []protocol.Record, response *protocol.AlterConfigsResponse) {
	all := make([]resourceOps, len(m.Resources))
	for i := range m.Resources {
		r := &m.Resources[i]
		all[i].resource = configResource{r.ResourceType, r.ResourceName}
		kept := make(map[string]bool)
		for _, a := range r.Configs {
			all[i].ops = append(all[i].ops, configOp{a.Name, operationSet, a.Value})
			kept[a.Name] = true
		}
		if given, ok := c.image.Configs.Get(metadata.ResourceOf(r.ResourceType, r.ResourceName)); ok {
			for name := range given.Values.All {
				if !kept[name] {
					all[i].ops = append(all[i].ops, configOp{name: name, operation: operationDelete})
				}
			}
		}
	}
	response = protocol.NewAlterConfigsResponse()
	records = c.alterResources(all, m.ValidateOnly, func(res configResource, code protocol.Error, text protocol.NullString) {
		response.Responses = append(response.Responses, protocol.AlterConfigsResourceResponse{
			ResourceType: res.kind, ResourceName: res.name, ErrorCode: code, ErrorMessage: text,
		})
	})
	return records, response
}

// alterResources validates each resource's changes and reports its result. It returns the records
// for all valid resources, or none if the request is validate-only.
func (c *Controller) alterResources(
	all []resourceOps, validateOnly bool, respond func(res configResource, code protocol.Error, text protocol.NullString),
) (records []protocol.Record) {
	if mutant.On(mutant.ValidatedAndDone) {
		validateOnly = false
	}
	defer c.cacheDefaults()()
	named := make(map[configResource]int)
	for i := range all {
		named[all[i].resource]++
	}
	bytes := 0
	for _, a := range all {
		var given []string
		for _, alteration := range a.ops {
			if alteration.operation != operationDelete { // tools send a value with DELETE too
				bytes += listBytes(a.resource.kind, alteration.name, alteration.value)
				given = append(given, alteration.name)
			}
		}
		var changes []protocol.Record
		err := checkListBytes(bytes)
		if err == nil {
			changes, err = c.alterResource(a.resource, a.ops, named[a.resource] > 1)
		}
		if err != nil {
			respond(a.resource, err.code, protocol.String(err.Error()))
			continue
		}
		respond(a.resource, protocol.ErrNone, ignoredConfigsMessage(a.resource.kind, given))
		if !validateOnly {
			records = append(records, changes...)
		}
	}
	return records
}

// ignoredConfigsMessage returns a warning that names the accepted configs that have no effect in
// Barnabas. Clients may display or ignore it.
func ignoredConfigsMessage(resourceType int8, names []string) protocol.NullString {
	ignored := slices.DeleteFunc(names, func(name string) bool { return config.HasEffect(resourceType, name) })
	if len(ignored) == 0 {
		return protocol.NullString{}
	}
	return protocol.String("stored, but without effect in Barnabas: " + strings.Join(ignored, ", "))
}

// maxListConfigBytes limits the total size of list-valued configs in one request, because
// validating long lists blocks the controller. Other configs are not limited, since mirroring tools
// send the configs of all topics at once.
const maxListConfigBytes = 512 << 10

func checkListBytes(bytes int) *apiError {
	if bytes > maxListConfigBytes {
		return apiErrorf(protocol.ErrPolicyViolation, "more than %d bytes of list configs in one request; split the request", maxListConfigBytes)
	}
	return nil
}

// listBytes returns how much a config counts toward maxListConfigBytes.
func listBytes(resourceType int8, name string, value protocol.NullString) int {
	if config.TypeOf(resourceType, name) != config.List {
		return 0
	}
	return len(value.Value)
}

// alterResource returns the records that change a resource's configs. Unchanged values produce no
// record.
func (c *Controller) alterResource(res configResource, alterations []configOp, isDuplicate bool) ([]protocol.Record, *apiError) {
	if isDuplicate {
		return nil, apiErrorf(protocol.ErrInvalidRequest, "%s appears twice in the request", res)
	}
	if records := backupRecords(res, alterations); records != nil {
		return records, nil
	}
	if err := c.checkResource(res); err != nil {
		return nil, err
	}
	var records []protocol.Record
	seen := make(map[string]bool)
	newValues := make(map[string]protocol.NullString)
	for _, a := range alterations {
		if seen[a.name] {
			return nil, apiErrorf(protocol.ErrInvalidRequest, "%s: duplicate config %q", res, a.name)
		}
		seen[a.name] = true
		if isHoldRelease(res, a) {
			records = append(records, c.releaseRecords(a.name)...)
			continue
		}
		value, err := c.alteredValue(res, a)
		if err != nil {
			return nil, err
		}
		var old protocol.NullString
		old.Value, old.Valid = c.dynamicConfig(res, a.name)
		if value != old {
			if err := checkShareStateTopicConfig(res, a.name, value); err != nil {
				return nil, err
			}
			records = append(records, versioned(0, &protocol.ConfigRecord{
				ResourceType: res.kind, ResourceName: res.name, Name: a.name, Value: value,
			}))
			newValues[a.name] = value
		}
	}
	if _, changes := newValues[minISRConfig]; changes {
		topic := res.name
		if res.kind == metadata.ResourceBroker {
			topic = ""
		}
		records = append(records, c.clearELRRecords(topic)...)
	}
	if res.kind == metadata.ResourceTopic {
		return append(records, c.disablingRecords(res.name, newValues)...), c.checkTopicConfig(res.name, alterations, newValues)
	}
	if res.kind == metadata.ResourceGroup && len(records) > 0 {
		return records, c.checkGroupConfig(res.name, newValues)
	}
	return records, nil
}

// checkGroupConfig rejects group configs that conflict with each other, the broker configs or the
// feature levels.
func (c *Controller) checkGroupConfig(group string, newValues map[string]protocol.NullString) *apiError {
	if newValues[config.DeadLetterTopicConfig].Value != "" && !c.image.HasDeadLetterTopics() {
		return apiErrorf(protocol.ErrInvalidConfig, "group %q: %s requires share.version=2; run: barnabas cluster feature upgrade",
			group, config.DeadLetterTopicConfig)
	}
	own := func(name string) (string, bool) {
		if value, ok := newValues[name]; ok {
			return value.Value, value.Valid
		}
		return c.image.GroupSetting(group, name)
	}
	if err := c.brokerConfig("").OfGroup(own).Check(); err != nil {
		return apiErrorf(protocol.ErrInvalidConfig, "group %q: %v", group, err)
	}
	return nil
}

// checkTopicConfig rejects topic configs that conflict with each other or with the broker configs.
// It checks only the constraints on configs that change.
func (c *Controller) checkTopicConfig(topic string, ops []configOp, newValues map[string]protocol.NullString) *apiError {
	changes := func(matches func(name string) bool) bool {
		return slices.ContainsFunc(ops, func(op configOp) bool { _, ok := newValues[op.name]; return ok && matches(op.name) })
	}
	before := func(name string) (string, bool) { return c.image.Setting(topic, name) }
	after := func(name string) (string, bool) {
		if value, ok := newValues[name]; ok {
			return value.Value, value.Valid
		}
		return before(name)
	}
	var err error
	if changes(config.HasCrossConstraint) {
		err = c.brokerConfig("").OfTopic(after).Check()
	}
	if err == nil && changes(config.AffectsTieredStorage) {
		defaults := c.brokerConfig("")
		err = defaults.OfTopic(after).CheckTiered(defaults.OfTopic(before).IsTiered())
	}
	if err != nil {
		return apiErrorf(protocol.ErrInvalidConfig, "topic %q: %v", topic, err)
	}
	return nil
}

// brokerConfig returns the effective config of a broker, or the cluster-wide default for "",
// including dynamic configs.
func (c *Controller) brokerConfig(broker string) *config.Settings {
	if broker == "" && c.defaults != nil {
		return c.defaults
	}
	return c.options.Config.With(
		func(name string) (string, bool) { return c.image.BrokerSetting(broker, name) },
		func(name string) (string, bool) { return c.image.BrokerSetting("", name) },
	)
}

// cacheDefaults makes brokerConfig reuse the cluster-wide defaults, which are too expensive to compute
// for each resource of a request. The image must not change before release is called.
func (c *Controller) cacheDefaults() (release func()) {
	if c.options.Config != nil {
		c.defaults = c.brokerConfig("")
	}
	return func() { c.defaults = nil }
}

// checkShareStateTopicConfig rejects configs of __share_group_state that would delete records that
// are still needed. The share coordinators prune that topic themselves.
func checkShareStateTopicConfig(res configResource, name string, value protocol.NullString) *apiError {
	needed := map[string]string{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}[name]
	if res.kind != metadata.ResourceTopic || res.name != protocol.ShareGroupState.String() || needed == "" || value.Valid && value.Value == needed {
		return nil
	}
	return apiErrorf(protocol.ErrInvalidConfig, "%s: %s must be %s, or share groups would lose their state", res, name, needed)
}

func (c *Controller) checkResource(res configResource) *apiError {
	switch res.kind {
	case metadata.ResourceTopic:
		if res.name == "" {
			return apiErrorf(protocol.ErrInvalidRequest, "the topic name must not be empty; topic defaults are broker configs")
		}
		if _, ok := c.image.Topics.Get(res.name); !ok {
			return apiErrorf(protocol.ErrUnknownTopicOrPartition, "topic %q does not exist", res.name)
		}
		return nil
	case metadata.ResourceGroup:
		if res.name == "" {
			return apiErrorf(protocol.ErrInvalidRequest, "the group ID must not be empty; group defaults are broker configs")
		}
		return nil // the group may be created later
	case metadata.ResourceClientMetrics:
		if res.name == "" {
			return apiErrorf(protocol.ErrInvalidRequest, "the client metrics subscription name must not be empty")
		}
		return nil // setting a config creates the subscription
	case metadata.ResourceBroker:
		if res.name == "" {
			return nil
		}
		id, err := strconv.ParseInt(res.name, 10, 32)
		if err == nil {
			_, known := c.image.Brokers.Get(int32(id))
			known = known || c.options.IsController != nil && c.options.IsController(int32(id))
			if known && strconv.Itoa(int(id)) == res.name {
				return nil
			}
		}
		return apiErrorf(protocol.ErrInvalidRequest, "unknown broker %q; use a broker ID, or an empty name for all brokers", res.name)
	}
	return apiErrorf(protocol.ErrInvalidRequest, "cannot alter configs of resource type %d; use 2 (topic), 4 (broker), 16 (client metrics) or 32 (group)", res.kind)
}

// dynamicConfig returns the value that is set on the resource itself.
func (c *Controller) dynamicConfig(res configResource, name string) (string, bool) {
	given, ok := c.image.Configs.Get(metadata.ResourceOf(res.kind, res.name))
	if !ok {
		return "", false
	}
	return given.Values.Get(name)
}

// alteredValue returns the value that results from an operation, or null if the config is unset.
func (c *Controller) alteredValue(res configResource, a configOp) (protocol.NullString, *apiError) {
	if a.name == minISRConfig && res.kind == metadata.ResourceBroker && res.name != "" && a.operation != operationDelete && c.isELREnabled() {
		return a.value, apiErrorf(protocol.ErrInvalidConfig, "%s: min.insync.replicas cannot be set per broker; set it for all brokers, or per topic", res)
	}
	if a.operation == operationDelete {
		if res.kind == metadata.ResourceTopic {
			// Mirroring tools delete configs that are unset or unknown, so that succeeds.
			return protocol.NullString{}, nil
		}
		return protocol.NullString{}, c.checkConfigName(res, a.name)
	}
	if !a.value.Valid {
		return a.value, apiErrorf(protocol.ErrInvalidRequest, "%s: config %q has a null value; to reset it, delete it", res, a.name)
	}
	if err := c.checkConfigName(res, a.name); err != nil {
		return a.value, err
	}
	value := a.value.Value
	switch a.operation {
	case operationSet:
	case operationAppend, operationSubtract:
		if config.TypeOf(res.kind, a.name) != config.List {
			return a.value, apiErrorf(protocol.ErrInvalidConfig, "%s: cannot append to or subtract from %s, which is not a list", res, a.name)
		}
		value = editList(c.listValue(res, a.name), strings.Split(value, ","), a.operation == operationAppend)
		if len(value) > math.MaxInt16 {
			return a.value, apiErrorf(protocol.ErrInvalidConfig, "%s: %s would have %d bytes, and the limit is %d", res, a.name, len(value), math.MaxInt16)
		}
	default:
		return a.value, apiErrorf(protocol.ErrInvalidRequest, "%s: unknown operation %d; use 0 (set), 1 (delete), 2 (append) or 3 (subtract)",
			res, a.operation)
	}
	if res.kind == metadata.ResourceBroker {
		if err := checkPlacementConfig(res, a.name); err != nil {
			return a.value, err
		}
		if err := c.options.Config.CheckDynamicRestriction(res.name, a.name, value); err != nil {
			return a.value, apiErrorf(protocol.ErrInvalidConfig, "%s: %v", res, err)
		}
	}
	if res.kind == metadata.ResourceBroker && !config.HasEffect(res.kind, a.name) {
		return protocol.String(value), nil // stored and described, but without effect
	}
	if err := c.validateConfig(res.kind, a.name, value); err != nil {
		return a.value, apiErrorf(protocol.ErrInvalidConfig, "%s: %v", res, err)
	}
	return protocol.String(value), nil
}

// validateConfig validates a config value for a resource type.
func (c *Controller) validateConfig(resourceType int8, name, value string) error {
	switch resourceType {
	case metadata.ResourceTopic:
		return c.options.ValidateConfig(name, value)
	case metadata.ResourceGroup:
		return c.options.Config.ValidateGroupConfig(name, value)
	case metadata.ResourceClientMetrics:
		return config.ValidateClientMetrics(name, value)
	}
	return c.options.Config.ValidateBrokerConfig(name, value)
}

// checkConfigName rejects configs that cannot be altered. An unknown config that is set on the
// resource can still be deleted.
func (c *Controller) checkConfigName(res configResource, name string) *apiError {
	if _, ok := c.dynamicConfig(res, name); ok {
		return nil
	}
	if res.kind == metadata.ResourceTopic {
		if _, ok := config.FindTopic(name); !ok {
			return apiErrorf(protocol.ErrInvalidConfig, "%s: %v", res, config.ValidateTopicConfig(name, ""))
		}
		return nil
	}
	if res.kind == metadata.ResourceGroup || res.kind == metadata.ResourceClientMetrics {
		if config.TypeOf(res.kind, name) == config.Unknown {
			return apiErrorf(protocol.ErrInvalidConfig, "%s: %v", res, c.validateConfig(res.kind, name, ""))
		}
		return nil
	}
	if !config.IsKnown(name) {
		return apiErrorf(protocol.ErrInvalidConfig, "%s: %v", res, c.options.Config.ValidateBrokerConfig(name, ""))
	}
	if config.IsDynamic(name) || !config.HasEffect(res.kind, name) {
		return nil
	}
	return apiErrorf(protocol.ErrInvalidRequest, "%s: %s cannot be changed dynamically; set it in the broker's static config, and restart the broker",
		res, name)
}

// listValue returns the effective elements of a list-valued config, from whichever source.
func (c *Controller) listValue(res configResource, name string) []string {
	switch res.kind {
	case metadata.ResourceTopic:
		return c.brokerConfig("").OfTopic(func(name string) (string, bool) { return c.image.Setting(res.name, name) }).List(name)
	case metadata.ResourceGroup:
		return c.brokerConfig("").OfGroup(func(name string) (string, bool) { return c.image.GroupSetting(res.name, name) }).List(name)
	}
	text, ok := c.dynamicConfig(res, name)
	if !ok && res.kind == metadata.ResourceBroker {
		text, ok = c.image.BrokerSetting("", name)
	}
	if ok && (!config.HasEffect(res.kind, name) || config.ListenerOf(name) != "") && text != "" {
		return strings.Split(text, ",")
	}
	if res.kind == metadata.ResourceClientMetrics {
		return nil
	}
	return c.brokerConfig(res.name).ListValues(name)
}

// editList appends the missing elements to a list, or removes the elements from it.
func editList(list, words []string, add bool) string {
	known := make(map[string]bool) // lists may be long
	if !add {
		for _, word := range words {
			known[strings.TrimSpace(word)] = true
		}
		return strings.Join(slices.DeleteFunc(list, func(word string) bool { return known[word] }), ",")
	}
	for _, word := range list {
		known[word] = true
	}
	for _, word := range words {
		if word = strings.TrimSpace(word); !known[word] {
			known[word] = true
			list = append(list, word)
		}
	}
	return strings.Join(list, ",")
}
