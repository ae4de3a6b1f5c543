package registry_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"barnabas/net/registry"
)

const (
	withAuthorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	password       = "a-long-test-password"
)

func identity(user string) sasl.Mechanism {
	return scram.Auth{User: user, Pass: password}.AsSha256Mechanism()
}

func as(user string) func(*http.Request) {
	return func(r *http.Request) { r.SetBasicAuth(user, password) }
}

func startSASLCluster(t *testing.T, configs ...string) *cluster {
	c := startCluster(t, append(configs, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "admin.password="+password)...)
	c.connect(kgo.SASL(identity("admin")))
	return c
}

func (c *cluster) createUser(name string, mechanism kadm.ScramMechanism) {
	c.t.Helper()
	created, err := c.admin.AlterUserSCRAMs(testContext(c.t), nil,
		[]kadm.UpsertSCRAM{{User: name, Mechanism: mechanism, Iterations: 4096, Password: password}})
	must(c.t, err)
	must(c.t, created.Error())
}

func (c *cluster) createACLs(all ...*kadm.ACLBuilder) {
	c.t.Helper()
	for _, b := range all {
		results, err := c.admin.CreateACLs(testContext(c.t), b)
		must(c.t, err)
		for _, result := range results {
			must(c.t, result.Err)
		}
	}
}

func allow(user string, operations ...kadm.ACLOperation) *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:" + user).ResourcePatternType(kadm.ACLPatternLiteral).Operations(operations...)
}

func TestClusterWithACLsNeedsAnIdentity(t *testing.T) {
	for _, superUser := range []string{"User:ANONYMOUS", "User:other"} {
		t.Run(superUser, func(t *testing.T) {
			c := startCluster(t, withAuthorizer, "super.users="+superUser)
			c.expectRefusal(registry.Options{}, "needs a SASL identity")
			c.launch(registry.Options{}).run("GET /subjects => 50001")
		})
	}
}

func TestACLs(t *testing.T) {
	c := startSASLCluster(t, withAuthorizer, "super.users=User:root")
	for _, name := range []string{"registry", "shop", "owner", "root", "extra", "nobody"} {
		c.createUser(name, kadm.ScramSha256)
	}
	c.createUser("billing", kadm.ScramSha512)
	c.expectRefusal(registry.Options{SASL: identity("registry")}, "needs Describe and DescribeConfigs on the cluster")
	c.createACLs(
		// The registry's own permissions are those of docs/REGISTRY.md.
		allow("registry", kadm.OpCreate, kadm.OpRead, kadm.OpWrite, kadm.OpDescribeConfigs).Topics(topic).
			ResourcePatternType(kadm.ACLPatternPrefixed),
		allow("registry", kadm.OpWrite).TransactionalIDs("schema-registry-_schemas"),
		allow("registry", kadm.OpDescribe, kadm.OpDescribeConfigs).Clusters(),

		allow("shop", kadm.OpWrite).Topics("orders"),
		allow("billing", kadm.OpRead).Topics("orders").AllowHosts("192.0.2.1"), // the peer of httptest's requests
		allow("owner", kadm.OpAll).Topics("orders", "lib"))
	n := c.start(registry.Options{SASL: identity("registry"), SuperUsers: []string{"User:extra"}})

	n.run("GET /subjects => 401\nGET /schemas/ids/1 => 401")
	n.with(as("unknown")).run("GET /subjects => 401")
	n.with(as("admin")).run(`POST /subjects/salaries-value/versions {"schema":"\"long\""} => 200 "id":1,`)
	n.with(func(r *http.Request) { r.SetBasicAuth("admin", "wrong") }).run("GET /subjects => 401")
	user := schema(`{"type":"array","items":"R"}`, `"references":[{"name":"R","subject":"lib","version":1}]`)
	n.with(as("owner")).run(`
		POST /subjects/lib/versions %s => 200 "id":2,
		POST /subjects/orders-value/versions %s => 200 "id":3,
		PUT /config/orders-value {"compatibility":"NONE"} => 200
		PUT /config {"compatibility":"NONE"} => 40301
		PUT /mode {"mode":"READONLY"} => 40301
		PUT /mode/orders-key {"mode":"IMPORT"} => 40301`, record("a"), user)
	n.with(as("shop")).run(`
		POST /subjects/orders-key/versions {"schema":"\"int\""} => 200 "id":4,
		POST /subjects/orders-value/versions %s => 40301 \"lib\"
		POST /subjects/salaries-value/versions {"schema":"\"long\""} => 40301
		POST /subjects/orders-value-key/versions {"schema":"\"long\""} => 40301
		DELETE /subjects/orders-key => 40301
		DELETE /subjects/orders-key/versions/1 => 40301
		PUT /config/orders-key {"compatibility":"NONE"} => 40301
		DELETE /config/orders-value => 40301
		DELETE /mode => 40301`, user)
	n.with(as("billing")).run(`
		GET /subjects => 200 ["orders-key","orders-value"]
		GET /schemas?subjectPrefix=sal => 200 []
		GET /schemas/ids/3 => 200
		GET /schemas/ids/2 => 200
		GET /schemas/ids/2/subjects => 200 []
		GET /schemas/ids/1 => 40301
		GET /schemas/ids/1/versions => 40301
		GET /schemas/guids/e1dd9a1e-f98b-451b-5369-0370b393966b => 40301
		GET /subjects/salaries-value/versions/1 => 40301
		GET /config/salaries-value => 40301
		POST /subjects/salaries-value {"schema":"\"long\""} => 40301
		POST /compatibility/subjects/salaries-value/versions {"schema":"\"long\""} => 40301
		POST /subjects/orders-key {"schema":"\"int\""} => 200
		POST /subjects/orders-key/versions {"schema":"\"int\""} => 40301`)
	n.with(func(r *http.Request) { as("billing")(r); r.RemoteAddr = "192.0.2.2:1" }).run("GET /schemas/ids/3 => 40301")
	n.with(as("nobody")).run("GET /subjects => 200 []")
	for _, superUser := range []string{"root", "extra"} {
		n.with(as(superUser)).run(`PUT /mode/orders {"mode":"IMPORT"} => 200`)
	}
	n.with(as("owner")).run(`
		POST /subjects/orders/versions {"schema":"\"bytes\"","id":99} => 40301
		DELETE /subjects/orders-key => 200`)

	// Neither a context nor an alias gives access to another topic's subjects.
	n.with(as("root")).run(`
		POST /subjects/:.hr:salaries-value/versions {"schema":"\"long\""} => 200
		PUT /config/lib-key {"alias":"salaries-value"} => 200`)
	n.with(as("owner")).run(`
		POST /subjects/:.dev:orders-value/versions {"schema":"\"int\""} => 200
		GET /contexts => 200 [".",".dev"]
		GET /contexts/.hr/subjects => 200 []
		GET /contexts/.hr/schemas/ids/1 => 40301
		PUT /config/:.dev: {"compatibility":"NONE"} => 40301
		DELETE /contexts/.dev => 40301
		PUT /config/lib-value {"alias":"salaries-value"} => 40301
		GET /subjects/lib-key/versions/1 => 40301
		GET /schemas?aliases=true&subjectPrefix=lib-key => 200 []
		POST /subjects/lib-key/versions {"schema":"\"long\""} => 40301
		DELETE /subjects/lib-key => 40301`)

	c.createACLs(kadm.NewACLs().Deny("User:billing").Topics("orders").ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpAll))
	n.with(as("billing")).await("GET /schemas/ids/3", 40301)
}

func TestBearerTokens(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	_, foreign, err := ed25519.GenerateKey(nil)
	must(t, err)
	keys := filepath.Join(t.TempDir(), "jwks.json")
	must(t, os.WriteFile(keys, fmt.Appendf(nil, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`,
		base64.RawURLEncoding.EncodeToString(public)), 0o600))
	c := startSASLCluster(t, withAuthorizer, "sasl.enabled.mechanisms=SCRAM-SHA-256,OAUTHBEARER",
		"sasl.oauthbearer.jwks.endpoint.url=file:"+filepath.ToSlash(keys), "sasl.oauthbearer.sub.claim.name=client",
		"sasl.oauthbearer.expected.audience=kafka", "sasl.oauthbearer.expected.issuer=issuer")
	c.createACLs(allow("shop", kadm.OpWrite).Topics("orders"))
	token := func(key ed25519.PrivateKey, lifetime time.Duration) func(*http.Request) {
		signed, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
			"sub": "admin", "client": "shop", "aud": "kafka", "iss": "issuer", "exp": time.Now().Add(lifetime).Unix(),
		}).SignedString(key)
		must(t, err)
		return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+signed) }
	}
	n := c.start(registry.Options{SASL: identity("admin"), TokenClaim: "client"})
	n.with(token(private, time.Hour)).run(`
		POST /subjects/orders-value/versions {"schema":"\"int\""} => 200
		POST /subjects/other-value/versions {"schema":"\"int\""} => 40301`)
	n.with(token(private, -time.Hour)).run("GET /subjects => 401")
	n.with(token(foreign, time.Hour)).run("GET /subjects => 401")
	c.start(registry.Options{SASL: identity("admin")}).with(token(private, time.Hour)).run("GET /subjects => 401")
}

func TestAuthenticationWithoutACLs(t *testing.T) {
	c := startSASLCluster(t)
	c.createUser("shop", kadm.ScramSha256)
	n := c.start(registry.Options{SASL: identity("admin")})
	n.run("GET /subjects => 401")
	n.with(as("shop")).run(`PUT /config {"compatibility":"NONE"} => 200`)
}
