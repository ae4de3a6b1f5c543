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
	sets int8 = iota
	deletes
	appends
	subtracts
)

type (
	alteration = protocol.IncrementalAlterableConfig
	outcome    = protocol.AlterConfigsResourceResponse
)

// change is what a request asks for one resource.
type change struct {
	of          resource
	alterations []alteration
}

// alter draws a request that changes settings, and returns the resources that it names.
func (w *settingsWalk) alter() []resource {
	r := w.r
	replaces, validates := r.OneIn(6), r.OneIn(8)
	var asked []change
	for range rows(r) {
		c := change{of: w.drawResource()}
		for range rows(r) {
			c.alterations = append(c.alterations, w.drawAlteration(c.of.kind, replaces))
		}
		asked = append(asked, c)
	}
	return w.send(asked, replaces, validates)
}

// send sends AlterConfigs if it replaces, and else IncrementalAlterConfigs. Each resource gets all that is asked for it, or nothing.
func (w *settingsWalk) send(asked []change, replaces, validates bool) (named []resource) {
	r := w.r
	for _, c := range asked {
		named = append(named, c.of)
	}
	r.Step("alter %v; replace all: %t, only validate: %t", asked, replaces, validates)
	send := sendIncremental
	if replaces {
		send = sendReplacing
	}
	answers, taken := send(r, asked, validates), map[resource]values{}
	scenario.Same(r, "the number of rows", len(answers), len(asked))
	for i, c := range asked {
		after, wrong := w.outcomeOf(c, replaces)
		wrong.note(count(named, func(of resource) bool { return of == c.of }) > 1, protocol.ErrInvalidRequest)
		scenario.Same(r, "the resource of a row", resource{answers[i].ResourceType, answers[i].ResourceName}, c.of)
		if wrong.judge(r, "the change of "+c.of.String(), answers[i].ErrorCode) && !validates {
			taken[c.of] = after
		}
	}
	maps.Copy(w.given, taken) // each row is judged by the settings before the request
	r.Settle()
	return named
}

func (w *settingsWalk) drawAlteration(kind int8, replaces bool) alteration {
	r := w.r
	u := rule{name: "no.such.setting", good: []string{"1"}}
	if len(w.focus[kind]) > 0 && !r.OneIn(30) {
		u = w.rule(kind, scenario.Pick(r, w.focus[kind]...))
	}
	a := alteration{Name: u.name, Value: protocol.String(drawValue(r, u))}
	switch {
	case r.OneIn(40):
		a.Value = protocol.NullString{}
	case replaces:
	case r.OneIn(4):
		a.ConfigOperation, a.Value = deletes, scenario.Pick(r, a.Value, protocol.NullString{})
	case u.kind == typeList && !r.OneIn(3), r.OneIn(40):
		a.ConfigOperation, a.Value.Value = scenario.Pick(r, appends, subtracts), strings.ReplaceAll(a.Value.Value, ",", scenario.Pick(r, ",", ", "))
	case r.OneIn(60):
		a.ConfigOperation = scenario.Pick[int8](r, -1, subtracts+1)
	}
	return a
}

// drawValue draws a value of a setting, at times a wrong one.
func drawValue(r *scenario.Run, u rule) string {
	words := few(r, u.good, 2)
	if len(u.bad) > 0 && r.OneIn(7) {
		words[0] = scenario.Pick(r, u.bad...)
	}
	if u.kind != typeList {
		return words[0]
	}
	return strings.Join(words, ",")
}

// outcomeOf returns the resource's own values after a change, and what is wrong with the change.
func (w *settingsWalk) outcomeOf(c change, replaces bool) (values, faults) {
	before, after := w.view(c.of, ""), w.view(c.of, "")
	if after.own = (values{}); !replaces {
		maps.Copy(after.own, before.own)
	}
	wrong := w.refusal(c.of, w.r.Nodes()...)
	for i, a := range c.alterations {
		u := w.rule(c.of.kind, a.Name)
		wrong.note(slices.ContainsFunc(c.alterations[:i], func(b alteration) bool { return b.Name == a.Name }), protocol.ErrInvalidRequest)
		wrong.note(u.fixed || a.ConfigOperation < sets || a.ConfigOperation > subtracts, protocol.ErrInvalidRequest)
		if a.ConfigOperation == deletes {
			wrong.note(u.name == "" && c.of.kind != ofTopic, protocol.ErrInvalidConfig)
			delete(after.own, a.Name)
			continue
		}
		value := a.Value.Value
		if a.ConfigOperation == appends || a.ConfigOperation == subtracts {
			wrong.note(u.kind != typeList, protocol.ErrInvalidConfig)
			value = edited(before.text(a.Name), a)
		}
		wrong.note(!a.Value.Valid, protocol.ErrInvalidRequest)
		wrong.note(!u.takes(value), protocol.ErrInvalidConfig)
		wrong.note(a.Name == "min.insync.replicas" && c.of.kind == ofBroker && c.of.name != "", protocol.ErrInvalidConfig) // KIP-966
		after.own[a.Name] = value
	}
	wrong.note(len(wrong) == 0 && after.contradicts(), protocol.ErrInvalidConfig)
	return after.own, wrong
}

// edited returns a list after words were appended to it or subtracted from it.
func edited(list string, a alteration) string {
	words := wordsOf(list)
	for _, word := range wordsOf(a.Value.Value) {
		if a.ConfigOperation == subtracts {
			words = slices.DeleteFunc(words, func(w string) bool { return w == word })
		} else if !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return strings.Join(words, ",")
}

func sendIncremental(r *scenario.Run, asked []change, validates bool) (all []outcome) {
	request := &protocol.IncrementalAlterConfigsRequest{ValidateOnly: validates}
	for _, c := range asked {
		request.Resources = append(request.Resources,
			protocol.IncrementalAlterConfigsResource{ResourceType: c.of.kind, ResourceName: c.of.name, Configs: c.alterations})
	}
	for _, row := range scenario.Change[*protocol.IncrementalAlterConfigsResponse](r, request, r.Version(request, 0, scenario.Latest)).Responses {
		all = append(all, outcome(row))
	}
	return all
}

func sendReplacing(r *scenario.Run, asked []change, validates bool) []outcome {
	request := &protocol.AlterConfigsRequest{ValidateOnly: validates}
	for _, c := range asked {
		row := protocol.AlterConfigsResource{ResourceType: c.of.kind, ResourceName: c.of.name}
		for _, a := range c.alterations {
			row.Configs = append(row.Configs, protocol.AlterableConfig{Name: a.Name, Value: a.Value})
		}
		request.Resources = append(request.Resources, row)
	}
	return scenario.Change[*protocol.AlterConfigsResponse](r, request, r.Version(request, 0, scenario.Latest)).Responses
}
