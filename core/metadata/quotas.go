package metadata

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/quota"
)

// Kafka's quota entity types.
const (
	QuotaUser     = "user"
	QuotaClientID = "client-id"
	QuotaIP       = "ip"
)

// QuotaConnectionRate is the only quota key of an IP entity: new connections per second.
const QuotaConnectionRate = "connection_creation_rate"

// TakeConnectionQuotas returns all connection rates if one may have changed since the last call. A
// key is an IP address, a host name, or "" for the default.
func (k *Auxiliary) TakeConnectionQuotas() (rates map[string]int, isChanged bool) {
	if !k.ipQuotasChanged {
		return nil, false
	}
	k.ipQuotasChanged, rates = false, make(map[string]int)
	for _, m := range k.Quotas.All {
		if isConnectionQuota(m) {
			rates[m.Entity[0].EntityName.Value] = quota.Amount(quota.RateOf(m.Value)).Whole()
		}
	}
	return rates, true
}

func isConnectionQuota(m *protocol.ClientQuotaRecord) bool {
	isIP := len(m.Entity) == 1 && m.Entity[0].EntityType == QuotaIP
	return isIP && m.Key == QuotaConnectionRate && quota.IsAboveZero(m.Value) && quota.IsWhole(m.Value)
}

// TakeQuotasChanged reports whether quotas have changed since the last call.
func (k *Auxiliary) TakeQuotasChanged() bool {
	changed := k.quotasChanged
	k.quotasChanged = false
	return changed
}

// setQuota applies a record that sets or removes one quota.
func (k *Auxiliary) setQuota(m *protocol.ClientQuotaRecord) {
	k.quotasChanged = true
	k.ipQuotasChanged = k.ipQuotasChanged || m.Key == QuotaConnectionRate
	kind, isKnown := quota.KindOf(m.Key)
	entity, isClient := ClientEntity(m.Entity)
	if isKnown && isClient {
		k.Limits.Remove(kind, entity)
	}
	if m.Remove {
		k.Quotas.Delete(QuotaName(m.Entity) + m.Key)
		return
	}
	k.Quotas.Set(QuotaName(m.Entity)+m.Key, m)
	if isKnown && isClient && quota.IsAboveZero(m.Value) {
		k.Limits.Set(kind, entity, quota.RateOf(m.Value))
	}
}

// Quota returns the record of a quota, or nil.
func (k *Auxiliary) Quota(entity []protocol.QuotaEntity, key string) *protocol.ClientQuotaRecord {
	return k.Quotas.At(QuotaName(entity) + key)
}

// QuotaName returns a canonical name for an entity, regardless of the order of its components.
func QuotaName(entity []protocol.QuotaEntity) string {
	if len(entity) > 1 {
		entity = slices.Clone(entity)
		slices.SortStableFunc(entity, func(a, b protocol.QuotaEntity) int { return cmp.Compare(a.EntityType, b.EntityType) })
	}
	var name strings.Builder
	for _, e := range entity {
		label := "default"
		if e.EntityName.Valid {
			label = fmt.Sprintf("%q", e.EntityName.Value)
		}
		fmt.Fprintf(&name, "%q %s, ", e.EntityType, label)
	}
	return name.String()
}

// ClientEntity converts a quota entity to the clients that it applies to. isClient is false for IP
// entities and unknown entity types.
func ClientEntity(entity []protocol.QuotaEntity) (of quota.Entity, isClient bool) {
	for _, e := range entity {
		part := quota.Part{Which: quota.Each}
		if e.EntityName.Valid {
			part = quota.Part{Which: quota.One, Name: e.EntityName.Value}
		}
		switch e.EntityType {
		case QuotaUser:
			of.User = part
		case QuotaClientID:
			of.Client = part
		default:
			return quota.Entity{}, false
		}
	}
	return of, len(entity) > 0
}

// ClientQuotas returns the number of quotas that are enforced.
func (k *Auxiliary) ClientQuotas() int { return k.Quotas.Len() - k.unenforcedQuotas() }

// unenforcedQuotas returns the number of stored quotas that have no effect.
func (k *Auxiliary) unenforcedQuotas() (n int) {
	for _, m := range k.Quotas.All {
		if _, isClient := ClientEntity(m.Entity); !isClient && !isConnectionQuota(m) {
			n++
		}
	}
	return n
}
