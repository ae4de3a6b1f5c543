package server_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"barnabas/net/brokertest"
)

// TestClientsComeInWithTokens produces for longer than a token's lifetime. The client
// re-authenticates automatically, and no record is lost.
func TestClientsComeInWithTokens(t *testing.T) {
	signs, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	point, err := signs.PublicKey.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	encoded := base64.RawURLEncoding.EncodeToString
	file := filepath.Join(t.TempDir(), "keys.json")
	keys := fmt.Sprintf(`{"keys":[{"kty":"EC","crv":"P-256","x":%q,"y":%q}]}`, encoded(point[1:33]), encoded(point[33:]))
	if err := os.WriteFile(file, []byte(keys), 0o600); err != nil {
		t.Fatal(err)
	}
	b := brokertest.Start(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=OAUTHBEARER",
		"sasl.oauthbearer.jwks.endpoint.url=file:"+file, "sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=us",
		"sasl.oauthbearer.clock.skew.seconds=0", "admin.password=secret")
	var made atomic.Int32
	connect := func(user string, lasts time.Duration) *kgo.Client {
		login := oauth.Oauth(func(context.Context) (oauth.Auth, error) {
			made.Add(1)
			text, err := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{
				"iss": "us", "aud": "kafka", "sub": user, "exp": time.Now().Add(lasts).Unix(),
			}).SignedString(signs)
			return oauth.Auth{Token: text}, err
		})
		client, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.SASL(login), kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders"),
			kgo.RetryTimeout(5*time.Second))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	const lasts = 2 * time.Second
	billing, logins := connect("billing", lasts), int32(0)
	for begun := time.Now(); time.Since(begun) < lasts+lasts/4; {
		if err := billing.ProduceSync(ctx, kgo.StringRecord("one")).FirstErr(); err != nil {
			t.Fatal(err)
		}
		if logins == 0 {
			logins = made.Load() // all connections are established
		}
	}
	if made.Load() == logins {
		t.Error("the client did not reauthenticate after its token expired")
	}
	for user, lasts := range map[string]time.Duration{"billing": -time.Minute, "admin": time.Minute} {
		if err := connect(user, lasts).Ping(ctx); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			t.Errorf("%s with a token for %v: %v", user, lasts, err)
		}
	}
}
