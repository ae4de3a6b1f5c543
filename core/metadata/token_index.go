package metadata

import (
	"barnabas/core/protocol"
	"barnabas/core/security"
)

// tokenIndex maps the HMACs of delegation tokens to their IDs. The first lookup builds it, because
// only the controller needs it and the key is not part of the metadata.
type tokenIndex struct {
	key string
	ids map[string]string // nil until the first lookup
}

func (x *tokenIndex) add(id string) {
	if x.ids != nil {
		x.ids[string(security.TokenHMAC(x.key, id))] = id
	}
}

func (x *tokenIndex) remove(id string) {
	if x.ids != nil {
		delete(x.ids, string(security.TokenHMAC(x.key, id)))
	}
}

// TokenByHMAC returns the delegation token that has the HMAC under the key, or nil.
func (k *Auxiliary) TokenByHMAC(key string, hmac []byte) *protocol.DelegationTokenRecord {
	if k.tokenIndex.ids == nil || k.tokenIndex.key != key {
		k.tokenIndex = tokenIndex{key: key, ids: make(map[string]string)}
		for id := range k.Tokens.All {
			k.tokenIndex.add(id)
		}
	}
	if id, found := k.tokenIndex.ids[string(hmac)]; found {
		return k.Tokens.At(id)
	}
	return nil
}
