package admin

import (
	"maps"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The operations of IncrementalAlterConfigs.
const (
	opSet int8 = iota
	opDelete
	opAppend
	opSubtract
)

type (
	alteration  = protocol.IncrementalAlterableConfig
	alterResult = protocol.AlterConfigsResourceResponse
)

// configChange is the part of a request that alters one resource.
type configChange struct {
	resource    resource
	alterations []alteration
}

// alter sends a random request that alters configs and returns the resources that it names.
func (w *configsWalk) alter() []resource {
	r := w.r
	replaces, validateOnly := r.OneIn(6), r.OneIn(8)
	var requested []configChange
	for range chooseItemCount(r) {
		c := configChange{resource: w.chooseResource()}
		for range chooseItemCount(r) {
			c.alterations = append(c.alterations, w.randomAlteration(c.resource.kind, replaces))
		}
		requested = append(requested, c)
	}
	return w.send(requested, replaces, validateOnly)
}

// send sends AlterConfigs if replaces is set, and IncrementalAlterConfigs otherwise. Each resource
// is altered atomically.
func (w *configsWalk) send(requested []configChange, replaces, validateOnly bool) (named []resource) {
	r := w.r
	for _, c := range requested {
		named = append(named, c.resource)
	}
	r.Step("alter %v; replace all: %t, validate only: %t", requested, replaces, validateOnly)
	send := sendIncremental
	if replaces {
		send = sendAlterConfigs
	}
	via := r.Any()
	responses, taken := send(r, via, requested, validateOnly), map[resource]configValues{}
	scenario.Same(r, "number of results", len(responses), len(requested))
	forwarded, misdirected := w.splitMisdirected(requested, via.Broker)
	for i, c := range slices.Concat(forwarded, misdirected) {
		after, errs := w.predict(c, replaces)
		errs.addIf(i >= len(forwarded), protocol.ErrInvalidConfig)
		errs.addIf(count(named, func(of resource) bool { return of == c.resource }) > 1, protocol.ErrInvalidRequest)
		scenario.Same(r, "resource of a result", resource{responses[i].ResourceType, responses[i].ResourceName}, c.resource)
		if errs.check(r, "altering "+c.resource.String(), responses[i].ErrorCode) && !validateOnly {
			taken[c.resource] = after
		}
	}
	maps.Copy(w.dynamic, taken) // each item is validated against the configs from before the request
	r.Settle()
	return named
}

// splitMisdirected separates the changes that the broker via rejects itself, and lists last: a TLS config
// must be sent to the running broker that it is for. Of repeated resources, the last one decides.
func (w *configsWalk) splitMisdirected(requested []configChange, via int32) (forwarded, misdirected []configChange) {
	setsTLS := func(a alteration) bool { return strings.HasPrefix(a.Name, "ssl.") && a.ConfigOperation != opDelete }
	isMisdirected := map[resource]bool{}
	for _, c := range requested {
		isOther := func(id int32) bool { return id != via && brokerName(id) == strings.TrimLeft(c.resource.name, "0") }
		isForOther := c.resource.kind == resourceBroker && slices.ContainsFunc(w.r.Serving(), isOther)
		isMisdirected[c.resource] = isForOther && slices.ContainsFunc(c.alterations, setsTLS)
	}
	for _, c := range requested {
		if isMisdirected[c.resource] {
			misdirected = append(misdirected, c)
		} else {
			forwarded = append(forwarded, c)
		}
	}
	return forwarded, misdirected
}

func (w *configsWalk) randomAlteration(kind int8, replaces bool) alteration {
	r := w.r
	u := configSpec{name: "no.such.setting", valid: []string{"1"}}
	if len(w.focus[kind]) > 0 && !r.OneIn(30) {
		u = w.spec(kind, scenario.Pick(r, w.focus[kind]...))
	}
	a := alteration{Name: u.name, Value: protocol.String(randomValue(r, u))}
	switch {
	case r.OneIn(40):
		a.Value = protocol.NullString{}
	case replaces:
	case r.OneIn(4):
		a.ConfigOperation, a.Value = opDelete, scenario.Pick(r, a.Value, protocol.NullString{})
	case u.kind == typeList && !r.OneIn(3), r.OneIn(40):
		a.ConfigOperation, a.Value.Value = scenario.Pick(r, opAppend, opSubtract), strings.ReplaceAll(a.Value.Value, ",", scenario.Pick(r, ",", ", "))
	case r.OneIn(60):
		a.ConfigOperation = scenario.Pick[int8](r, -1, opSubtract+1)
	}
	return a
}

// randomValue returns a random value for a config, which is sometimes invalid.
func randomValue(r *scenario.Run, u configSpec) string {
	words := chooseFew(r, u.valid, 2)
	if len(u.invalid) > 0 && r.OneIn(7) {
		words[0] = scenario.Pick(r, u.invalid...)
	}
	if u.kind != typeList {
		return words[0]
	}
	return strings.Join(words, ",")
}

// predict returns the resource's own values after a change, and the errors expected for the change.
func (w *configsWalk) predict(c configChange, replaces bool) (configValues, expectedErrors) {
	before, after := w.view(c.resource, ""), w.view(c.resource, "")
	if after.own = (configValues{}); !replaces {
		maps.Copy(after.own, before.own)
	}
	errs := w.resourceErrors(c.resource, w.r.Nodes()...)
	for i, a := range c.alterations {
		u := w.spec(c.resource.kind, a.Name)
		errs.addIf(slices.ContainsFunc(c.alterations[:i], func(b alteration) bool { return b.Name == a.Name }), protocol.ErrInvalidRequest)
		errs.addIf(u.isReadOnly || a.ConfigOperation < opSet || a.ConfigOperation > opSubtract, protocol.ErrInvalidRequest)
		if a.ConfigOperation == opDelete {
			errs.addIf(u.name == "" && c.resource.kind != resourceTopic, protocol.ErrInvalidConfig)
			delete(after.own, a.Name)
			continue
		}
		value := a.Value.Value
		if a.ConfigOperation == opAppend || a.ConfigOperation == opSubtract {
			errs.addIf(u.kind != typeList, protocol.ErrInvalidConfig)
			value = applyListOp(before.value(a.Name), a)
		}
		errs.addIf(!a.Value.Valid, protocol.ErrInvalidRequest)
		errs.addIf(!u.accepts(value), protocol.ErrInvalidConfig)
		errs.addIf(a.Name == "min.insync.replicas" && c.resource.kind == resourceBroker && c.resource.name != "", protocol.ErrInvalidConfig) // KIP-966
		after.own[a.Name] = value
	}
	errs.addIf(len(errs) == 0 && after.isInconsistent(), protocol.ErrInvalidConfig)
	return after.own, errs
}

// applyListOp returns the list that results from an APPEND or SUBTRACT operation.
func applyListOp(list string, a alteration) string {
	words := splitList(list)
	for _, word := range splitList(a.Value.Value) {
		if a.ConfigOperation == opSubtract {
			words = slices.DeleteFunc(words, func(w string) bool { return w == word })
		} else if !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return strings.Join(words, ",")
}

func sendIncremental(r *scenario.Run, via *scenario.Conn, requested []configChange, validateOnly bool) (all []alterResult) {
	request := &protocol.IncrementalAlterConfigsRequest{ValidateOnly: validateOnly}
	for _, c := range requested {
		request.Resources = append(request.Resources,
			protocol.IncrementalAlterConfigsResource{ResourceType: c.resource.kind, ResourceName: c.resource.name, Configs: c.alterations})
	}
	for _, row := range scenario.Call[*protocol.IncrementalAlterConfigsResponse](via, request, r.Version(request, 0, scenario.Latest)).Responses {
		all = append(all, alterResult(row))
	}
	r.AwaitMetadata()
	return all
}

func sendAlterConfigs(r *scenario.Run, via *scenario.Conn, requested []configChange, validateOnly bool) []alterResult {
	request := &protocol.AlterConfigsRequest{ValidateOnly: validateOnly}
	for _, c := range requested {
		row := protocol.AlterConfigsResource{ResourceType: c.resource.kind, ResourceName: c.resource.name}
		for _, a := range c.alterations {
			row.Configs = append(row.Configs, protocol.AlterableConfig{Name: a.Name, Value: a.Value})
		}
		request.Resources = append(request.Resources, row)
	}
	response := scenario.Call[*protocol.AlterConfigsResponse](via, request, r.Version(request, 0, scenario.Latest))
	r.AwaitMetadata()
	return response.Responses
}
