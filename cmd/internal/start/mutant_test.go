package start

import (
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
)

// TestStartWithAMutant checks that only a build with mutants honors the environment variable.
func TestStartWithAMutant(t *testing.T) {
	for _, c := range []struct {
		value   string
		mutants bool
		given   mutant.ID
		code    int
		said    string
	}{
		{"ack-before-sync", true, mutant.AckBeforeSync, cli.ExitOK, "warning: mutant ack-before-sync is enabled in this broker\n"},
		{"ack-before-sync", false, mutant.None, cli.ExitOK, ""},
		{"", true, mutant.None, cli.ExitOK, ""},
		{"no-such-bug", true, mutant.None, cli.ExitUsage, `unknown mutant "no-such-bug"`},
	} {
		p := newTestProgram()
		p.HasMutants, p.Environ = c.mutants, []string{mutantEnv + "=" + c.value}
		code := p.Run([]string{"start"})
		stderr := p.Err.String()
		if code != c.code || p.enabledMutant != c.given || !strings.Contains(stderr, c.said) || c.said == "" && strings.Contains(stderr, "is enabled") {
			t.Errorf("%+v: exit %d, mutant %d\n%s", c, code, p.enabledMutant, stderr)
		}
	}
}
