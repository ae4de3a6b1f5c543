package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/core/config"
)

const (
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	envProvider = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
)

// saveAsUTF16 writes ASCII text as Windows PowerShell does, and returns the path.
func saveAsUTF16(t *testing.T, text string) string {
	t.Helper()
	file := []byte{0xFF, 0xFE}
	for _, c := range []byte(strings.ReplaceAll(text, "\n", "\r\n")) {
		file = append(file, c, 0)
	}
	path := filepath.Join(t.TempDir(), "saved")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestBrokerSecretsFromProvidersAndFiles(t *testing.T) {
	p := newTrial()
	p.environ = []string{
		"SECRET=hunter2",
		"KAFKA_OPTS=-Xmx1g -Djava.security.auth.login.config=" + saveAsUTF16(t, "KafkaServer {\n"+plainModule+" required user_bob=hunter2;\n};\n"),
	}
	file := saveAsUTF16(t, envProvider+"listeners=A://:1,B://:2\nlistener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT\n"+
		"sasl.enabled.mechanisms=PLAIN\nbroker.rack=${env:SECRET}\n"+
		"listener.name.a.plain.sasl.jaas.config="+plainModule+` required user_ann="${env:SECRET}";`)
	settings, warnings, _ := p.settings(startPath, startFlags{config: file, set: []string{"admin.password.file=" + saveAsUTF16(t, "hunter2\n")}})
	if settings == nil || len(warnings) > 0 {
		t.Fatal(p.talk.String(), warnings)
	}
	const want = "[{admin hunter2 } {ann hunter2 PLAIN}] [{admin hunter2 } {bob hunter2 PLAIN}]"
	if got := fmt.Sprint(settings.Users("A"), settings.Users("B")); got != want {
		t.Errorf("users: got %s, want %s", got, want)
	}
	if code := p.guarded([]string{"config", "show", "--origin", "--config", file}); code != 0 || strings.Contains(p.out.String()+p.talk.String(), "hunter2") {
		t.Errorf("config show: exit %d\n%s%s", code, p.out.String(), p.talk.String())
	}
}

func TestUnreadSecurityVariablesAreNamed(t *testing.T) {
	p := newTrial()
	p.environ = []string{"KAFKA_CFG_LISTENERS=SSL://:1", "KAFKA_CLIENT_USERS=ann", "KAFKA_OPTS=-Djava.security.auth.login.config=/missing.conf"}
	_, warnings, _ := p.settings(startPath, startFlags{})
	for _, want := range []string{"KAFKA_CFG_LISTENERS", "KAFKA_CLIENT_USERS", "/missing.conf"} {
		if !strings.Contains(fmt.Sprint(warnings), want) {
			t.Errorf("warnings %q lack %s", warnings, want)
		}
	}
}

func TestCommandConfigCredentials(t *testing.T) {
	const plain = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	jaasFile := saveAsUTF16(t, "KafkaClient { "+plainModule+" required username=ann password=hunter2; };")
	environ := []string{"SECRET=hunter2", "KAFKA_OPTS=-Djava.security.auth.login.config=" + jaasFile}
	for text, wantErr := range map[string]string{
		plain: "",
		plain + envProvider + "sasl.jaas.config=" + plainModule + ` required /* me */ username=ann password="${env:SECRET}" serviceName=k;`: "",
		plain + "sasl.jaas.config=" + plainModule + ` required username=ann password="${env:SECRET}";`:                                      "not declared",
		"security.protocol=SSL\nssl.ca.location=ca.crt":                                                                                     "ssl.truststore.location instead of ssl.ca.location",
		"security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=PLAIN":                                                                           "sasl.mechanism instead of sasl.mechanisms",
	} {
		s, err := readSecurity(saveAsUTF16(t, text), environ)
		if (err == nil) != (wantErr == "") || !strings.Contains(fmt.Sprint(err), wantErr) {
			t.Errorf("%s: got %v, want %q", text, err, wantErr)
		} else if err == nil && *s.login != (config.Login{Mechanism: "PLAIN", User: "ann", Password: "hunter2"}) {
			t.Errorf("%s: got %+v", text, s.login)
		}
	}
}
