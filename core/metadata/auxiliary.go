package metadata

import (
	"fmt"
	"strings"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/security"
)

// Auxiliary holds the metadata other than brokers, topics, configs and features: ACLs, SCRAM
// credentials, quotas, delegation tokens and the ZooKeeper migration state.
//
// Some of it has no effect: invalid quotas, and, as in Kafka, ACLs without an authorizer and
// delegation tokens without a key. It is preserved all the same, so that a data directory that goes
// back to Kafka has the same records, and because rejecting it would make the directory of every
// secured cluster unreadable. The broker logs it at every start, because an operator may rely on
// it. Metadata newer than Kafka 4.4 is rejected before anything is modified.
type Auxiliary struct {
	ACLs        ordered.Map[string, *protocol.AccessControlEntryRecord] // by ID
	Credentials ordered.Map[string, *protocol.UserScramCredentialRecord]
	Quotas      ordered.Map[string, *protocol.ClientQuotaRecord]     // the keys of one entity are adjacent
	Tokens      ordered.Map[string, *protocol.DelegationTokenRecord] // by ID
	Controllers ordered.Map[int32, *protocol.RegisterControllerRecord]
	Migration   *protocol.ZkMigrationStateRecord // Kafka 4 keeps this record for clusters that migrated from ZooKeeper

	// Rules holds the ACLs, indexed for the authorizer. They apply only if an authorizer is
	// configured.
	Rules  security.Rules
	Limits quota.Limits // the client quotas, indexed for throttling
	// RulesVersion changes whenever Rules does.
	RulesVersion    int64
	rulesChanged    bool
	usersChanged    bool
	quotasChanged   bool
	ipQuotasChanged bool
	tokenIndex      tokenIndex

	// the generation of each user, which a password change keeps; see Life
	userGenerations    ordered.Map[string, int64]
	lastUserGeneration int64
}

// TakeRulesChanged reports whether ACLs were added or removed since the last call.
func (k *Auxiliary) TakeRulesChanged() bool {
	changed := k.rulesChanged
	k.rulesChanged = false
	return changed
}

func (k *Auxiliary) setACL(m *protocol.AccessControlEntryRecord) {
	k.removeACL(m.Id)
	k.ACLs.Set(m.Id.String(), m)
	k.Rules.Add(security.ACLOf(m))
	k.RulesVersion++
	k.rulesChanged = true
}

// removeACL removes an ACL and reports whether it existed.
func (k *Auxiliary) removeACL(id protocol.UUID) bool {
	m, ok := k.ACLs.Get(id.String())
	if !ok {
		return false
	}
	k.ACLs.Delete(id.String())
	k.Rules.Remove(security.ACLOf(m))
	k.RulesVersion++
	k.rulesChanged = true
	return true
}

// apply applies a record if it is of a type that Auxiliary holds, and reports whether it is.
func (k *Auxiliary) apply(m protocol.Message) (known bool, err error) {
	switch m := m.(type) {
	case *protocol.AccessControlEntryRecord:
		k.setACL(m)
	case *protocol.RemoveAccessControlEntryRecord:
		if !k.removeACL(m.Id) {
			return true, fmt.Errorf("cannot remove ACL %s, which does not exist", m.Id)
		}
	case *protocol.UserScramCredentialRecord:
		k.setCredential(m)
	case *protocol.RemoveUserScramCredentialRecord:
		k.removeCredential(m.Mechanism, m.Name)
	case *protocol.ClientQuotaRecord:
		k.setQuota(m)
	case *protocol.DelegationTokenRecord:
		k.Tokens.Set(m.TokenId, m)
		k.tokenIndex.add(m.TokenId)
		k.usersChanged = true
	case *protocol.RemoveDelegationTokenRecord:
		k.Tokens.Delete(m.TokenId)
		k.tokenIndex.remove(m.TokenId)
		k.usersChanged = true
	case *protocol.RegisterControllerRecord:
		k.Controllers.Set(m.ControllerId, m)
	case *protocol.UnregisterControllerRecord:
		k.Controllers.Delete(m.ControllerId)
	case *protocol.ZkMigrationStateRecord:
		k.Migration = m
	default:
		return false, nil
	}
	return true, nil
}

func credentialKey(mechanism int8, user string) string { return fmt.Sprintf("%d:%s", mechanism, user) }

// String describes the stored metadata that has no effect on a broker without an authorizer.
func (k *Auxiliary) String() string { return k.Idle(false, false) }

// Idle describes the stored metadata that has no effect in Barnabas, or returns "" if there is
// none. ACLs have an effect if hasAuthorizer is set, and delegation tokens if hasTokenKey is.
func (k *Auxiliary) Idle(hasAuthorizer, hasTokenKey bool) string {
	acls, tokens := k.ACLs.Len(), k.Tokens.Len()
	if hasAuthorizer {
		acls = 0
	}
	if hasTokenKey {
		tokens = 0
	}
	var all []string
	for _, row := range []struct {
		count int
		name  string
	}{
		{acls, "ACLs"},
		{k.unenforcedQuotas(), "invalid quotas"},
		{tokens, "delegation tokens"},
	} {
		if row.count > 0 {
			all = append(all, fmt.Sprintf("%s: %d", row.name, row.count))
		}
	}
	return strings.Join(all, ", ")
}
