package access

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file tracks all client quotas and resolves which one applies to a client.

// Kafka's quota keys.
const (
	produceRate  = "producer_byte_rate"
	consumeRate  = "consumer_byte_rate"
	requestRate  = "request_percentage"
	mutationRate = "controller_mutation_rate"
)

// entity is a quota entity. Each component is a name, defaultEntity, or "" if it is absent.
type entity struct{ user, client string }

const defaultEntity = "<default>"

type (
	quotaChange = protocol.AlterClientQuotasRequestEntryData
	entityPart  = protocol.AlterClientQuotasRequestEntityData
)

func (e entity) parts() (parts []entityPart) {
	for _, part := range [][2]string{{"user", e.user}, {"client-id", e.client}} {
		switch part[1] {
		case "":
		case defaultEntity:
			parts = append(parts, entityPart{EntityType: part[0]})
		default:
			parts = append(parts, entityPart{EntityType: part[0], EntityName: protocol.String(part[1])})
		}
	}
	return parts
}

// matchingEntities returns the entities that match a client, in order of precedence.
func matchingEntities(user, client string) []entity {
	return []entity{
		{user, client}, {user, defaultEntity}, {user, ""}, {defaultEntity, client}, {defaultEntity, defaultEntity}, {defaultEntity, ""}, {"", client}, {"", defaultEntity},
	}
}

// randomClient returns a random user and client ID. One name is used for both, to detect a broker
// that confuses them.
func randomClient(r *scenario.Run) entity {
	return entity{scenario.Pick(r, "ann", "ann", "bob"), scenario.Pick(r, "app", "app", "ann")}
}

type quotaValue struct {
	entity entity
	key    string
	value  float64
}

type quotaModel struct {
	r      *scenario.Run
	values []quotaValue
	keys   []string  // the quota keys that are set most often
	rates  []float64 // the values that they are set to
}

// find returns the rate that applies to a client and the entity that shares it. Under a default
// quota, each name has its own bucket.
func (m *quotaModel) find(key string, client entity) (rate float64, shared entity) {
	for _, e := range matchingEntities(client.user, client.client) {
		if at := slices.IndexFunc(m.values, func(l quotaValue) bool { return l.entity == e && l.key == key }); at >= 0 {
			if e.user != "" {
				shared.user = client.user
			}
			if e.client != "" {
				shared.client = client.client
			}
			return m.values[at].value, shared
		}
	}
	return 0, shared
}

// alterEntry is one entry of an AlterClientQuotas request.
type alterEntry struct {
	quotaChange
	target    entity // zero if the entity is invalid
	isInvalid bool
}

func (m *quotaModel) randomEntry() alterEntry {
	r, client := m.r, randomClient(m.r)
	e := alterEntry{target: scenario.Pick(r, matchingEntities(client.user, client.client)...)}
	removes := len(m.values) > 0 && r.Below(14) < len(m.values)
	if removes {
		e.target = scenario.Pick(r, m.values...).entity
	}
	e.Entity = scenario.Shuffled(r, e.target.parts())
	for _, key := range scenario.Some(r, m.keys) {
		e.Ops = append(e.Ops, protocol.OpData{Key: key, Value: scenario.Pick(r, m.rates...), Remove: removes != r.OneIn(8)})
	}
	if r.OneIn(8) { // no time passes within a simulated step, so this quota never throttles
		e.Ops = append(e.Ops, protocol.OpData{Key: requestRate, Value: scenario.Pick(r, 0.5, 250), Remove: removes})
	}
	if e.isInvalid = r.OneIn(6); e.isInvalid {
		m.invalidate(&e)
	}
	return e
}

// invalidate adds an invalid operation to the entry's valid ones, or makes its entity invalid.
func (m *quotaModel) invalidate(e *alterEntry) {
	r := m.r
	if r.OneIn(3) {
		unknown, unnamed := entityPart{EntityType: "planet"}, entityPart{EntityType: "user", EntityName: protocol.String("")}
		e.target, e.Entity = entity{}, scenario.Pick(r, nil, []entityPart{unknown}, []entityPart{unnamed}, append(e.Entity[:1:1], e.Entity[0]))
		return
	}
	invalid := scenario.Pick(r, []protocol.OpData{e.Ops[0]}, []protocol.OpData{{Key: "no_such_rate", Value: 1}}, nil, nil)
	if e.Ops = append(e.Ops, invalid...); invalid == nil {
		last := &e.Ops[len(e.Ops)-1]
		if last.Remove, last.Value = false, scenario.Pick(r, 0, -1, math.NaN()); last.Key == produceRate || last.Key == consumeRate {
			last.Value = scenario.Pick(r, last.Value, 1000.5, 0.5, 1e19)
		}
	}
}

// alter changes the quotas of several entities in one request.
func (m *quotaModel) alter() { m.send(randomList(m.r, 3, m.randomEntry), m.r.OneIn(8)) }

// send sends AlterClientQuotas. Each entry is applied atomically, and an entity that appears twice
// is rejected.
func (m *quotaModel) send(entries []alterEntry, validateOnly bool) {
	r, before := m.r, fmt.Sprint(m.values)
	wanted := mapSlice(entries, func(e alterEntry) protocol.Error {
		if e.isInvalid || len(slices.DeleteFunc(slices.Clone(entries), func(other alterEntry) bool { return other.target != e.target })) > 1 {
			return protocol.ErrInvalidRequest
		}
		if !validateOnly {
			m.apply(e)
		}
		return protocol.ErrNone
	})
	request := &protocol.AlterClientQuotasRequest{ValidateOnly: validateOnly, Entries: mapSlice(entries, func(e alterEntry) quotaChange { return e.quotaChange })}
	r.Step("alter quotas: %+v", request)
	response := changeOnAllBrokers[*protocol.AlterClientQuotasResponse](r, request, fmt.Sprint(m.values) != before)
	scenario.Same(r, "number of results", len(response.Entries), len(entries))
	for i, row := range response.Entries {
		scenario.Same(r, fmt.Sprint("error code of entry ", i), row.ErrorCode, wanted[i])
		scenario.Same(r, fmt.Sprint("entity of entry ", i), fmt.Sprint(row.Entity), fmt.Sprint(entries[i].Entity))
	}
}

func (m *quotaModel) apply(e alterEntry) {
	for _, o := range e.Ops {
		switch at := slices.IndexFunc(m.values, func(l quotaValue) bool { return l.entity == e.target && l.key == o.Key }); {
		case at >= 0 && o.Remove:
			m.values = slices.Delete(m.values, at, at+1)
		case at >= 0:
			m.values[at].value = o.Value
		case !o.Remove:
			m.values = append(m.values, quotaValue{e.target, o.Key, o.Value})
		}
	}
}

func (m *quotaModel) set(of entity, key string, value float64) {
	m.send([]alterEntry{{target: of, quotaChange: quotaChange{Entity: of.parts(), Ops: []protocol.OpData{{Key: key, Value: value}}}}}, false)
}

// The match types of a filter component.
const (
	matchName int8 = iota
	matchDefault
	matchAny
)

// describe sends DescribeClientQuotas with a random filter and compares the result with the model.
func (m *quotaModel) describe() {
	r, client := m.r, randomClient(m.r)
	request, found := &protocol.DescribeClientQuotasRequest{Strict: r.OneIn(3)}, slices.Clone(m.values)
	for _, part := range scenario.Shuffled(r, client.parts()) {
		match, isLeftOut := int8(r.Below(3)), r.OneIn(2)
		found = slices.DeleteFunc(found, func(l quotaValue) bool {
			has := l.entity.user
			if part.EntityType != "user" {
				has = l.entity.client
			}
			if isLeftOut {
				return request.Strict && has != ""
			}
			return has == "" || match == matchName && has != part.EntityName.Value || match == matchDefault && has != defaultEntity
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
		request.Components, code = m.randomInvalidFilter()
		found = nil
	}
	r.Step("describe quotas: %+v", request)
	response := scenario.Call[*protocol.DescribeClientQuotasResponse](r.Any(), request, r.Version(request, 0, scenario.Latest))
	r.Expect(response, code)
	sameSet(r, "quotas", m.quotasIn(response), found)
}

func (m *quotaModel) randomInvalidFilter() ([]protocol.ComponentData, protocol.Error) {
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

// quotasIn returns the quotas in a response, which must have one entry per entity.
func (m *quotaModel) quotasIn(response *protocol.DescribeClientQuotasResponse) (all []quotaValue) {
	for _, row := range response.Entries {
		var of entity
		for _, part := range row.Entity {
			name := defaultEntity
			if part.EntityName.Valid {
				name = part.EntityName.Value
			}
			if part.EntityType == "user" {
				of.user = name
			} else {
				of.client = name
			}
		}
		if len(row.Values) == 0 || slices.ContainsFunc(all, func(l quotaValue) bool { return l.entity == of }) {
			m.r.Wrong("%v has a duplicate entry or an entry without quotas", of)
		}
		for _, v := range row.Values {
			all = append(all, quotaValue{of, v.Key, v.Value})
		}
	}
	return all
}
