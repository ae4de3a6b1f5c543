package config

import (
	"strings"
	"testing"
)

// A user who migrates a secured broker gets a separate warning if it is not secured here.
func TestAStartWarnsWhereKafkaWouldBeClosed(t *testing.T) {
	const plain = "listeners=PLAINTEXT://localhost:0"
	for _, c := range []struct {
		given []string
		want  string // prefix of the warning; "" for none
	}{
		{[]string{authorizerConfig + "=" + StandardAuthorizer, "super.users=User:admin", "num.io.threads=3"}, ""},
		{[]string{"sasl.enabled.mechanisms=PLAIN"}, "sasl.enabled.mechanisms has no effect on security"},
		{[]string{"listener.name.outside.ssl.keystore.location=/a"}, "listener.name.outside.ssl.keystore.location has no effect"},
		{[]string{"listener.name.outside.plain.sasl.jaas.config=a", "ssl.client.auth=required"}, "listener.name.outside.plain.sasl.jaas.config has no effect"},
		// A flag overrides the file.
		{[]string{"listeners=SSL://:9093,PLAINTEXT://:9092", plain}, "listener SSL has no effect on security"},
		{[]string{"listeners=SSL://:9093", "ssl.client.auth=required", plain}, "listener SSL, ssl.client.auth have no effect"},
		{
			[]string{"listener.security.protocol.map=OUTSIDE:SASL_SSL", "listeners=outside://:9093", "listener.security.protocol.map=PLAINTEXT:PLAINTEXT", plain},
			"listener OUTSIDE has no effect",
		},
		// Kafka's sample file maps protocols that no listener uses.
		{[]string{"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL", plain}, ""},
		{[]string{"listener.name.ssl.max.connections=3"}, ""},
	} {
		_, warnings, err := Parse(pairs(c.given...))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, w := range warnings {
			if strings.HasSuffix(string(w), insecureNotice) {
				got += string(w)
			}
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v:\n got %q\nwant %q…", c.given, got, c.want)
		}
	}
}
