package start

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli/clitest"
)

func TestBrokerSecretsFromProvidersAndFiles(t *testing.T) {
	p := newTestProgram()
	p.Environ = []string{
		"SECRET=hunter2",
		"KAFKA_OPTS=-Xmx1g -Djava.security.auth.login.config=" + clitest.WriteUTF16File(t, "KafkaServer {\n"+clitest.PlainLoginModule+" required user_bob=hunter2;\n};\n"),
	}
	file := clitest.WriteUTF16File(t, clitest.EnvProviderConfig+"listeners=A://:1,B://:2\nlistener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT\n"+
		"sasl.enabled.mechanisms=PLAIN\nbroker.rack=${env:SECRET}\n"+
		"listener.name.a.plain.sasl.jaas.config="+clitest.PlainLoginModule+` required user_ann="${env:SECRET}";`)
	settings, warnings, _ := loadConfig(&p.Program, startPath, startFlags{configFile: file, set: []string{"admin.password.file=" + clitest.WriteUTF16File(t, "hunter2\n")}})
	if settings == nil || len(warnings) > 0 {
		t.Fatal(p.Err.String(), warnings)
	}
	const want = "[{admin hunter2 } {ann hunter2 PLAIN}] [{admin hunter2 } {bob hunter2 PLAIN}]"
	if got := fmt.Sprint(settings.Users("A"), settings.Users("B")); got != want {
		t.Errorf("users: got %s, want %s", got, want)
	}
	if code := p.Run([]string{"config", "show", "--origin", "--config", file}); code != 0 || strings.Contains(p.Out.String()+p.Err.String(), "hunter2") {
		t.Errorf("config show: exit %d\n%s%s", code, p.Out.String(), p.Err.String())
	}
}

func TestUnreadSecurityVariablesAreNamed(t *testing.T) {
	p := newTestProgram()
	p.Environ = []string{"KAFKA_CFG_LISTENERS=SSL://:1", "KAFKA_CLIENT_USERS=ann", "KAFKA_OPTS=-Djava.security.auth.login.config=/missing.conf"}
	_, warnings, _ := loadConfig(&p.Program, startPath, startFlags{})
	for _, want := range []string{"KAFKA_CFG_LISTENERS", "KAFKA_CLIENT_USERS", "/missing.conf"} {
		if !strings.Contains(fmt.Sprint(warnings), want) {
			t.Errorf("warnings %q lack %s", warnings, want)
		}
	}
}
