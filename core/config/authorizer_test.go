package config

import (
	"fmt"
	"strings"
	"testing"
)

// An unsupported authorizer would enforce nothing, so startup rejects it.
func TestAuthorizerConfigsAreParsedOrRejected(t *testing.T) {
	for _, c := range []struct {
		given []string
		want  string // the error, or the super users
	}{
		{[]string{authorizerConfig + "=" + StandardAuthorizer, "super.users=User:admin; User:CN=a,O=b;"}, "[User:admin User:CN=a,O=b]"},
		{[]string{authorizerConfig + "=com.example.Own"}, "the only supported authorizer is " + StandardAuthorizer},
		{[]string{"super.users=admin"}, `invalid principal "admin"; want User:NAME`},
	} {
		s, _, err := Parse(pairs(c.given...))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(s.SuperUsers())
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%v: %s, want %s", c.given, got, c.want)
		}
	}
}
