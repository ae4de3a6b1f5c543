package config

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// securityRelated matches every Kafka config that might restrict access. One that Kafka adds later
// fails the tests below until it takes effect, is rejected, or is listed in unrestrictive.
var securityRelated = regexp.MustCompile(
	`^(ssl|sasl|security|principal|authorizer|delegation)\.|connection|policy\.class|quota\.callback|^early\.start`)

// unrestrictive gives the reason why ignoring a config, or those with a prefix, admits nobody whom
// Kafka denies.
var unrestrictive = map[string]string{
	"early.start.listeners":                 "no client is served before the ACLs are loaded",
	"sasl.client.callback.handler.class":    "only for the broker's own authentication to others",
	"sasl.kerberos.kinit.cmd":               "only for requesting tickets",
	"sasl.kerberos.min.time.before.relogin": "only for requesting tickets",
	"sasl.kerberos.ticket.renew.":           "only for requesting tickets",
	"sasl.login.":                           "only for the broker's own authentication to others",
	"sasl.oauthbearer.allow.unverified.":    "the audience and the issuer are always verified",
	"sasl.oauthbearer.assertion.":           "only for requesting tokens",
	"sasl.oauthbearer.client.credentials.":  "only for requesting tokens",
	"sasl.oauthbearer.jwks.endpoint.retry.": "timing of retries",
	"sasl.oauthbearer.jwt.retriever.class":  "only for requesting tokens",
	"sasl.oauthbearer.scope":                "only plugins read scopes",
	"sasl.oauthbearer.token.endpoint.url":   "only for requesting tokens",
	"socket.connection.setup.":              "timing of outgoing connections",
	"ssl.allow.":                            "limits administrators, who can also replace the file in place",
	"ssl.keymanager.algorithm":              "selects the broker's own key",
	"ssl.protocol":                          "ssl.enabled.protocols decides on a server",
	"ssl.secure.random.implementation":      "source of randomness",
}

// The scopes in which Kafka reads a config. It reads sasl.jaas.config only with a mechanism.
var (
	kafkaReadsPerListener = regexp.MustCompile(
		`^(ssl|principal)\.|^sasl\.(enabled|server|oauthbearer|kerberos)\.|^security\.providers|reauth|^max\.connections$|creation\.rate`)
	kafkaReadsPerMechanism = regexp.MustCompile(`^sasl\.(oauthbearer\.|jaas\.|server\.callback)|reauth`)
)

const (
	listenerPrefix  = "listener.name.out."
	mechanismPrefix = listenerPrefix + "oauthbearer."
)

func restrictsInKafka(prefix, name string) bool {
	for start := range unrestrictive {
		if strings.HasPrefix(name, start) {
			return false
		}
	}
	switch prefix {
	case "":
		return securityRelated.MatchString(name) && name != "sasl.jaas.config"
	case listenerPrefix:
		return kafkaReadsPerListener.MatchString(name)
	case mechanismPrefix:
		return kafkaReadsPerMechanism.MatchString(name)
	}
	return false
}

var securedListener = []string{
	"listeners=OUT://localhost:9092", "listener.security.protocol.map=OUT:SASL_SSL", "sasl.enabled.mechanisms=OAUTHBEARER,PLAIN",
	jwksURLConfig + "=file:/keys.json", audienceConfig + "=kafka", issuerConfig + "=us", "super.users=User:a",
}

// sampleOf returns a value that differs from the default, and is valid if the config takes effect.
func sampleOf(name string) string {
	samples := map[string]string{
		"ssl.client.auth": "required", "sasl.enabled.mechanisms": "PLAIN", jwksURLConfig: "https://idp.example.com/keys",
		authorizerConfig: StandardAuthorizer, perIPOverrides: "localhost:3", "security.inter.broker.protocol": "OUT",
	}
	if sample, ok := samples[name]; ok {
		return sample
	}
	if row := findRow(name); row >= 0 && brokerTable[row].Rule.isNumber() {
		return "2048"
	}
	return "com.example.Custom"
}

// forEachConfig calls check for each of Kafka's broker configs, with and without prefixes.
func forEachConfig(t *testing.T, check func(prefix, name, value string)) {
	t.Helper()
	restricting := 0
	forEachKafkaConfig(t, func(of, name, _, _ string) {
		for _, prefix := range []string{"", listenerPrefix, mechanismPrefix, "oauthbearer."} {
			if of != "broker" || prefix == "oauthbearer." && !kafkaReadsPerMechanism.MatchString(name) {
				continue
			}
			if restrictsInKafka(prefix, name) {
				restricting++
			}
			check(prefix, name, sampleOf(name))
		}
	})
	if restricting < 80 {
		t.Errorf("restricting configs: got %d, want at least 80", restricting)
	}
}

func isEffective(s *Settings, name, value string) bool {
	return findRow(name) >= 0 && s.mechanismValue("OUT", oauthMechanism, name).text == value
}

func TestRestrictionsTakeEffectOrStopTheStart(t *testing.T) {
	forEachConfig(t, func(prefix, name, value string) {
		given := append(pairs(securedListener...), Pair{Name: prefix + name, Value: value, Origin: Origin{Source: FromFile}})
		s, warnings, err := Parse(given)
		switch {
		case restrictsInKafka(prefix, name) && findRow(name) >= 0:
			if err != nil || !isEffective(s, name, value) || strings.Contains(fmt.Sprint(warnings), prefix+name) {
				t.Errorf("%s%s is not in force: %v %q", prefix, name, err, warnings)
			}
		case restrictsInKafka(prefix, name):
			if err == nil || !strings.Contains(err.Error(), prefix+name) {
				t.Errorf("%s%s: got %v, want an error that names it", prefix, name, err)
			}
		case err == nil && (prefix != "" || findRow(name) < 0) && !strings.Contains(fmt.Sprint(warnings), prefix+name):
			t.Errorf("%s%s is ignored without a warning", prefix, name)
		}
	})
}

func TestRestrictionsTakeEffectOrFailAlterConfigs(t *testing.T) {
	start, _, err := Parse(pairs(securedListener...))
	if err != nil {
		t.Fatal(err)
	}
	forEachConfig(t, func(prefix, name, value string) {
		if !restrictsInKafka(prefix, name) {
			return
		}
		err := start.CheckDynamicRestriction("1", prefix+name, value)
		altered := start.With(layerOf(prefix+name+"="+value), layerOf(""))
		switch {
		case err != nil && !strings.Contains(err.Error(), prefix+name):
			t.Errorf("%s%s: the error does not name it: %v", prefix, name, err)
		case err == nil && !isEffective(altered, name, value):
			t.Errorf("%s%s is accepted and not in force", prefix, name)
		case err == nil && isEffective(altered.With(layerOf(""), layerOf("")), name, value):
			t.Errorf("%s%s is in force after its deletion", prefix, name)
		case err != nil && prefix != "" && !IsIgnoredRestriction(prefix+name, value):
			t.Errorf("%s%s would not be reported if the metadata had it", prefix, name)
		}
	})
}

func TestDynamicTLSChangesThatCannotHold(t *testing.T) {
	s, _, err := Parse(pairs("listeners=SSL://:1,C://:2", "controller.listener.names=C", "listener.security.protocol.map=SSL:SSL,C:SSL"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ broker, name, value, want string }{
		{"1", "listener.name.ssl.ssl.truststore.location", "/ca.pem", ""},
		{"1", "ssl.keystore.location", "/key.pem", ""},
		{"", "listener.name.ssl.max.connections", "5", ""},
		{"", "listener.name.ssl.ssl.truststore.location", "/ca.pem", "for each broker"},
		{"1", "listener.name.c.ssl.keystore.location", "/key.pem", "controller listener"},
		{"1", "ssl.truststore.location", "/ca.pem", "controller listener"},
		{"1", "listener.name.SSL.ssl.client.auth", "required", "lower case"},
		{"1", "listener.name.ssl.plain.ssl.client.auth", "required", "per SASL mechanism"},
		{"1", "listener.name.ssl.ssl.key.password", "${env:KEY}", "placeholder"},
	} {
		if err := s.CheckDynamicRestriction(c.broker, c.name, c.value); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("broker %q, %s: got %v, want %q", c.broker, c.name, err, c.want)
		}
	}
}

func TestControllerListenerNamedAfterAProtocol(t *testing.T) {
	for name, want := range map[string]Protocol{"SSL": TLS, "sasl_ssl": SASLTLS, "CONTROLLER": Plaintext} {
		s, _, err := Parse(pairs("listeners=PLAINTEXT://:1,"+name+"://:2", "controller.listener.names="+name))
		if err != nil {
			t.Fatal(err)
		}
		if opened, dialed := s.ControllerListeners()[0].Protocol, s.ControllerListener().Protocol; opened != want || dialed != want {
			t.Errorf("%s: opens %s and dials %s, want %s", name, opened, dialed, want)
		}
	}
}

func TestControllerListenerMissingFromTheProtocolMap(t *testing.T) {
	s, _, err := Parse(pairs("process.roles=broker", "controller.listener.names=SSL", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT"))
	if err != nil {
		t.Fatal(err)
	}
	if got := s.ControllerListener().Protocol; got != TLS {
		t.Errorf("dials %s, want %s", got, TLS)
	}
}

func TestConfigOfMissingListenerIsNotShownAsInForce(t *testing.T) {
	const name = "listener.name.clients.ssl.client.auth"
	s, warnings, err := Parse(pairs("listeners=CLIENT://:1", "listener.security.protocol.map=CLIENT:SSL", name+"=required"))
	if err != nil || !strings.Contains(fmt.Sprint(warnings), "no listener (CLIENT)") || strings.Contains(fmt.Sprint(s.All()), name) {
		t.Errorf("error %v, warnings %q", err, warnings)
	}
}

func TestSessionLifetimes(t *testing.T) {
	s, _, err := Parse(pairs("listeners=IN://:1,OUT://:2", "listener.security.protocol.map=IN:SASL_SSL,OUT:SASL_SSL",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", InterBrokerMechanism+"=PLAIN", "admin.password=x",
		"listener.name.in.plain.sasl.jaas.config="+loginModules["PLAIN"]+` required username=node password=x user_node=x user_ann=y;`,
		"connections.max.reauth.ms=3000", "listener.name.out.connections.max.reauth.ms=2000",
		"listener.name.out.plain.connections.max.reauth.ms=1000"))
	if err != nil {
		t.Fatal(err)
	}
	in, out := s.Listeners()[0], s.Listeners()[1]
	got := []time.Duration{
		s.SessionMax(in, "PLAIN", "ann"), s.SessionMax(out, "SCRAM-SHA-256", "ann"), s.SessionMax(out, "PLAIN", "node"),
		s.SessionMax(in, "PLAIN", "node"), s.SessionMax(out, "PLAIN", Administrator),
	}
	if want := []time.Duration{3 * time.Second, 2 * time.Second, time.Second, 0, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestProvidedValuesAreNotShown(t *testing.T) {
	provided := func(name, value string) Pair {
		return Pair{Name: name, Value: value, Origin: Origin{Reference: "${env:X}"}}
	}
	s, _, err := Parse([]Pair{provided("broker.rack", "hunter2")})
	if err != nil {
		t.Fatal(err)
	}
	if all := fmt.Sprint(s.All()); strings.Contains(all, "hunter2") || !strings.Contains(all, "${env:X}") {
		t.Error("the listing shows the value instead of the placeholder")
	}
	for _, d := range s.Describe() {
		if d.IsSensitive != (d.Name == "broker.rack") {
			t.Errorf("%s: sensitive is %t", d.Name, d.IsSensitive)
		}
	}
	for _, name := range []string{"node.id", "listener.name.a.ssl.client.auth", authorizerConfig} {
		if _, _, err := Parse([]Pair{provided(name, "hunter2")}); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want an error without the value", name, err)
		}
	}
	if _, _, err := Parse(pairs("admin.password=${env:ADMIN}")); err == nil || !strings.Contains(err.Error(), ProvidersConfig) {
		t.Errorf("unresolved placeholder: got %v", err)
	}
}
