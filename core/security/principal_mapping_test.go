package security

import (
	"strings"
	"testing"
)

// The expected names are those that Java produces.
func TestMappingNamesClientsAsKafkaDoes(t *testing.T) {
	const duke = "CN=Duke,OU=ServiceUsers,O=Org,C=US"
	for _, c := range []struct{ rules, subject, want string }{
		{"", duke, duke},
		{"DEFAULT", duke, duke},
		{"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/,DEFAULT", duke, "Duke"},
		{"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/L , DEFAULT", duke, "duke"},
		{"RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/U", duke, "DUKE"},
		{"RULE:^CN=(.*?),OU=Nobody.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),C=(.*?)$/$1@$2/L", duke, "duke@serviceusers"},
		{"RULE:^CN=(.*?),OU=(.*?),O=(.*?)$/$1x$4/", duke, "Dukex$4"},
		{"RULE:CN=(\\w+),.*/$10/", duke, "Duke0"},
		{"RULE:CN=(\\w+),.*/a\\/$1/", duke, "a/Duke"},
		{"RULE:(.*)/x$1/", "a", "xax"}, // a second, empty match at the end
		{"RULE:^CN=(.*?),OU=Nobody.*$/$1/", duke, ErrNoRule.Error()},
		{"RULE:CN=Du/$1/", duke, ErrNoRule.Error()}, // a rule must match the whole subject
	} {
		m, err := ParsePrincipalMapper(c.rules)
		if err != nil {
			t.Fatalf("%s: %v", c.rules, err)
		}
		got, err := m.Name(c.subject)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: %s maps to %s, want %s", c.rules, c.subject, got, c.want)
		}
	}
	for _, rules := range []string{"default", "RULE:a", "RULE:a/b", "RULE:(?=a)/b/", "RULE:a/b/X", "RULE:a/b/L DEFAULT"} {
		if _, err := ParsePrincipalMapper(rules); err == nil || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s was accepted, or has a multi-line error: %v", rules, err)
		}
	}
}
