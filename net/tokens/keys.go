package tokens

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// key is a public key that verifies tokens.
type key struct {
	id         string
	public     any
	algorithms []string // allowed for this key
}

// The accepted algorithms, all of which are asymmetric.
var (
	rsaAlgorithms  = []string{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}
	allAlgorithms  = append(slices.Clone(rsaAlgorithms), "ES256", "ES384", "ES512", "EdDSA")
	ellipticCurves = map[string]struct {
		curve     elliptic.Curve
		algorithm string
	}{"P-256": {elliptic.P256(), "ES256"}, "P-384": {elliptic.P384(), "ES384"}, "P-521": {elliptic.P521(), "ES512"}}
)

// rsaBitsMin is the minimum size of an RSA key (RFC 7518).
const rsaBitsMin = 2048

// jwk is a JSON Web Key (RFC 7517).
type jwk struct {
	Type      string `json:"kty"`
	ID        string `json:"kid"`
	Use       string `json:"use"`
	Algorithm string `json:"alg"`
	Curve     string `json:"crv"`
	N         string `json:"n"`
	E         string `json:"e"`
	X         string `json:"x"`
	Y         string `json:"y"`
}

// keySet is a parsed JWKS.
type keySet struct {
	keys    []key
	skipped []string // why signing keys are unusable
}

// readKeys parses a JWKS key by key. The set is nil if the text is not a JWKS, and comes with an
// error if it has no usable key.
func readKeys(text string) (*keySet, error) {
	var jwks struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal([]byte(text), &jwks); err != nil {
		return nil, fmt.Errorf("is not a valid JWKS: %w", err)
	}
	if jwks.Keys == nil {
		return nil, errors.New(`has no public keys: a JWKS has a member "keys"; in an OpenID configuration, jwks_uri names the JWKS`)
	}
	set := &keySet{}
	for i, raw := range jwks.Keys {
		var w jwk
		var k key
		err := json.Unmarshal(raw, &w)
		switch {
		case err != nil:
			err = errors.New("is not a JSON object with string members")
		case w.Use != "" && w.Use != "sig":
			continue
		default:
			k.id = w.ID
			k.public, k.algorithms, err = w.publicKey()
		}
		if w.Algorithm != "" {
			k.algorithms = slices.DeleteFunc(slices.Clone(k.algorithms), func(a string) bool { return a != w.Algorithm })
		}
		if err == nil && len(k.algorithms) == 0 {
			err = errors.New("has an unsupported type, curve or algorithm")
		}
		if err != nil {
			set.skipped = append(set.skipped, fmt.Sprintf("skipped JWKS key %d (%q), which %v", i+1, w.ID, err))
			continue
		}
		set.keys = append(set.keys, k)
	}
	if len(set.skipped) > skippedMax {
		set.skipped = append(set.skipped[:skippedMax], fmt.Sprintf("skipped %d more JWKS keys", len(set.skipped)-skippedMax))
	}
	if len(set.keys) == 0 {
		const problem = "has no public key for signatures: add one for RS256, ES256 or EdDSA"
		return set, errors.New(strings.Join(append([]string{problem}, set.skipped...), "; "))
	}
	return set, nil
}

// skippedMax bounds the log lines that one JWKS can cause.
const skippedMax = 10

// publicKey returns the key and its allowed algorithms. There are none for a symmetric key, because
// any verifier could forge tokens with it.
func (w *jwk) publicKey() (public any, algorithms []string, err error) {
	switch w.Type {
	case "RSA":
		n, e := decodeBigInt(w.N), decodeBigInt(w.E)
		if n == nil || e == nil || !e.IsInt64() || e.Int64() < 3 || e.Int64() > 1<<31-1 {
			return nil, nil, errors.New("is not a valid RSA key: n or e is malformed")
		}
		if n.BitLen() < rsaBitsMin {
			return nil, nil, fmt.Errorf("is too short: it has %d bits, and %d are required", n.BitLen(), rsaBitsMin)
		}
		return &rsa.PublicKey{N: n, E: int(e.Int64())}, rsaAlgorithms, nil
	case "EC":
		c, known := ellipticCurves[w.Curve]
		if !known {
			return nil, nil, nil
		}
		size := (c.curve.Params().BitSize + 7) / 8
		x, y := decodeBigInt(w.X), decodeBigInt(w.Y) // some issuers drop or add a leading zero byte
		if x == nil || y == nil || max(x.BitLen(), y.BitLen()) > 8*size {
			return nil, nil, fmt.Errorf("is not a valid %s key: x or y is malformed", w.Curve)
		}
		k, err := ecdsa.ParseUncompressedPublicKey(c.curve, slices.Concat([]byte{4}, x.FillBytes(make([]byte, size)), y.FillBytes(make([]byte, size))))
		if err != nil {
			return nil, nil, fmt.Errorf("is not a valid %s key: %w", w.Curve, err)
		}
		return k, []string{c.algorithm}, nil
	case "OKP":
		if w.Curve != "Ed25519" {
			return nil, nil, nil
		}
		x := decodeBase64(w.X)
		if len(x) != ed25519.PublicKeySize {
			return nil, nil, errors.New("is not a valid Ed25519 key: x is malformed")
		}
		return ed25519.PublicKey(x), []string{"EdDSA"}, nil
	}
	return nil, nil, nil
}

// toRawURL maps both base64 alphabets, with or without padding, to the one that RFC 7518
// prescribes.
var toRawURL = strings.NewReplacer("+", "-", "/", "_", "=", "", " ", "")

func decodeBase64(text string) []byte {
	p, err := base64.RawURLEncoding.DecodeString(toRawURL.Replace(text))
	if err != nil {
		return nil
	}
	return p
}

func decodeBigInt(text string) *big.Int {
	p := decodeBase64(text)
	if len(p) == 0 {
		return nil
	}
	return new(big.Int).SetBytes(p)
}
