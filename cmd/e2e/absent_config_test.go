//go:build e2e

package e2e

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestRealForgottenConfigFileKeepsTheRetention(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	startBroker(t, dir, "--config", writeConfig(t, "log.retention.hours=-1")).stop(t)
	b := startBroker(t, dir)
	for want, args := range map[string][]string{
		`log\.retention\.hours +-1 +kept from an earlier start`: {"config", "show", "--origin", "--data", dir},
		`log\.retention\.hours +-1 `:                            {"config", "describe", "log.retention.hours", "-b", b.address()},
	} {
		if stdout, stderr, _ := runCLI(t, args...); !regexp.MustCompile(want).MatchString(stdout) {
			t.Errorf("%v: got %s%s, want %s", args, stdout, stderr, want)
		}
	}
	b.stop(t)
}

func TestRealForgottenSecurityFlagsRejectTheStart(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	startBroker(t, dir, "--tls", "--acls").stop(t)
	for flags, consent := range map[string]string{"--tls": "authorization", "": "authentication,authorization"} {
		for _, command := range []string{"start", "config show"} {
			_, stderr, code := runCLI(t, append(strings.Fields(command+" --listen localhost:0 "+flags), "--data", dir)...)
			if code == 0 || !strings.Contains(stderr, "--set security.downgrade="+consent) {
				t.Errorf("%s %s: exit %d: %s", command, flags, code, stderr)
			}
		}
	}
	startBroker(t, dir, "--set", "security.downgrade=authentication,authorization").stop(t)
	startBroker(t, dir).stop(t)
}
