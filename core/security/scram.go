package security

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"hash"

	"barnabas/core/assert"
)

// Scram is a kind of SCRAM (RFC 5802), by Kafka's number.
type Scram int8

// The kinds that there are.
const (
	ScramSHA256 Scram = 1
	ScramSHA512 Scram = 2
)

// Scrams returns all kinds.
func Scrams() []Scram { return []Scram{ScramSHA256, ScramSHA512} }

// FindScram returns the kind with the name, as in SCRAM-SHA-256.
func FindScram(name string) (Scram, bool) {
	for _, s := range Scrams() {
		if s.String() == name {
			return s, true
		}
	}
	return 0, false
}

// String returns the name of the mechanism.
func (s Scram) String() string {
	switch s {
	case ScramSHA256:
		return "SCRAM-SHA-256"
	case ScramSHA512:
		return "SCRAM-SHA-512"
	}
	return "unknown"
}

func (s Scram) hash() func() hash.Hash {
	if s == ScramSHA512 {
		return sha512.New
	}
	return sha256.New
}

func (s Scram) digest(p []byte) []byte {
	h := s.hash()()
	h.Write(p)
	return h.Sum(nil)
}

func (s Scram) mac(key []byte, text string) []byte {
	h := hmac.New(s.hash(), key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

// A password is hashed so many times. Fewer make stolen credentials easy to try passwords on, and more would let one side keep the other
// busy. Kafka has the same bounds.
const (
	IterationsMin = 4096
	IterationsMax = 16384
)

// Salt hashes a password, which takes milliseconds. The bytes of the password are taken as they are, as Kafka does.
func (s Scram) Salt(password string, salt []byte, iterations int) []byte {
	salted, err := pbkdf2.Key(s.hash(), password, salt, iterations, s.hash()().Size())
	assert.That(err == nil, "the length of the key is that of the hash")
	return salted
}

// Credential is what a broker keeps of a user's password. It is enough to check the user's proofs, and not enough to make one.
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// Credential returns what to keep of a salted password.
func (s Scram) Credential(salted, salt []byte, iterations int) Credential {
	return Credential{
		Salt: salt, Iterations: iterations,
		StoredKey: s.digest(s.mac(salted, "Client Key")), ServerKey: s.mac(salted, "Server Key"),
	}
}

// Decoy returns a credential for a name that no user has. It looks like that of a user: with one secret, a name always has the same salt.
// No password fits it.
func (s Scram) Decoy(secret []byte, name string) Credential {
	of := func(what string) []byte { return s.mac(secret, what+" "+s.String()+" "+name) }
	return Credential{Salt: of("salt")[:SaltBytes], StoredKey: of("stored key"), ServerKey: of("server key"), Iterations: IterationsMin}
}

// SaltBytes is how long the salts are that we make.
const SaltBytes = 24

// Verify says whether a salted password is the one that the credential was made of.
func (s Scram) Verify(c Credential, salted []byte) bool {
	return hmac.Equal(s.Credential(salted, nil, 0).StoredKey, c.StoredKey)
}
