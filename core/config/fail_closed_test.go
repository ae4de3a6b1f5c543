package config

import (
	"fmt"
	"strings"
	"testing"
)

// parseFile returns the settings of a properties file, and all text that loading it can print.
func parseFile(text string) (s *Settings, output string, err error) {
	given, err := Properties("f", text)
	if err != nil {
		return nil, err.Error(), err
	}
	s, warnings, err := Parse(given)
	if err != nil {
		return nil, err.Error(), err
	}
	return s, fmt.Sprint(warnings, s.All()), nil
}

func TestPlaceholderOfAnyProviderIsRejected(t *testing.T) {
	const jaas = `org.apache.kafka.common.security.plain.PlainLoginModule required user_a="%s";`
	for value, isPlaceholder := range map[string]bool{
		"${vault:secret/kafka:shop}": true,
		"a${aws-sm.eu_1:key}b":       true,
		"${PASSWORD:-default}":       true,
		"${${vault:key}":             true,
		"${1}${name}":                false,
		"${vault:key":                false,
		"${%#:x}":                    false,
	} {
		for _, text := range []string{"admin.password=%s", "listener.name.sasl_plaintext.plain.sasl.jaas.config=" + jaas} {
			_, output, err := parseFile("listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=PLAIN\n" + fmt.Sprintf(text, value))
			if (err != nil && strings.Contains(output, "placeholder")) != isPlaceholder {
				t.Errorf("%s: got %v, want a placeholder error: %t", fmt.Sprintf(text, value), err, isPlaceholder)
			}
		}
		if err := Defaults().CheckDynamicRestriction("1", "listener.name.a.ssl.key.password", value); (err != nil) != isPlaceholder {
			t.Errorf("AlterConfigs with %s: got %v, want an error: %t", value, err, isPlaceholder)
		}
	}
}

func TestMisspelledRestrictionInAFileIsRejected(t *testing.T) {
	for text, want := range map[string]string{
		"authoriser.class.name=" + StandardAuthorizer:       authorizerConfig,
		"authorizer.class=" + StandardAuthorizer:            authorizerConfig,
		"KAFKA_AUTHORIZER_CLASS_NAME=" + StandardAuthorizer: authorizerConfig,
		"ssl.client.auht=required":                          "ssl.client.auth",
		"listener.name.ssl.ssl.clientauth=required":         "ssl.client.auth",
		"create.topic.policy.class=com.example.Policy":      "create.topic.policy.class.name",
		"authoriser.class.name=":                            "",
		"confluent.authorizer.group.resolver=x":             "",
		"ssl.truststore.credentials=x":                      "",
		"security.protocol=SSL":                             "",
	} {
		if _, output, err := parseFile(text); (err != nil) != (want != "") || !strings.Contains(output, want) {
			t.Errorf("%s: got %v, want an error that names %q", text, err, want)
		}
	}
}

func TestZooKeeperAuthorizerEnforcesACLs(t *testing.T) {
	for _, class := range []string{"kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"} {
		s, output, err := parseFile("zookeeper.connect=a:1\nauthorizer.class.name=" + class)
		if err != nil || !s.HasAuthorizer() || !strings.Contains(output, "ACLs in ZooKeeper are not read") {
			t.Errorf("%s: got error %v and %.200s", class, err, output)
		}
		if _, _, err := parseFile("authorizer.class.name=" + class); err == nil {
			t.Errorf("%s is accepted without zookeeper.connect", class)
		}
	}
}

func TestSecretsAreNeverPrinted(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nMIGHAgEAMBMGhunter2+/\nhunter2\nhunter2w==\n-----END PRIVATE KEY-----"
	for text, want := range map[string]string{
		"ssl.keystore.key=" + key:                                           "f that have no effect: line 2, line 3, line 4, line 5",
		"ssl.keystore.location=" + strings.ReplaceAll(key, "\n", `\n`):      "ssl.keystore.location (f line 1) contains a private key",
		"num.partitions=" + strings.ReplaceAll(key, "\n", `\n`):             "num.partitions (f line 1) contains a private key",
		"admin.password=\neyJhbGciOiJ.hunter2.c2ln":                         "line 2",
		jwksURLConfig + "=https://ann:hunter2@example.com/keys":             "https://[hidden]@example.com/keys",
		jwksURLConfig + "=https://ann:a@/?hunter2@example.com/keys":         "https://[hidden]",
		jwksURLConfig + "=https://example.com/keys?key=hunter2":             "https://example.com/keys?[hidden]",
		jwksURLConfig + "=https://example.com/keys?user=a@b&key=hunter2":    "https://[hidden]",
		"remote.log.storage.s3.endpoint=ann:hunter2@example.com":            "[hidden]@example.com",
		"sasl.oauthbearer.token.endpoint.url=https://a:hunter2@example.com": "",
	} {
		s, output, _ := parseFile(text)
		if strings.Contains(output, "hunter2") || !strings.Contains(output, want) {
			t.Errorf("%q: want %q and no secret, got %.300s", text, want, output)
		}
		if s == nil {
			continue
		}
		for _, d := range append(s.Describe(), s.DescribeIgnored()...) {
			if strings.Contains(d.Value, "hunter2") && !d.IsSensitive && !d.Type.IsSecret() {
				t.Errorf("%q: DescribeConfigs reveals %s", text, d.Name)
			}
		}
	}
	if got := Redact(ResourceBroker, "listener.name.a."+jwksURLConfig, "https://a:hunter2@b"); got != "https://[hidden]@b" {
		t.Errorf("Redact: got %s", got)
	}
	if err := Defaults().CheckDynamicRestriction("1", "listener.name.a.ssl.keystore.location", key); err == nil {
		t.Error("AlterConfigs accepts a private key as a location")
	}
	if _, err := oauthLogin("https://a:hunter2@b"); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("token endpoint: got %v", err)
	}
}

func TestLargePropertiesFile(t *testing.T) {
	var text strings.Builder
	for i := range maxProperties {
		fmt.Fprintf(&text, "my.plugin.%d=1\n", i)
	}
	if _, output, err := parseFile(text.String()); err != nil || !strings.Contains(output, fmt.Sprintf("my.plugin.49, and %d more]", maxProperties-50)) {
		t.Errorf("unknown configs up to the limit: got %v and %.100s", err, output)
	}
	if _, output, _ := parseFile(text.String() + "a=1"); !strings.HasSuffix(output, fmt.Sprintf("more than %d properties", maxProperties)) {
		t.Errorf("one property too many: got %.100s", output)
	}
	continued := "a=" + strings.Repeat("b\\\n", 10_000)
	if n := testing.AllocsPerRun(1, func() { _, _ = Properties("f", continued) }); n > 100 {
		t.Errorf("allocations for 10,000 continuation lines: got %v, want at most 100", n)
	}
}
