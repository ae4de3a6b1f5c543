package config

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// oauthConfigs enable OAUTHBEARER on an Apache Kafka broker.
var oauthConfigs = []string{
	"listeners=CLIENTS://localhost:9092", "listener.security.protocol.map=CLIENTS:SASL_SSL",
	"listener.name.clients.sasl.enabled.mechanisms=OAUTHBEARER",
	"listener.name.clients.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
	"listener.name.clients.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
	"sasl.oauthbearer.jwks.endpoint.url=file:/etc/keys.json", "sasl.oauthbearer.expected.audience=kafka,web",
	"sasl.oauthbearer.expected.issuer=https://login.example.com", "sasl.oauthbearer.clock.skew.seconds=5",
}

func TestKafkasSettingsOfTokensAreRead(t *testing.T) {
	s, warnings, err := Parse(pairs(oauthConfigs...))
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	got, takes := s.OAuth(s.Listeners()[0])
	if !takes || got.JWKSURL != "file:/etc/keys.json" || !slices.Equal(got.Audiences, []string{"kafka", "web"}) || got.Issuer != "https://login.example.com" ||
		got.Subject != "sub" || got.Skew != 5*time.Second {
		t.Errorf("%+v, %v", got, takes)
	}
	if _, takes := Defaults().OAuth(Defaults().Listeners()[0]); takes {
		t.Error("tokens are accepted by default")
	}
}

// OAUTHBEARER requires a configured token issuer. Otherwise any client could forge a token.
func TestUnsafeOrInvalidOAuthConfigsAreRejected(t *testing.T) {
	for change, want := range map[string]string{
		"sasl.oauthbearer.jwks.endpoint.url=":                                  "must be set to the issuer's JWKS",
		"sasl.oauthbearer.jwks.endpoint.url=/etc/keys.json":                    "must be an https://",
		"listener.name.clients.sasl.oauthbearer.jwks.endpoint.url=ftp://a/b":   "must be an https://",
		"sasl.oauthbearer.expected.audience=":                                  "must be set to the audience of the tokens",
		"sasl.oauthbearer.expected.issuer=":                                    "must be set to the issuer of the tokens",
		"sasl.oauthbearer.sub.claim.name=":                                     "sub.claim.name is empty",
		"sasl.oauthbearer.jwt.validator.class=com.example.Mine":                "can't be loaded here",
		"sasl.server.callback.handler.class=com.example.Mine":                  "can't be loaded here",
		"listener.name.clients.oauthbearer.sasl.jaas.config=com.example.Mine;": "listener.name.clients.oauthbearer.sasl.jaas.config",
		"listener.name.clients.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
			`unsecuredLoginStringClaim_sub="admin";`: "unsecuredLoginStringClaim_sub",
	} {
		if _, _, err := Parse(pairs(append(slices.Clone(oauthConfigs), change)...)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want %q", change, err, want)
		}
	}
}

func TestNodesUseNoTokens(t *testing.T) {
	_, _, err := Parse(pairs("process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093",
		"controller.listener.names=CONTROLLER", "listeners=SASL_SSL://a:9092,CONTROLLER://a:9093", "admin.password=secret",
		"listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL", "inter.broker.listener.name=SASL_SSL",
		"sasl.mechanism.inter.broker.protocol=OAUTHBEARER"))
	if err == nil || !strings.Contains(err.Error(), "with passwords, not tokens") {
		t.Error(err)
	}
}

func TestTokenConfigsOfOneMechanism(t *testing.T) {
	const prefix = "listener.name.clients."
	s, warnings, err := Parse(pairs(append(slices.Clone(oauthConfigs), prefix+"oauthbearer."+audienceConfig+"=partners",
		prefix+audienceConfig+"=listener", prefix+jwksURLConfig+"=http://idp.example.com:8080/certs")...))
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := s.OAuth(s.Listeners()[0]); !slices.Equal(got.Audiences, []string{"partners"}) {
		t.Errorf("audiences: got %q, want partners", got.Audiences)
	}
	if len(warnings) != 1 || !strings.Contains(string(warnings[0]), "without TLS") {
		t.Errorf("warnings: got %q, want one about http://", warnings)
	}
}
