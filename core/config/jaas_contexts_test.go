package config

import (
	"fmt"
	"strings"
	"testing"
)

var plainModule, scramModule = loginModules["PLAIN"], loginModules["SCRAM-SHA-256"]

func parseWithJAASFile(text string, more ...string) (*Settings, []Warning, error) {
	return Parse(pairs(append([]string{
		"listeners=IN://:1,OUT://:2", "listener.security.protocol.map=IN:SASL_PLAINTEXT,OUT:SASL_PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", JAASFileConfig + "=jaas.conf", JAASFileContent + "=" + text,
	}, more...)...))
}

func TestJAASFileSections(t *testing.T) {
	file := `// users
KafkaServer {
  ` + kerberosModule + ` required useKeyTab=true;
  ` + plainModule + ` required/* all */user_ann="a{b};//c" // ann
    user_bob=old user_bob=b/*c;
};
out.KafkaServer { ` + plainModule + ` required user_cy='c'; };
KafkaClient { com.example.Other required; };`
	for _, c := range []struct{ more, in, out string }{
		{"node.id=1", "[{ann a{b};//c PLAIN} {bob b/*c PLAIN}]", "[{cy c PLAIN}]"},
		{"listener.name.in.plain.sasl.jaas.config=" + plainModule + " required user_di=d;", "[{di d PLAIN}]", "[{cy c PLAIN}]"},
	} {
		s, warnings, err := parseWithJAASFile(file, c.more)
		if err != nil || warnings != nil {
			t.Fatal(err, warnings)
		}
		if in, out := fmt.Sprint(s.Users("IN")), fmt.Sprint(s.Users("OUT")); in != c.in || out != c.out {
			t.Errorf("%s: got %s and %s, want %s and %s", c.more, in, out, c.in, c.out)
		}
	}
}

func TestInvalidJAASFiles(t *testing.T) {
	for text, want := range map[string]string{
		"// \xE4\n/* \xE4 */ KafkaServer {\n" + plainModule + " required user_a=\"hush\xE4\"; };": "line 3 that is not UTF-8",

		`KafkaServer { com.example.Ldap required a="hush"; };`:                  "com.example.Ldap",
		`KafkaServer { ` + plainModule + ` required user_a="${hush}"; };`:       "not expanded",
		`KafkaServer { ` + plainModule + ` required user_a="hush" };`:           "semicolon",
		`KafkaServer { ` + plainModule + ` required user_a="hush";`:             "malformed section",
		"# hush\nKafkaServer { };":                                              "use //",
		`KafkaServer { }; KafkaServer { };`:                                     "two sections",
		`KafkaServer { ` + plainModule + ` required /* user_a="hush"; };`:       "comment",
		`KafkaServer { ` + plainModule + ` required user_a="hush" "hush"; }; }`: "name=",
	} {
		_, _, err := parseWithJAASFile(text)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "jaas.conf") || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want %q, the file name and no password", text, err, want)
		}
	}
}

// Options that Kafka's modules ignore must not become users.
func TestIgnoredJAASOptionsAreWarnings(t *testing.T) {
	for _, options := range []string{`serviceName="kafka"`, `username="broker"`, `user_ann="hush"`} {
		s, warnings, err := Parse(pairs("listeners=SASL_PLAINTEXT://:1",
			"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config="+scramModule+" required "+options+";"))
		if err != nil {
			t.Fatal(err)
		}
		name, _, _ := strings.Cut(options, "=")
		if users := s.Users("SASL_PLAINTEXT"); len(users) > 0 || !strings.Contains(fmt.Sprint(warnings), "ignores: "+name) {
			t.Errorf("%s: users %v, warnings %q", options, users, warnings)
		}
	}
}

func TestBrokerOnlyNodeAuthenticatesToTheController(t *testing.T) {
	node := []string{
		"process.roles=broker", "node.id=2", "controller.quorum.voters=1@c:9093", "controller.listener.names=CONTROLLER",
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", ControllerMechanism + "=PLAIN",
	}
	const name = "listener.name.controller.plain.sasl.jaas.config"
	module := plainModule + ` required username="node" password="secret";`
	for _, credentials := range []string{name + "=" + module, JAASFileContent + "=KafkaServer { " + module + " };"} {
		s, warnings, err := Parse(pairs(append(node, credentials)...))
		if err != nil || warnings != nil {
			t.Fatal(err, warnings)
		}
		if got := *s.Login(s.ControllerListener(), ControllerMechanism); got != (Login{Mechanism: "PLAIN", User: "node", Password: "secret"}) {
			t.Errorf("got %+v", got)
		}
	}
	if _, _, err := Parse(pairs(node...)); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("without credentials: got %v, want an error that names %s", err, name)
	}
}
