package api

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// describeClientQuotas returns the quotas of the entities that match a filter.
//
// Key 48, versions 0–1 (flexible from 1).
func (h *Handlers) describeClientQuotas(r *wire.Request, m *protocol.DescribeClientQuotasRequest) {
	if err := checkQuotaFilter(m.Components); err != nil {
		h.reject(r, err)
		return
	}
	response := protocol.NewDescribeClientQuotasResponse()
	response.Entries = []protocol.DescribeClientQuotasEntryData{} // the Java client cannot handle a null list
	last := ""
	for _, record := range h.image().Auxiliary.Quotas.All {
		if !matchesQuotaFilter(m, record.Entity) {
			continue
		}
		if name := metadata.QuotaName(record.Entity); name != last || len(response.Entries) == 0 {
			last = name
			row := protocol.NewDescribeClientQuotasEntryData()
			for _, e := range record.Entity {
				row.Entity = append(row.Entity, protocol.DescribeClientQuotasEntityData(e))
			}
			response.Entries = append(response.Entries, row)
		}
		row := &response.Entries[len(response.Entries)-1]
		row.Values = append(row.Values, protocol.ValueData{Key: record.Key, Value: record.Value})
	}
	r.Respond(response, nil)
}

// The match types of a filter component: an exact name, the default entity, or either.
const (
	matchExact int8 = iota
	matchDefault
	matchAny
)

// checkQuotaFilter rejects the filters that Kafka rejects.
func checkQuotaFilter(parts []protocol.ComponentData) error {
	seen := make(map[string]bool)
	for _, c := range parts {
		switch {
		case c.EntityType == "" || seen[c.EntityType]:
			return fmt.Errorf("%w: entity type %q is empty or appears more than once in the filter", protocol.ErrInvalidRequest, c.EntityType)
		case !slices.Contains([]string{metadata.QuotaUser, metadata.QuotaClientID, metadata.QuotaIP}, c.EntityType):
			return fmt.Errorf("%w: unsupported quota entity type %q", protocol.ErrUnsupportedVersion, c.EntityType)
		case c.MatchType < matchExact || c.MatchType > matchAny:
			return fmt.Errorf("%w: unknown match type %d", protocol.ErrInvalidRequest, c.MatchType)
		case c.Match.Valid != (c.MatchType == matchExact):
			return fmt.Errorf("%w: a filter component must have a name if and only if its match type is exact", protocol.ErrInvalidRequest)
		}
		seen[c.EntityType] = true
	}
	if seen[metadata.QuotaIP] && len(parts) > 1 {
		return fmt.Errorf("%w: the ip entity type cannot be combined with other entity types", protocol.ErrInvalidRequest)
	}
	return nil
}

// matchesQuotaFilter reports whether the entity matches the filter. A strict filter excludes
// entities with additional components.
func matchesQuotaFilter(m *protocol.DescribeClientQuotasRequest, entity []protocol.QuotaEntity) bool {
	for _, c := range m.Components {
		if !slices.ContainsFunc(entity, func(e protocol.QuotaEntity) bool {
			return e.EntityType == c.EntityType && (c.MatchType == matchAny || e.EntityName == c.Match)
		}) {
			return false
		}
	}
	return !m.Strict || len(entity) == len(m.Components)
}
