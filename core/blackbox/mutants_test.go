//go:build mutants

package blackbox

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"barnabas/core/mutant"
)

// mutantEnvVar is the environment variable that names the mutant to enable in this process.
const mutantEnvVar = "BARNABAS_CARRIED_MUTANT"

func TestMain(m *testing.M) {
	if e, ok := mutant.Find(os.Getenv(mutantEnvVar)); ok {
		mutant.Switch(e.ID)
	}
	os.Exit(m.Run())
}

// Each test of this package that the mutant catalog names must fail when its mutant is enabled.
func TestStoriesFindMutants(t *testing.T) {
	for _, e := range mutant.All() {
		name, ok := strings.CutPrefix(e.Test, "core ")
		if !ok {
			continue
		}
		t.Run(e.Name, func(t *testing.T) {
			t.Parallel()
			c := exec.Command(os.Args[0], "-test.run=^"+name+"$", "-test.timeout=2m")
			c.Env = append(os.Environ(), mutantEnvVar+"="+e.Name)
			if out, err := c.CombinedOutput(); err == nil || !strings.Contains(string(out), "FAIL") && !strings.Contains(string(out), "panic") {
				t.Errorf("%s does not detect the mutant (%s): %v\n%s", name, e.Origin, err, out)
			}
		})
	}
}
