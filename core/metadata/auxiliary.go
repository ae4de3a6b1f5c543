package metadata

import (
	"fmt"
	"strings"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/security"
)

// Kept is what the metadata say and this version does not act on yet. It is Apache Kafka's as much as ours: nothing of it is
// forgotten, and a folder that goes back to Kafka has it in the same records. The broker names it at every start, because an operator
// may rely on it. Kafka does the same with ACLs as long as no authorizer is set: it keeps them and asks nobody. To refuse such metadata
// would make the folder of every secured cluster unreadable. What comes after Kafka 4.3 is refused before anything is changed.
type Kept struct {
	ACLs        ordered.Map[string, *protocol.AccessControlEntryRecord] // by id
	Credentials ordered.Map[string, *protocol.UserScramCredentialRecord]
	Quotas      ordered.Map[string, *protocol.ClientQuotaRecord]     // those of one entity beside each other
	Tokens      ordered.Map[string, *protocol.DelegationTokenRecord] // by id
	Controllers ordered.Map[int32, *protocol.RegisterControllerRecord]
	Migration   *protocol.ZkMigrationStateRecord // Kafka 4 has no ZooKeeper; it keeps the record for clusters that came from it

	// Rules are the ACLs, as who decides needs them. They count where an authorizer is set.
	Rules  security.Rules
	Limits quota.Limits // what the quotas say, as who holds clients back needs it
	// RulesVersion is another number after each change of them.
	RulesVersion  int64
	rulesChanged  bool
	usersChanged  bool
	quotasChanged bool

	userGenerations    ordered.Map[string, int64] // see Life
	lastUserGeneration int64
}

// TakeRulesChanged says whether ACLs came or went since the last call.
func (k *Kept) TakeRulesChanged() bool {
	changed := k.rulesChanged
	k.rulesChanged = false
	return changed
}

func (k *Kept) setACL(m *protocol.AccessControlEntryRecord) {
	k.removeACL(m.Id)
	k.ACLs.Set(m.Id.String(), m)
	k.Rules.Add(security.ACLOf(m))
	k.RulesVersion++
	k.rulesChanged = true
}

// removeACL says whether there was one.
func (k *Kept) removeACL(id protocol.UUID) bool {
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

// apply takes a record over that changes what is kept; it says whether it was one.
func (k *Kept) apply(m protocol.Message) (known bool, err error) {
	switch m := m.(type) {
	case *protocol.AccessControlEntryRecord:
		k.setACL(m)
	case *protocol.RemoveAccessControlEntryRecord:
		if !k.removeACL(m.Id) {
			return true, fmt.Errorf("ACL %s is removed and does not exist", m.Id)
		}
	case *protocol.UserScramCredentialRecord:
		k.setCredential(m)
	case *protocol.RemoveUserScramCredentialRecord:
		k.removeCredential(m.Mechanism, m.Name)
	case *protocol.ClientQuotaRecord:
		k.setQuota(m)
	case *protocol.DelegationTokenRecord:
		k.Tokens.Set(m.TokenId, m)
	case *protocol.RemoveDelegationTokenRecord:
		k.Tokens.Delete(m.TokenId)
	case *protocol.RegisterControllerRecord:
		k.Controllers.Set(m.ControllerId, m)
	case *protocol.ZkMigrationStateRecord:
		k.Migration = m
	default:
		return false, nil
	}
	return true, nil
}

func credentialKey(mechanism int8, user string) string { return fmt.Sprintf("%d:%s", mechanism, user) }

// String says what is kept and may have no effect here, or nothing.
func (k *Kept) String() string { return k.Idle(false) }

// Idle says what is kept and has no effect here, or nothing. ACLs have one where an authorizer is set.
func (k *Kept) Idle(hasAuthorizer bool) string {
	acls := k.ACLs.Len()
	if hasAuthorizer {
		acls = 0
	}
	var all []string
	for _, row := range []struct {
		count int
		name  string
	}{
		{acls, "ACLs"},
		{k.unenforcedQuotas(), "quotas of IP addresses"},
		{k.Tokens.Len(), "delegation tokens"},
	} {
		if row.count > 0 {
			all = append(all, fmt.Sprintf("%s: %d", row.name, row.count))
		}
	}
	return strings.Join(all, ", ")
}
