package config

import (
	"reflect"
	"strings"
	"testing"
)

func TestJAASTextsAreRead(t *testing.T) {
	const scram, plain = "org.apache.kafka.common.security.scram.ScramLoginModule", "org.apache.kafka.common.security.plain.PlainLoginModule"
	for _, c := range []struct {
		text string
		want []jaasOption
	}{
		{scram + ` required username="admin" password="a=b;c \"d\" \\";`, []jaasOption{{"username", "admin"}, {"password", `a=b;c "d" \`}}},
		{plain + " required\n  username=admin\n  password='x y'\n  user_admin='x y'\n  user_alice=\"2\" ;", []jaasOption{
			{"username", "admin"}, {"password", "x y"}, {"user_admin", "x y"}, {"user_alice", "2"},
		}},
		{scram + " required;", nil},
		{scram + ` required username=";" password="=";`, []jaasOption{{"username", ";"}, {"password", "="}}},
	} {
		m, err := readJAAS(c.text)
		if err != nil || !reflect.DeepEqual(m.options, c.want) {
			t.Errorf("%s: %q, %v; want %q", c.text, m.options, err, c.want)
		}
	}
}

func TestUnsupportedJAASConfigsAreRejected(t *testing.T) {
	const scram, plain = "org.apache.kafka.common.security.scram.ScramLoginModule", "org.apache.kafka.common.security.plain.PlainLoginModule"
	for text, want := range map[string]string{
		"":                                        "semicolon",
		scram + ` required username="hush"`:       "semicolon",
		scram + ` username="hush";`:               "lacks the control flag required",
		scram + ` required username="hush;`:       "quote",
		scram + ` required username;`:             "name=",
		scram + ` required tokenauth="true";`:     "tokenauth",
		plain + ` required user_alice="hush";`:    "names the class",
		`com.acme.Login required a="hush";`:       "com.acme.Login",
		scram + ` required a="1"; ` + plain + `;`: "more than one",
	} {
		m, err := readJAAS(text)
		if err == nil {
			_, err = m.restrictTo("SCRAM-SHA-256")
		}
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: %v, want %q and no password", text, err, want)
		}
	}
}

func FuzzJAAS(f *testing.F) {
	f.Add(`a required b="c\"";`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = readJAAS(text)
		_, _ = readJAASFile(text)
	})
}

func TestQuotedEscapesAreJavas(t *testing.T) {
	for quoted, want := range map[string]string{
		`\101\1011`: "AA1", `\344`: "ä", `\400`: " 0", `\0\18`: "\x00\x018", `\a\b\f\n\r\t\v`: "\a\b\f\n\r\t\v", `\"\\\x\ä`: `"\xä`,
	} {
		login, err := ClientLogin(map[string]string{
			"sasl.mechanism": "PLAIN", "sasl.jaas.config": plainModule + ` required username="a" password="` + quoted + `";`,
		})
		if err != nil || login.Password != want {
			t.Errorf("%s: got %+v and error %v, want the password %q", quoted, login, err, want)
		}
	}
}
