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

// alteration is what is asked for one setting.
type alteration struct {
	name      string
	operation int8
	value     protocol.NullString
}

// resource names what is altered.
type resource struct {
	kind int8
	name string
}

func (r resource) String() string {
	switch {
	case r.kind == metadata.ResourceTopic:
		return fmt.Sprintf("topic %q", r.name)
	case r.kind == metadata.ResourceBroker && r.name == "":
		return "all brokers"
	case r.kind == metadata.ResourceBroker:
		return "broker " + r.name
	case r.kind == metadata.ResourceGroup:
		return fmt.Sprintf("group %q", r.name)
	case r.kind == metadata.ResourceClientMetrics:
		return fmt.Sprintf("subscription %q to client metrics", r.name)
	}
	return fmt.Sprintf("resource %q of type %d", r.name, r.kind)
}

// asked is what a request asks for one resource.
type asked struct {
	of          resource
	alterations []alteration
}

// IncrementalAlterConfigs changes some settings of topics and brokers: for each resource all that is asked, or nothing.
func (c *Controller) IncrementalAlterConfigs(m *protocol.IncrementalAlterConfigsRequest) (
	records []protocol.Record, answer *protocol.IncrementalAlterConfigsResponse,
) {
	all := make([]asked, len(m.Resources))
	for i := range m.Resources {
		r := &m.Resources[i]
		all[i].of = resource{r.ResourceType, r.ResourceName}
		for _, a := range r.Configs {
			all[i].alterations = append(all[i].alterations, alteration{a.Name, a.ConfigOperation, a.Value})
		}
	}
	answer = protocol.NewIncrementalAlterConfigsResponse()
	records = c.alterAll(all, m.ValidateOnly, func(of resource, code protocol.Error, text protocol.NullString) {
		answer.Responses = append(answer.Responses, protocol.IncrementalAlterConfigsResourceResponse{
			ResourceType: of.kind, ResourceName: of.name, ErrorCode: code, ErrorMessage: text,
		})
	})
	return records, answer
}

// AlterConfigs replaces all settings of topics and brokers that they have of their own: those that are not named are
// deleted.
func (c *Controller) AlterConfigs(m *protocol.AlterConfigsRequest) (records []protocol.Record, answer *protocol.AlterConfigsResponse) {
	all := make([]asked, len(m.Resources))
	for i := range m.Resources {
		r := &m.Resources[i]
		all[i].of = resource{r.ResourceType, r.ResourceName}
		kept := make(map[string]bool)
		for _, a := range r.Configs {
			all[i].alterations = append(all[i].alterations, alteration{a.Name, operationSet, a.Value})
			kept[a.Name] = true
		}
		if given, ok := c.image.Configs.Get(metadata.ResourceOf(r.ResourceType, r.ResourceName)); ok {
			for name := range given.Values.All {
				if !kept[name] {
					all[i].alterations = append(all[i].alterations, alteration{name: name, operation: operationDelete})
				}
			}
		}
	}
	answer = protocol.NewAlterConfigsResponse()
	records = c.alterAll(all, m.ValidateOnly, func(of resource, code protocol.Error, text protocol.NullString) {
		answer.Responses = append(answer.Responses, protocol.AlterConfigsResourceResponse{
			ResourceType: of.kind, ResourceName: of.name, ErrorCode: code, ErrorMessage: text,
		})
	})
	return records, answer
}

// alterAll decides about each resource and answers it; the records are those of all that may be altered, or none when this is
// only asked.
func (c *Controller) alterAll(
	all []asked, validateOnly bool, answer func(of resource, code protocol.Error, text protocol.NullString),
) (records []protocol.Record) {
	if mutant.On(mutant.ValidatedAndDone) {
		validateOnly = false
	}
	named := make(map[resource]int)
	for i := range all {
		named[all[i].of]++
	}
	bytes := 0
	for _, a := range all {
		var given []string
		for _, alteration := range a.alterations {
			if alteration.operation != operationDelete { // tools send the value there, too
				bytes += listBytes(a.of.kind, alteration.name, alteration.value)
				given = append(given, alteration.name)
			}
		}
		var changes []protocol.Record
		err := checkLists(bytes)
		if err == nil {
			changes, err = c.alter(a.of, a.alterations, named[a.of] > 1)
		}
		if err != nil {
			answer(a.of, err.code, protocol.String(err.Error()))
			continue
		}
		answer(a.of, protocol.ErrNone, withoutEffect(a.of.kind, given))
		if !validateOnly {
			records = append(records, changes...)
		}
	}
	return records
}

// withoutEffect tells who gives settings which of them do nothing here. Clients show it or pass over it.
func withoutEffect(of int8, names []string) protocol.NullString {
	idle := slices.DeleteFunc(names, func(name string) bool { return config.HasEffect(of, name) })
	if len(idle) == 0 {
		return protocol.NullString{}
	}
	return protocol.String("kept, without effect here: " + strings.Join(idle, ", "))
}

// listsMax bounds the lists in one request, in bytes: to look at long ones takes long, and everybody waits meanwhile. Other settings
// don't count: tools that mirror a cluster send all those of all topics at once.
const listsMax = 512 << 10

func checkLists(bytes int) *refusal {
	if bytes > listsMax {
		return refuse(protocol.ErrPolicyViolation, "more than %d bytes of lists in the settings of one request; send them in parts", listsMax)
	}
	return nil
}

// listBytes returns what a setting takes of listsMax.
func listBytes(of int8, name string, value protocol.NullString) int {
	if config.TypeOf(of, name) != config.List {
		return 0
	}
	return len(value.Value)
}

// alter returns the records that change a resource's settings; what changes nothing has none.
func (c *Controller) alter(of resource, alterations []alteration, twice bool) ([]protocol.Record, *refusal) {
	if twice {
		return nil, refuse(protocol.ErrInvalidRequest, "%s is named twice in this request", of)
	}
	if err := c.checkResource(of); err != nil {
		return nil, err
	}
	var records []protocol.Record
	seen := make(map[string]bool)
	becomes, related := make(map[string]protocol.NullString), false
	for _, a := range alterations {
		if seen[a.name] {
			return nil, refuse(protocol.ErrInvalidRequest, "%s: setting %q is named twice", of, a.name)
		}
		seen[a.name] = true
		value, err := c.altered(of, a)
		if err != nil {
			return nil, err
		}
		var old protocol.NullString
		old.Value, old.Valid = c.given(of, a.name)
		if value != old {
			if err := checkStates(of, a.name, value); err != nil {
				return nil, err
			}
			records = append(records, at(0, &protocol.ConfigRecord{
				ResourceType: of.kind, ResourceName: of.name, Name: a.name, Value: value,
			}))
			becomes[a.name], related = value, related || config.IsRelated(a.name)
		}
	}
	if _, changes := becomes[minISRSetting]; changes {
		topic := of.name
		if of.kind == metadata.ResourceBroker {
			topic = ""
		}
		records = append(records, c.clearEligible(topic)...)
	}
	if of.kind == metadata.ResourceTopic && related {
		return records, c.checkTogether(of.name, func(name string) (string, bool) {
			if value, ok := becomes[name]; ok {
				return value.Value, value.Valid
			}
			return c.image.Setting(of.name, name)
		})
	}
	if of.kind == metadata.ResourceGroup && len(records) > 0 {
		return records, c.checkGroup(of.name, becomes)
	}
	return records, nil
}

// checkGroup refuses a group's settings that contradict each other, or the brokers'.
func (c *Controller) checkGroup(group string, becomes map[string]protocol.NullString) *refusal {
	own := func(name string) (string, bool) {
		if value, ok := becomes[name]; ok {
			return value.Value, value.Valid
		}
		return c.image.GroupSetting(group, name)
	}
	if err := c.settingsFor("").OfGroup(own).Check(); err != nil {
		return refuse(protocol.ErrInvalidConfig, "group %q: %v", group, err)
	}
	return nil
}

// checkTogether refuses a topic's settings that contradict each other, or the brokers'.
func (c *Controller) checkTogether(topic string, own func(name string) (string, bool)) *refusal {
	if err := c.settingsFor("").OfTopic(own).Check(); err != nil {
		return refuse(protocol.ErrInvalidConfig, "topic %q: %v", topic, err)
	}
	return nil
}

// settingsFor returns the settings of a broker, or "" for what all have, with what the metadata say.
func (c *Controller) settingsFor(broker string) *config.Settings {
	return c.options.Settings.With(
		func(name string) (string, bool) { return c.image.BrokerSetting(broker, name) },
		func(name string) (string, bool) { return c.image.BrokerSetting("", name) },
	)
}

// checkStates refuses a setting of the topic that holds the states of share groups with which records would go that are needed yet. Its coordinators
// delete what nobody needs.
func checkStates(of resource, name string, value protocol.NullString) *refusal {
	needed := map[string]string{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}[name]
	if of.kind != metadata.ResourceTopic || of.name != protocol.ShareGroupState.String() || needed == "" || value.Valid && value.Value == needed {
		return nil
	}
	return refuse(protocol.ErrInvalidConfig, "%s: %s has to be %s: share groups would forget what they have done", of, name, needed)
}

func (c *Controller) checkResource(of resource) *refusal {
	switch of.kind {
	case metadata.ResourceTopic:
		if of.name == "" {
			return refuse(protocol.ErrInvalidRequest, "there are no settings of topics in general: those are the brokers'")
		}
		if _, ok := c.image.Topics.Get(of.name); !ok {
			return refuse(protocol.ErrUnknownTopicOrPartition, "there is no topic %q", of.name)
		}
		return nil
	case metadata.ResourceGroup:
		if of.name == "" {
			return refuse(protocol.ErrInvalidRequest, "there are no settings of groups in general: those are the brokers'")
		}
		return nil // it may come later
	case metadata.ResourceClientMetrics:
		if of.name == "" {
			return refuse(protocol.ErrInvalidRequest, "there are no settings of client metrics in general: name a subscription")
		}
		return nil // its settings make it
	case metadata.ResourceBroker:
		if of.name == "" {
			return nil
		}
		id, err := strconv.ParseInt(of.name, 10, 32)
		if err == nil {
			_, known := c.image.Brokers.Get(int32(id))
			known = known || c.options.IsController != nil && c.options.IsController(int32(id))
			if known && strconv.Itoa(int(id)) == of.name {
				return nil
			}
		}
		return refuse(protocol.ErrInvalidRequest, "there is no broker %q; give its id, or an empty name for all brokers", of.name)
	}
	return refuse(protocol.ErrInvalidRequest, "settings of resource type %d can't be altered here, only of 2 (topic), 4 (broker), 16 (client metrics) and 32 (group)", of.kind)
}

// given returns what the resource itself was given.
func (c *Controller) given(of resource, name string) (string, bool) {
	given, ok := c.image.Configs.Get(metadata.ResourceOf(of.kind, of.name))
	if !ok {
		return "", false
	}
	return given.Values.Get(name)
}

// altered returns the value that an alteration leads to; null: none of its own.
func (c *Controller) altered(of resource, a alteration) (protocol.NullString, *refusal) {
	if a.name == minISRSetting && of.kind == metadata.ResourceBroker && of.name != "" && a.operation != operationDelete && c.hasEligible() {
		return a.value, refuse(protocol.ErrInvalidConfig, "%s: min.insync.replicas is the same for all brokers: set it for all, or for topics", of)
	}
	if a.operation == operationDelete {
		if of.kind == metadata.ResourceTopic {
			return protocol.NullString{}, nil // what it does not have is gone, known or not: tools that mirror topics ask for that
		}
		return protocol.NullString{}, c.checkName(of, a.name)
	}
	if !a.value.Valid {
		return a.value, refuse(protocol.ErrInvalidRequest, "%s: setting %q has no value; to take it back, delete it", of, a.name)
	}
	if err := c.checkName(of, a.name); err != nil {
		return a.value, err
	}
	value := a.value.Value
	switch a.operation {
	case operationSet:
	case operationAppend, operationSubtract:
		if config.TypeOf(of.kind, a.name) != config.List {
			return a.value, refuse(protocol.ErrInvalidConfig, "%s: nothing can be appended to %s or subtracted from it: it is no list", of, a.name)
		}
		value = change(c.words(of, a.name), strings.Split(value, ","), a.operation == operationAppend)
		if len(value) > math.MaxInt16 {
			return a.value, refuse(protocol.ErrInvalidConfig, "%s: %s would have %d bytes; %d are the most", of, a.name, len(value), math.MaxInt16)
		}
	default:
		return a.value, refuse(protocol.ErrInvalidRequest, "%s: there is no operation %d; take 0 (set), 1 (delete), 2 (append) or 3 (subtract)",
			of, a.operation)
	}
	if of.kind == metadata.ResourceBroker {
		if err := c.options.Settings.CheckDynamicRestriction(of.name, a.name, value); err != nil {
			return a.value, refuse(protocol.ErrInvalidConfig, "%s: %v", of, err)
		}
	}
	if of.kind == metadata.ResourceBroker && !config.HasEffect(of.kind, a.name) {
		return protocol.String(value), nil // kept and shown, no more
	}
	if err := c.validate(of.kind, a.name, value); err != nil {
		return a.value, refuse(protocol.ErrInvalidConfig, "%s: %v", of, err)
	}
	return protocol.String(value), nil
}

// validate says what is wrong with giving a resource of this type the setting.
func (c *Controller) validate(of int8, name, value string) error {
	switch of {
	case metadata.ResourceTopic:
		return c.options.ValidateConfig(name, value)
	case metadata.ResourceGroup:
		return c.options.Settings.ValidateGroupConfig(name, value)
	case metadata.ResourceClientMetrics:
		return config.ValidateClientMetrics(name, value)
	}
	return c.options.Settings.ValidateBrokerConfig(name, value)
}

// checkName refuses settings that can't be altered. What the resource has, though nobody knows it, can still be deleted.
func (c *Controller) checkName(of resource, name string) *refusal {
	if _, ok := c.given(of, name); ok {
		return nil
	}
	if of.kind == metadata.ResourceTopic {
		if _, ok := config.FindTopic(name); !ok {
			return refuse(protocol.ErrInvalidConfig, "%s: %v", of, config.ValidateTopicConfig(name, ""))
		}
		return nil
	}
	if of.kind == metadata.ResourceGroup || of.kind == metadata.ResourceClientMetrics {
		if config.TypeOf(of.kind, name) == config.Unknown {
			return refuse(protocol.ErrInvalidConfig, "%s: %v", of, c.validate(of.kind, name, ""))
		}
		return nil
	}
	if !config.IsKnown(name) {
		return refuse(protocol.ErrInvalidConfig, "%s: %v", of, c.options.Settings.ValidateBrokerConfig(name, ""))
	}
	if config.IsDynamic(name) || !config.HasEffect(of.kind, name) {
		return nil
	}
	return refuse(protocol.ErrInvalidRequest, "%s: %s does not change while a broker runs; set it where the broker is started, and start it anew",
		of, name)
}

// words returns the words that a list holds now, whoever gave them.
func (c *Controller) words(of resource, name string) []string {
	if of.kind == metadata.ResourceTopic {
		return c.settingsFor("").OfTopic(func(name string) (string, bool) { return c.image.Setting(of.name, name) }).List(name)
	}
	text, ok := c.given(of, name)
	if !ok && of.kind == metadata.ResourceBroker {
		text, ok = c.image.BrokerSetting("", name)
	}
	if ok && (!config.HasEffect(of.kind, name) || config.ListenerOf(name) != "") && text != "" {
		return strings.Split(text, ",")
	}
	if of.kind == metadata.ResourceClientMetrics {
		return nil
	}
	return c.settingsFor(of.name).Words(name)
}

// change adds the words to a list, those that it does not have, or takes them away.
func change(list, words []string, add bool) string {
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
