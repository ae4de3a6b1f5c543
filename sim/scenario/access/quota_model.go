package access

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file knows all quotas, and which of them holds for a client.

// Kafka's names of the quotas.
const (
	produceRate = "producer_byte_rate"
	consumeRate = "consumer_byte_rate"
	requestRate = "request_percentage"
	changeRate  = "controller_mutation_rate"
)

// entity is whom a quota is for. A part is a name, byDefault, or "" if the entity does not have it.
type entity struct{ user, client string }

const byDefault = "<default>"

type (
	quotaChange = protocol.AlterClientQuotasRequestEntryData
	entityPart  = protocol.AlterClientQuotasRequestEntityData
)

func (e entity) parts() (parts []entityPart) {
	for _, part := range [][2]string{{"user", e.user}, {"client-id", e.client}} {
		switch part[1] {
		case "":
		case byDefault:
			parts = append(parts, entityPart{EntityType: part[0]})
		default:
			parts = append(parts, entityPart{EntityType: part[0], EntityName: protocol.String(part[1])})
		}
	}
	return parts
}

// fitting returns the entities that fit a client, in the order in which their quotas count.
func fitting(user, client string) []entity {
	return []entity{
		{user, client}, {user, byDefault}, {user, ""}, {byDefault, client}, {byDefault, byDefault}, {byDefault, ""}, {"", client}, {"", byDefault},
	}
}

// drawClient draws a user and a client id. One name is of both, so that it shows if they are mixed up.
func drawClient(r *scenario.Run) entity {
	return entity{scenario.Pick(r, "ann", "ann", "bob"), scenario.Pick(r, "app", "app", "ann")}
}

type limit struct {
	of    entity
	key   string
	value float64
}

type quotas struct {
	r     *scenario.Run
	all   []limit
	keys  []string  // that are set most often
	rates []float64 // that they are set to
}

// find returns the rate that holds for a client, and who shares it. Under a default quota each name has an account of its own.
func (m *quotas) find(key string, who entity) (rate float64, shared entity) {
	for _, e := range fitting(who.user, who.client) {
		if at := slices.IndexFunc(m.all, func(l limit) bool { return l.of == e && l.key == key }); at >= 0 {
			if e.user != "" {
				shared.user = who.user
			}
			if e.client != "" {
				shared.client = who.client
			}
			return m.all[at].value, shared
		}
	}
	return 0, shared
}

// entry is one row of AlterClientQuotas.
type entry struct {
	quotaChange
	of      entity // zero if the parts are wrong
	isWrong bool
}

func (m *quotas) drawEntry() entry {
	r, who := m.r, drawClient(m.r)
	e := entry{of: scenario.Pick(r, fitting(who.user, who.client)...)}
	removes := len(m.all) > 0 && r.Below(14) < len(m.all)
	if removes {
		e.of = scenario.Pick(r, m.all...).of
	}
	e.Entity = scenario.Shuffled(r, e.of.parts())
	for _, key := range scenario.Some(r, m.keys) {
		e.Ops = append(e.Ops, protocol.OpData{Key: key, Value: scenario.Pick(r, m.rates...), Remove: removes != r.OneIn(8)})
	}
	if r.OneIn(8) { // no time passes within a simulated step, so this quota holds nobody back
		e.Ops = append(e.Ops, protocol.OpData{Key: requestRate, Value: scenario.Pick(r, 0.5, 250), Remove: removes})
	}
	if e.isWrong = r.OneIn(6); e.isWrong {
		m.spoil(&e)
	}
	return e
}

// spoil adds a wrong operation to right ones, or makes the entity wrong.
func (m *quotas) spoil(e *entry) {
	r := m.r
	if r.OneIn(3) {
		unknown, unnamed := entityPart{EntityType: "planet"}, entityPart{EntityType: "user", EntityName: protocol.String("")}
		e.of, e.Entity = entity{}, scenario.Pick(r, nil, []entityPart{unknown}, []entityPart{unnamed}, append(e.Entity[:1:1], e.Entity[0]))
		return
	}
	wrong := scenario.Pick(r, []protocol.OpData{e.Ops[0]}, []protocol.OpData{{Key: "no_such_rate", Value: 1}}, nil, nil)
	if e.Ops = append(e.Ops, wrong...); wrong == nil {
		last := &e.Ops[len(e.Ops)-1]
		if last.Remove, last.Value = false, scenario.Pick(r, 0, -1, math.NaN()); last.Key == produceRate || last.Key == consumeRate {
			last.Value = scenario.Pick(r, last.Value, 1000.5, 0.5, 1e19)
		}
	}
}

// alter changes the quotas of some entities at once.
func (m *quotas) alter() { m.send(several(m.r, 3, m.drawEntry), m.r.OneIn(8)) }

// send has each entity get all that is asked for it, or nothing. One that is named twice gets nothing.
func (m *quotas) send(entries []entry, validates bool) {
	r, before := m.r, fmt.Sprint(m.all)
	wanted := each(entries, func(e entry) protocol.Error {
		if e.isWrong || len(slices.DeleteFunc(slices.Clone(entries), func(other entry) bool { return other.of != e.of })) > 1 {
			return protocol.ErrInvalidRequest
		}
		if !validates {
			m.apply(e)
		}
		return protocol.ErrNone
	})
	request := &protocol.AlterClientQuotasRequest{ValidateOnly: validates, Entries: each(entries, func(e entry) quotaChange { return e.quotaChange })}
	r.Step("alter quotas: %+v", request)
	answer := changeAll[*protocol.AlterClientQuotasResponse](r, request, fmt.Sprint(m.all) != before)
	scenario.Same(r, "the number of results", len(answer.Entries), len(entries))
	for i, row := range answer.Entries {
		scenario.Same(r, fmt.Sprint("the code of entry ", i), row.ErrorCode, wanted[i])
		scenario.Same(r, fmt.Sprint("the entity of entry ", i), fmt.Sprint(row.Entity), fmt.Sprint(entries[i].Entity))
	}
}

func (m *quotas) apply(e entry) {
	for _, o := range e.Ops {
		switch at := slices.IndexFunc(m.all, func(l limit) bool { return l.of == e.of && l.key == o.Key }); {
		case at >= 0 && o.Remove:
			m.all = slices.Delete(m.all, at, at+1)
		case at >= 0:
			m.all[at].value = o.Value
		case !o.Remove:
			m.all = append(m.all, limit{e.of, o.Key, o.Value})
		}
	}
}

// set sets one quota.
func (m *quotas) set(of entity, key string, value float64) {
	m.send([]entry{{of: of, quotaChange: quotaChange{Entity: of.parts(), Ops: []protocol.OpData{{Key: key, Value: value}}}}}, false)
}

// How a component of a filter matches.
const (
	matchName int8 = iota
	matchDefault
	matchAny
)

// describe asks for the quotas that a drawn filter finds.
func (m *quotas) describe() {
	r, who := m.r, drawClient(m.r)
	request, found := &protocol.DescribeClientQuotasRequest{Strict: r.OneIn(3)}, slices.Clone(m.all)
	for _, part := range scenario.Shuffled(r, who.parts()) {
		match, isLeftOut := int8(r.Below(3)), r.OneIn(2)
		found = slices.DeleteFunc(found, func(l limit) bool {
			has := l.of.user
			if part.EntityType != "user" {
				has = l.of.client
			}
			if isLeftOut {
				return request.Strict && has != ""
			}
			return has == "" || match == matchName && has != part.EntityName.Value || match == matchDefault && has != byDefault
		})
		if match != matchName {
			part.EntityName = protocol.NullString{}
		}
		if !isLeftOut {
			request.Components = append(request.Components, protocol.ComponentData{EntityType: part.EntityType, MatchType: match, Match: part.EntityName})
		}
	}
	code := protocol.ErrNone
	if r.OneIn(8) {
		request.Components, code = m.drawWrongFilter()
		found = nil
	}
	r.Step("describe quotas: %+v", request)
	answer := scenario.Ask[*protocol.DescribeClientQuotasResponse](r.Any(), request, r.Version(request, 0, scenario.Latest))
	r.Expect(answer, code)
	sameSet(r, "the quotas", m.limitsIn(answer), found)
}

func (m *quotas) drawWrongFilter() ([]protocol.ComponentData, protocol.Error) {
	user := protocol.ComponentData{EntityType: "user", MatchType: matchAny}
	if m.r.OneIn(5) {
		return []protocol.ComponentData{{EntityType: "planet", MatchType: matchAny}}, protocol.ErrUnsupportedVersion
	}
	return scenario.Pick(m.r, [][]protocol.ComponentData{
		{user, user},
		{user, {EntityType: "ip", MatchType: matchAny}},
		{{EntityType: "user", MatchType: matchAny + 1}},
		{{EntityType: "user", MatchType: matchName}},
		{{EntityType: "user", MatchType: matchDefault, Match: protocol.String("ann")}},
	}...), protocol.ErrInvalidRequest
}

// limitsIn returns the quotas in an answer, which has one row for each entity.
func (m *quotas) limitsIn(answer *protocol.DescribeClientQuotasResponse) (all []limit) {
	for _, row := range answer.Entries {
		var of entity
		for _, part := range row.Entity {
			name := byDefault
			if part.EntityName.Valid {
				name = part.EntityName.Value
			}
			if part.EntityType == "user" {
				of.user = name
			} else {
				of.client = name
			}
		}
		if len(row.Values) == 0 || slices.ContainsFunc(all, func(l limit) bool { return l.of == of }) {
			m.r.Wrong("%v has a second row, or one without quotas", of)
		}
		for _, v := range row.Values {
			all = append(all, limit{of, v.Key, v.Value})
		}
	}
	return all
}
