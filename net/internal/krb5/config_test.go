package krb5

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConfigFiles(t *testing.T) {
	included := writeFile(t, "[libdefaults]\ndefault_realm = A.TEST\npermitted_enctypes = DEFAULT -aes128-cts, -aes-sha2")
	check(os.WriteFile(included+".bak", []byte("[libdefaults]\nclockskew = 1"), 0o600))
	path := writeFile(t, "includedir "+filepath.Dir(included)+`
[libdefaults]
  # clockskew = 2
  default_realm = LATER.TEST
  dns_canonicalize_hostname = fallback
  dns_lookup_kdc = no
  clockskew = 60
  default_ccache_name = FILE:/cache
[realms]
  A.TEST = {
    kdc = one.test
    auth_to_local_names = {
      root = ann
    }
    kdc = two.test:750
  }
[domain_realm]
  .b.test = B.TEST`)
	c := must(LoadConfig([]string{"KRB5_CONFIG=missing", "KAFKA_OPTS=-Xmx1g -Djava.security.krb5.conf=" + path}))
	d := c.LibDefaults
	got := fmt.Sprintln(d.DefaultRealm, d.Clockskew, d.DNSLookupKDC, d.PermittedEnctypeIDs, c.Realms[0].KDC, c.ResolveRealm("h.b.test"), c.TicketCache)
	if want := "A.TEST 1m0s false [18] [one.test:88 two.test:750] B.TEST FILE:/cache\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for text, want := range map[string]string{
		"include " + path:                              "includes itself",
		"include " + path + ".missing":                 "cannot read krb5.conf",
		"# \xE4\n[libdefaults]\ndefault_realm = \xC4":  "line 3 is not UTF-8",
		"[libdefaults]\nclockskew = soon":              "clockskew",
		"[libdefaults]\npermitted_enctypes = rc4-hmac": "no AES",
	} {
		check(os.WriteFile(path, []byte(text), 0o600))
		if _, err := LoadConfig([]string{"KRB5_CONFIG=" + path}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
