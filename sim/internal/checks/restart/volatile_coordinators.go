package restart

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"barnabas/core/protocol"
)

// This file has the conditions and views of the rows for the coordinators and the metadata.

func isRebalancing(p pair) bool { return isInRebalance(p.live) }

func isInRebalance(group value) bool {
	state := group.at("classic.state").String()
	return state != "Empty" && state != "Stable"
}

// neverHadMember is true of a classic group whose generation only continues the epoch of an earlier type.
func neverHadMember(p pair) bool {
	return !p.live.at("protocolType.Valid").Bool() && p.recovered.at("generation").Int() == 0
}

// hasStaticMember is true of a classic group in which a subscription can change without a rebalance
// (KIP-345). The members' own subscriptions are still compared.
func hasStaticMember(p pair) bool { return len(p.live.at("staticMembers").entries()) > 0 }

// storedGroups omits the groups that need no record yet.
func storedGroups(p pair, side value) any {
	groups := side.at("groups").entries()
	for id, g := range p.live.at("groups").entries() {
		isOnlyClassic := g.at("serverSide").IsNil() && g.at("offsets.keys").Len() == 0
		if isOnlyClassic && (isInRebalance(g) || g.at("classic.pendingMembers.keys").Len() > 0) {
			delete(groups, id)
		}
	}
	return groups
}

// shallowCopy returns a copy of the struct that v is or points to.
func shallowCopy(v value) value {
	copied := reflect.New(v.target().Type()).Elem()
	copied.Set(v.target().Value)
	return value{copied}
}

func membersWithSelectedProtocol(_ pair, classic value) any {
	members, selected := classic.at("members").entries(), fieldAs[string](classic, "protocol.Value")
	for id, member := range members {
		protocols := slices.Clone(fieldAs[[]protocol.JoinGroupRequestProtocol](member, "protocols"))
		protocols = slices.DeleteFunc(protocols, func(p protocol.JoinGroupRequestProtocol) bool { return p.Name != selected })
		members[id] = shallowCopy(member)
		members[id].at("protocols").Set(reflect.ValueOf(protocols))
	}
	return members
}

// unpackedOffsets returns the rows of a topic's offsets, each with details of its own.
func unpackedOffsets(_ pair, offsets value) any {
	rows := offsets.at("rows").entries()
	for i, row := range rows {
		if row.at("details").IsNil() {
			rows[i] = shallowCopy(row)
			rows[i].at("details").Set(offsets.at("common").Addr())
		}
	}
	return rows
}

func isSnapshotUncommitted(p pair) bool {
	return p.live.at("snapshotOffset").Int() < p.recovered.at("snapshotOffset").Int()
}

// countedPartitions returns the coordinator partitions that count toward the budget.
func countedPartitions(_ pair, account value) any {
	all := account.at("coordinators.byKey").entries()
	maps.DeleteFunc(all, func(_ string, p value) bool { return !p.at("isHosted").Bool() && p.at("led").IsNil() })
	return all
}

// hasNoEpochBumpInRecord reports whether the last epoch bump may be that of an InitProducerId. Only the
// bump at the end of a transaction follows from the record (KIP-890).
func hasNoEpochBumpInRecord(p pair) bool {
	state := p.live.at("state").String()
	return state == "Empty" || state == "Ongoing" || p.live.at("clientVersion").Int() < 2
}

// aclSets returns a view of an index of ACLs that counts the ACLs of each list.
func aclSets(field string) func(pair, value) any {
	return func(_ pair, rules value) any {
		counts := make(map[string]int)
		for key, list := range rules.at(field).entries() {
			for _, acl := range list.Seq2() {
				counts[fmt.Sprint(key, " ", acl)]++
			}
		}
		return counts
	}
}

func usedPrefixLengths(_ pair, rules value) any {
	all := rules.at("prefixLengths").entries()
	maps.DeleteFunc(all, func(_ string, lengths value) bool { return lengths.at("keys").Len() == 0 })
	return all
}

func hasDeniedTopics(p pair) bool {
	for _, member := range p.live.at("members").entries() {
		if member.at("deniedTopics").Len() > 0 {
			return true
		}
	}
	return false
}

func subscribedNames(_ pair, member value) any {
	if member.at("subscription").IsNil() {
		return nil
	}
	return []value{member.at("subscription.names"), member.at("subscription.regex")}
}
