package tokens_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"barnabas/net/tokens"
)

func encodeBase64(p []byte) string { return base64.RawURLEncoding.EncodeToString(p) }

// encodeJWK returns the key as a JWK.
func encodeJWK(id string, public crypto.PublicKey) string {
	switch k := public.(type) {
	case *rsa.PublicKey:
		return fmt.Sprintf(`{"kty":"RSA","kid":%q,"use":"sig","n":%q,"e":%q}`, id, encodeBase64(k.N.Bytes()), encodeBase64(big.NewInt(int64(k.E)).Bytes()))
	case *ecdsa.PublicKey:
		point, _ := k.Bytes()
		half := len(point) / 2
		return fmt.Sprintf(`{"kty":"EC","kid":%q,"crv":%q,"x":%q,"y":%q}`, id, k.Params().Name, encodeBase64(point[1:1+half]), encodeBase64(point[1+half:]))
	case ed25519.PublicKey:
		return fmt.Sprintf(`{"kty":"OKP","kid":%q,"crv":"Ed25519","x":%q}`, id, encodeBase64(k))
	}
	panic("no such key")
}

func encodeJWKS(keys ...string) string { return `{"keys":[` + strings.Join(keys, ",") + `]}` }

// issuer signs tokens with a key of each type, and publishes the keys in a file.
type issuer struct {
	rsa  *rsa.PrivateKey
	ec   *ecdsa.PrivateKey
	ed   ed25519.PrivateKey
	file string
}

// rsaKey is shared, because generating it is slow.
var rsaKey = sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) })

func newIssuer(t *testing.T) *issuer {
	i := &issuer{file: filepath.Join(t.TempDir(), "keys of tokens.json")}
	var err error
	if i.rsa, err = rsaKey(); err == nil {
		if i.ec, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
			_, i.ed, err = ed25519.GenerateKey(rand.Reader)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	i.publish(t, encodeJWKS(encodeJWK("r", i.rsa.Public()), encodeJWK("e", i.ec.Public()), encodeJWK("d", i.ed.Public())))
	return i
}

func (i *issuer) publish(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile(i.file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (i *issuer) settings() tokens.Settings {
	return tokens.Settings{
		JWKSURL: "file:" + strings.ReplaceAll(i.file, " ", "%20"), Audiences: []string{"kafka", "other"}, Issuer: "https://login.example.com", Subject: "sub",
		Skew: 10 * time.Second,
	}
}

func claims(more jwt.MapClaims) jwt.MapClaims {
	c := jwt.MapClaims{"iss": "https://login.example.com", "aud": "kafka", "sub": "billing", "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(c, more)
	return c
}

func sign(t *testing.T, m jwt.SigningMethod, id string, key any, c jwt.MapClaims) string {
	t.Helper()
	token := jwt.NewWithClaims(m, c)
	if id != "" {
		token.Header["kid"] = id
	}
	text, err := token.SignedString(key)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestTokensThatAreTaken(t *testing.T) {
	i := newIssuer(t)
	k, err := tokens.New(t.Context(), i.settings())
	if err != nil {
		t.Fatal(err)
	}
	for what, token := range map[string]string{
		"RS256": sign(t, jwt.SigningMethodRS256, "r", i.rsa, claims(nil)), "PS512": sign(t, jwt.SigningMethodPS512, "r", i.rsa, claims(nil)),
		"ES256": sign(t, jwt.SigningMethodES256, "e", i.ec, claims(nil)), "EdDSA": sign(t, jwt.SigningMethodEdDSA, "d", i.ed, claims(nil)),
		"without the name of a key": sign(t, jwt.SigningMethodES256, "", i.ec, claims(nil)),
		"for several":               sign(t, jwt.SigningMethodES256, "e", i.ec, claims(jwt.MapClaims{"aud": []string{"web", "other"}})),
	} {
		if user, lasts, err := k.Check(token); user != "billing" || err != nil || lasts < 50*time.Minute || lasts > time.Hour+10*time.Second {
			t.Errorf("%s: %q, %v, %v", what, user, lasts, err)
		}
	}
	late := sign(t, jwt.SigningMethodES256, "e", i.ec, claims(jwt.MapClaims{"exp": time.Now().Add(-5 * time.Second).Unix()}))
	if _, lasts, err := k.Check(late); err != nil || lasts <= 0 || lasts > 5*time.Second {
		t.Errorf("the clocks differ: %v, %v", lasts, err)
	}
	named := i.settings()
	named.Subject = "client_id"
	if k, err = tokens.New(t.Context(), named); err != nil {
		t.Fatal(err)
	}
	if user, _, err := k.Check(sign(t, jwt.SigningMethodES256, "e", i.ec, claims(jwt.MapClaims{"client_id": "shop"}))); user != "shop" || err != nil {
		t.Errorf("%q, %v", user, err)
	}
}

func TestTokensThatAreRejected(t *testing.T) {
	i, stranger := newIssuer(t), newIssuer(t)
	k, err := tokens.New(t.Context(), i.settings())
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(i.rsa.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	es := func(c jwt.MapClaims) string { return sign(t, jwt.SigningMethodES256, "e", i.ec, claims(c)) }
	good := es(nil)
	critical := jwt.NewWithClaims(jwt.SigningMethodES256, claims(nil))
	critical.Header["kid"], critical.Header["crit"] = "e", []string{"exp"}
	extended, err := critical.SignedString(i.ec)
	if err != nil {
		t.Fatal(err)
	}
	parts := strings.Split(good, ".")
	for what, c := range map[string]struct{ token, want string }{
		"not signed":                   {sign(t, jwt.SigningMethodNone, "e", jwt.UnsafeAllowNoneSignatureType, claims(nil)), "none"},
		"the signature taken away":     {parts[0] + "." + parts[1] + ".", "signature"},
		"a secret that is public, PEM": {sign(t, jwt.SigningMethodHS256, "r", public, claims(nil)), "HS256"},
		"a secret that is public, DER": {sign(t, jwt.SigningMethodHS256, "r", der, claims(nil)), "HS256"},
		"another's key":                {sign(t, jwt.SigningMethodES256, "e", stranger.ec, claims(nil)), "signature"},
		"a key of another kind":        {sign(t, jwt.SigningMethodES256, "r", i.ec, claims(nil)), "unknown key"},
		"a key that is not there":      {sign(t, jwt.SigningMethodES256, "x", i.ec, claims(nil)), "unknown key"},
		"other claims":                 {parts[0] + "." + strings.Split(es(jwt.MapClaims{"sub": "admin"}), ".")[1] + "." + parts[2], "signature"},
		"expired":                      {es(jwt.MapClaims{"exp": time.Now().Add(-11 * time.Second).Unix()}), "expired"},
		"for ever":                     {es(jwt.MapClaims{"exp": nil}), "exp"},
		"not valid yet":                {es(jwt.MapClaims{"nbf": time.Now().Add(time.Minute).Unix()}), "not valid yet"},
		"for others":                   {es(jwt.MapClaims{"aud": "web"}), "wrong audience"},
		"for nobody":                   {es(jwt.MapClaims{"aud": nil}), "aud"},
		"of others":                    {es(jwt.MapClaims{"iss": "https://login.example.com.evil.example"}), "wrong issuer"},
		"without a user":               {es(jwt.MapClaims{"sub": ""}), "has no subject"},
		"a user that is no text":       {es(jwt.MapClaims{"sub": 7}), "sub"},
		"an extension":                 {extended, "crit"},
		"no token":                     {"a.b", "malformed"},
		"nothing":                      {"", "malformed"},
	} {
		if user, _, err := k.Check(c.token); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: accepted as %q, %v; want %q", what, user, err, c.want)
		}
	}
}

func TestKeysAreReadAgain(t *testing.T) {
	i, next := newIssuer(t), newIssuer(t)
	k, err := tokens.New(t.Context(), i.settings())
	if err != nil {
		t.Fatal(err)
	}
	old, renewed := sign(t, jwt.SigningMethodES256, "e", i.ec, claims(nil)), sign(t, jwt.SigningMethodES256, "f", next.ec, claims(nil))
	look := func(what string, isChanged, isBroken, takesOld, takesNew bool) {
		t.Helper()
		changed, err := k.Reload(t.Context())
		_, _, errOld := k.Check(old)
		_, _, errNew := k.Check(renewed)
		if changed != isChanged || (err != nil) != isBroken || (errOld == nil) != takesOld || (errNew == nil) != takesNew {
			t.Errorf("%s: changed: %v, %v; the old token: %v; the new one: %v", what, changed, err, errOld, errNew)
		}
	}
	look("nothing happened", false, false, true, false)
	i.publish(t, encodeJWKS(encodeJWK("e", i.ec.Public()), encodeJWK("f", next.ec.Public())))
	look("there is a key more", true, false, true, true)
	i.publish(t, `{"keys":[{"kty":`)
	look("half of a file", false, true, true, true)
	i.publish(t, encodeJWKS(encodeJWK("f", next.ec.Public())))
	look("the old key is gone", true, false, false, true)
}

func TestKeysThatCannotBeUsed(t *testing.T) {
	i := newIssuer(t)
	short := new(big.Int).Lsh(big.NewInt(1), 1023)
	for text, want := range map[string]string{
		"":              "JWKS",
		encodeJWKS():    "no public key",
		`{"keys":null}`: "no public key",
		encodeJWKS(`{"kty":"oct","k":"c2VjcmV0"}`):                                                                                         "no public key",
		encodeJWKS(strings.Replace(encodeJWK("r", i.rsa.Public()), `"sig"`, `"enc"`, 1)):                                                   "no public key",
		encodeJWKS(`{"kty":"EC","crv":"secp256k1","x":"AA","y":"AA"}`):                                                                     "no public key",
		encodeJWKS(`{"kty":"EC","crv":"P-256","x":"AA","y":"!"}`):                                                                          "is malformed",
		encodeJWKS(`{"kty":"EC","crv":"P-256","x":"` + encodeBase64(make([]byte, 32)) + `","y":"` + encodeBase64(make([]byte, 32)) + `"}`): "is not a valid P-256 key",
		encodeJWKS(encodeJWK("r", &rsa.PublicKey{N: short, E: 65537})):                                                                     "too short",
		encodeJWKS(`{"kty":"RSA","n":"AQAB","e":""}`):                                                                                      "is malformed",
	} {
		i.publish(t, text)
		if _, err := tokens.New(t.Context(), i.settings()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", text, err, want)
		}
	}
}

// The key and signature are from RFC 7515, A.3, so they are independent of this code.
func TestTheKeyOfTheStandard(t *testing.T) {
	const (
		key = `{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}`

		token = "eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ." +
			"DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q"
	)
	i := newIssuer(t)
	i.publish(t, encodeJWKS(key))
	k, err := tokens.New(t.Context(), i.settings())
	if err != nil {
		t.Fatal(err)
	}
	// expired in 2011, but the signature is valid
	if _, _, err := k.Check(token); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Error(err)
	}
	if _, _, err := k.Check(token[:len(token)-2] + "AQ"); err == nil || strings.Contains(err.Error(), "expired") {
		t.Errorf("another signature: %v", err)
	}
}

func TestAddressesOfFiles(t *testing.T) {
	for address, want := range map[string]string{
		"file:/etc/keys.json": "/etc/keys.json", "file:///etc/a%20b": "/etc/a b", "file://localhost/etc/a": "/etc/a", "file:keys.json": "keys.json",
		"https://login.example.com/keys": "", "file://login.example.com/keys": "", "/etc/keys.json": "", "file:": "", "file:/%zz": "",
	} {
		if got, err := tokens.PathOf(address); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, %v; want %q", address, got, err, want)
		}
	}
}

func FuzzTokens(f *testing.F) {
	const key = `{"keys":[{"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU","y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]}`
	file := filepath.Join(f.TempDir(), "keys")
	if err := os.WriteFile(file, []byte(key), 0o600); err != nil {
		f.Fatal(err)
	}
	k, err := tokens.New(f.Context(), tokens.Settings{JWKSURL: "file:" + file, Audiences: []string{"a"}, Issuer: "i", Subject: "sub"})
	if err != nil {
		f.Fatal(err)
	}
	f.Add("eyJhbGciOiJFUzI1NiJ9.eyJpc3MiOiJpIn0.AA")
	f.Add("eyJhbGciOiJub25lIn0.eyJpc3MiOiJpIn0.")
	f.Fuzz(func(t *testing.T, token string) {
		if user, _, err := k.Check(token); err == nil {
			t.Errorf("%q was accepted as %q", token, user)
		}
	})
}
