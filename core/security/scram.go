package security

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"hash"

	"barnabas/core/assert"
)

// Scram is a SCRAM mechanism (RFC 5802), with Kafka's numbering.
type Scram int8

// The SCRAM mechanisms.
const (
	ScramSHA256 Scram = 1
	ScramSHA512 Scram = 2
)

// Scrams returns all SCRAM mechanisms.
func Scrams() []Scram { return []Scram{ScramSHA256, ScramSHA512} }

// FindScram returns the mechanism with the given name, such as SCRAM-SHA-256.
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

// The range of PBKDF2 iterations, as in Kafka. Fewer would make stolen credentials easy to
// brute-force, and more would let one side exhaust the other's CPU.
const (
	IterationsMin = 4096
	IterationsMax = 16384
)

// Salt returns the salted password, which takes milliseconds. As in Kafka, the password is not
// normalized.
func (s Scram) Salt(password string, salt []byte, iterations int) []byte {
	salted, err := pbkdf2.Key(s.hash(), password, salt, iterations, s.hash()().Size())
	assert.That(err == nil, "the key length must equal the hash length")
	return salted
}

// Credential is what a broker stores for a password. It can verify a client's proof but cannot
// produce one.
type Credential struct {
	Salt, StoredKey, ServerKey []byte
	Iterations                 int
}

// Credential derives the stored credential from a salted password.
func (s Scram) Credential(salted, salt []byte, iterations int) Credential {
	return Credential{
		Salt: salt, Iterations: iterations,
		StoredKey: s.digest(s.mac(salted, "Client Key")), ServerKey: s.mac(salted, "Server Key"),
	}
}

// Decoy returns a fake credential for an unknown user, to prevent user enumeration. For a given
// secret, a name always gets the same salt. No password matches it.
func (s Scram) Decoy(secret []byte, name string) Credential {
	of := func(what string) []byte { return s.mac(secret, what+" "+s.String()+" "+name) }
	return Credential{Salt: of("salt")[:SaltBytes], StoredKey: of("stored key"), ServerKey: of("server key"), Iterations: IterationsMin}
}

// SaltBytes is the length of generated salts.
const SaltBytes = 24

// Verify reports whether the salted password matches the credential.
func (s Scram) Verify(c Credential, salted []byte) bool {
	return hmac.Equal(s.Credential(salted, nil, 0).StoredKey, c.StoredKey)
}
