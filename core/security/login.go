package security

import "fmt"

// Login holds the SASL credentials for outgoing connections. Connections with the same credentials
// should share one, because it caches salted passwords.
type Login struct {
	Mechanism      string // PLAIN or a SCRAM mechanism
	User, Password string

	salted map[string][]byte // by salt and iterations
}

// saltedMax bounds the cache of salted passwords. Each server may use a different salt.
const saltedMax = 64

func saltedKey(salt []byte, iterations int) string { return fmt.Sprintf("%d %x", iterations, salt) }

// Salted returns the cached salted password, if any.
func (l *Login) Salted(salt []byte, iterations int) (salted []byte, known bool) {
	salted, known = l.salted[saltedKey(salt, iterations)]
	return salted, known
}

// Remember caches a salted password for Salted.
func (l *Login) Remember(salt []byte, iterations int, salted []byte) {
	if l.salted == nil || len(l.salted) >= saltedMax {
		l.salted = make(map[string][]byte)
	}
	l.salted[saltedKey(salt, iterations)] = salted
}
