package metadata

import (
	"bytes"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// TakeUsersChanged reports whether SCRAM credentials or delegation tokens have changed since the
// last call.
func (k *Auxiliary) TakeUsersChanged() bool {
	changed := k.usersChanged
	k.usersChanged = false
	return changed
}

func (k *Auxiliary) setCredential(m *protocol.UserScramCredentialRecord) {
	// The record's byte slices point into the log's buffers, which are reused.
	salt, storedKey, serverKey := bytes.Clone(m.Salt), bytes.Clone(m.StoredKey), bytes.Clone(m.ServerKey)
	if mutant.On(mutant.ServerKeyBorrowed) {
		serverKey = m.ServerKey
	}
	m.Salt, m.StoredKey, m.ServerKey = salt, storedKey, serverKey
	if mutant.On(mutant.OldPasswordTaken) && k.Credentials.At(credentialKey(m.Mechanism, m.Name)) != nil {
		return
	}
	k.Credentials.Set(credentialKey(m.Mechanism, m.Name), m)
	if _, exists := k.userGenerations.Get(credentialKey(m.Mechanism, m.Name)); !exists {
		k.newUserGeneration(credentialKey(m.Mechanism, m.Name))
	}
	k.usersChanged = true
}

func (k *Auxiliary) newUserGeneration(key string) {
	k.lastUserGeneration++
	k.userGenerations.Set(key, k.lastUserGeneration)
}

// Life returns a user's generation, or 0 if there is no such user. It survives password changes,
// but differs for a user that is deleted and created again.
func (k *Auxiliary) Life(kind security.Scram, user string) int64 {
	return k.userGenerations.At(credentialKey(int8(kind), user))
}

// inheritFrom carries user generations over from the image before a snapshot. A user whose password
// differs gets a new generation, because it may have been deleted and created again in between.
func (k *Auxiliary) inheritFrom(before *Auxiliary) {
	k.userGenerations, k.lastUserGeneration = ordered.Map[string, int64]{}, before.lastUserGeneration
	for key, m := range k.Credentials.All {
		if old, had := before.Credentials.Get(key); had && bytes.Equal(old.StoredKey, m.StoredKey) && bytes.Equal(old.Salt, m.Salt) {
			k.userGenerations.Set(key, before.userGenerations.At(key))
		} else {
			k.newUserGeneration(key)
		}
	}
	k.usersChanged, k.rulesChanged, k.ipQuotasChanged = true, true, true
	k.RulesVersion += before.RulesVersion + 1
}

func (k *Auxiliary) removeCredential(mechanism int8, user string) {
	k.Credentials.Delete(credentialKey(mechanism, user))
	k.userGenerations.Delete(credentialKey(mechanism, user))
	k.usersChanged = true
}

// Credential returns a user's credential for a SCRAM mechanism, if there is one.
func (k *Auxiliary) Credential(kind security.Scram, user string) (security.Credential, bool) {
	m, ok := k.Credentials.Get(credentialKey(int8(kind), user))
	if !ok {
		return security.Credential{}, false
	}
	return security.Credential{Salt: m.Salt, StoredKey: m.StoredKey, ServerKey: m.ServerKey, Iterations: int(m.Iterations)}, true
}
