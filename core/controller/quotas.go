package controller

import (
	"math"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/security"
)

// AlterClientQuotas sets and removes quotas, atomically per entity.
func (c *Controller) AlterClientQuotas(m *protocol.AlterClientQuotasRequest) (
	records []protocol.Record, response *protocol.AlterClientQuotasResponse,
) {
	count := make(map[string]int)
	for i := range m.Entries {
		count[metadata.QuotaName(quotaEntity(m.Entries[i].Entity))]++
	}
	response = protocol.NewAlterClientQuotasResponse()
	for i := range m.Entries {
		request := &m.Entries[i]
		entityRecords, err := c.alterQuotas(request)
		if count[metadata.QuotaName(quotaEntity(request.Entity))] > 1 {
			err = apiErrorf(protocol.ErrInvalidRequest, "the entity appears twice in the request")
		}
		row := protocol.NewAlterClientQuotasResponseEntryData()
		for _, e := range request.Entity {
			row.Entity = append(row.Entity, protocol.AlterClientQuotasResponseEntityData(e))
		}
		row.ErrorMessage = protocol.NullString{}
		switch {
		case err != nil:
			row.ErrorCode, row.ErrorMessage = err.code, protocol.String(err.message)
		case !m.ValidateOnly:
			records = append(records, entityRecords...)
		}
		response.Entries = append(response.Entries, row)
	}
	return records, response
}

// quotaEntity converts an entity for a record, copying its strings.
func quotaEntity(request []protocol.AlterClientQuotasRequestEntityData) []protocol.QuotaEntity {
	entity := make([]protocol.QuotaEntity, len(request))
	for i, e := range request {
		entity[i] = protocol.QuotaEntity{EntityType: strings.Clone(e.EntityType), EntityName: e.EntityName}
		entity[i].EntityName.Value = strings.Clone(e.EntityName.Value)
	}
	return entity
}

// alterQuotas returns the records for one entity's changes.
func (c *Controller) alterQuotas(request *protocol.AlterClientQuotasRequestEntryData) (records []protocol.Record, err *apiError) {
	entity := quotaEntity(request.Entity)
	if err := checkQuotaEntity(entity); err != nil {
		return nil, err
	}
	// A name that Kafka has stored, such as 10.1, must remain removable.
	name, isStored := entity[0].EntityName, c.image.Auxiliary.Quota(entity, metadata.QuotaConnectionRate) != nil
	if entity[0].EntityType == metadata.QuotaIP && name.Valid && !isStored && !isHost(name.Value) {
		return nil, apiErrorf(protocol.ErrInvalidRequest, "%.300q is not an IP address or a host name", name.Value)
	}
	seen := make(map[string]bool)
	for _, o := range request.Ops {
		if seen[o.Key] {
			return nil, apiErrorf(protocol.ErrInvalidRequest, "duplicate quota key %q for one entity", o.Key)
		}
		seen[o.Key] = true
		existing := c.image.Auxiliary.Quota(entity, o.Key)
		record := &protocol.ClientQuotaRecord{Entity: entity, Key: strings.Clone(o.Key), Remove: o.Remove}
		if o.Remove {
			if existing != nil {
				records = append(records, versioned(0, record))
			}
			continue
		}
		if err := checkQuota(entity[0], o.Key, o.Value); err != nil {
			return nil, err
		}
		if record.Value = o.Value; existing == nil || !quota.IsSame(existing.Value, o.Value) {
			records = append(records, versioned(0, record))
		}
	}
	return records, nil
}

// checkQuotaEntity validates an entity by the rules of Kafka's controller.
func checkQuotaEntity(entity []protocol.QuotaEntity) *apiError {
	if len(entity) == 0 {
		return apiErrorf(protocol.ErrInvalidRequest, "a quota entity must have a user, a client ID or an IP address")
	}
	for i, e := range entity {
		switch e.EntityType {
		case metadata.QuotaUser, metadata.QuotaClientID:
		case metadata.QuotaIP:
			if len(entity) > 1 {
				return apiErrorf(protocol.ErrInvalidRequest, "the ip entity type cannot be combined with other entity types")
			}
		default:
			return apiErrorf(protocol.ErrInvalidRequest, "unknown quota entity type %q; use user, client-id or ip", e.EntityType)
		}
		if e.EntityName.Valid && e.EntityName.Value == "" {
			return apiErrorf(protocol.ErrInvalidRequest, "the %s name must not be empty; use null for the default", e.EntityType)
		}
		for _, before := range entity[:i] {
			if before.EntityType == e.EntityType {
				return apiErrorf(protocol.ErrInvalidRequest, "duplicate entity type %s", e.EntityType)
			}
		}
	}
	return nil
}

// checkQuota validates a quota's key and value by the rules of Kafka's controller.
func checkQuota(entity protocol.QuotaEntity, key string, value float64) *apiError {
	if entity.EntityType == metadata.QuotaIP {
		return checkConnectionQuota(key, value)
	}
	kind, known := quota.KindOf(key)
	switch {
	case !known:
		return apiErrorf(protocol.ErrInvalidRequest, "unknown quota key %q", key)
	case !quota.IsAboveZero(value):
		return apiErrorf(protocol.ErrInvalidRequest, "quota %s must be greater than 0", key)
	case kind.IsWhole() && !quota.IsWhole(value):
		return apiErrorf(protocol.ErrInvalidRequest, "quota %s must be a 64-bit integer", key)
	}
	return nil
}

// checkConnectionQuota validates the quota of an IP entity.
func checkConnectionQuota(key string, value float64) *apiError {
	switch {
	case key != metadata.QuotaConnectionRate:
		return apiErrorf(protocol.ErrInvalidRequest, "unknown quota key %.300q for an IP address; use %s", key, metadata.QuotaConnectionRate)
	case !quota.IsAboveZero(value) || !quota.IsWhole(value) || quota.RateOf(value) > quota.Rate(quota.Of(math.MaxInt32)):
		return apiErrorf(protocol.ErrInvalidRequest, "quota %s must be an integer from 1 to %d", key, math.MaxInt32)
	}
	return nil
}

// isHost reports whether name is an IP address or has the form of a host name. Kafka's controller
// also resolves the name. Here only the brokers do, so that no decision waits for DNS.
func isHost(name string) bool {
	const digits, letters = "0123456789", "abcdefghijklmnopqrstuvwxyz"
	if strings.Trim(strings.ToLower(name), letters+digits+"-_.") == "" && strings.Trim(name, digits+".") != "" {
		return true
	}
	if strings.HasPrefix(name, "[") && strings.HasSuffix(name, "]") && strings.Contains(name, ":") {
		name = name[1 : len(name)-1]
	}
	return security.IsAddressRange(name + "/0")
}
