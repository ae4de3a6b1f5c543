package client

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/config"
)

func TestCommandConfigCredentials(t *testing.T) {
	const plain = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"
	jaasFile := clitest.WriteUTF16File(t, "KafkaClient { "+clitest.PlainLoginModule+" required username=ann password=hunter2; };")
	environ := []string{"SECRET=hunter2", "KAFKA_OPTS=-Djava.security.auth.login.config=" + jaasFile}
	for text, wantErr := range map[string]string{
		plain: "",
		plain + clitest.EnvProviderConfig + "sasl.jaas.config=" + clitest.PlainLoginModule + ` required /* me */ username=ann password="${env:SECRET}" serviceName=k;`: "",
		plain + "sasl.jaas.config=" + clitest.PlainLoginModule + ` required username=ann password="${env:SECRET}";`:                                                    "not declared",
		"security.protocol=SSL\nssl.ca.location=ca.crt":           "ssl.truststore.location instead of ssl.ca.location",
		"security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=PLAIN": "sasl.mechanism instead of sasl.mechanisms",
	} {
		s, err := LoadSecurity(clitest.WriteUTF16File(t, text), environ)
		if (err == nil) != (wantErr == "") || !strings.Contains(fmt.Sprint(err), wantErr) {
			t.Errorf("%s: got %v, want %q", text, err, wantErr)
		} else if err == nil && *s.credentials != (config.Login{Mechanism: "PLAIN", User: "ann", Password: "hunter2"}) {
			t.Errorf("%s: got %+v", text, s.credentials)
		}
	}
}
