package chaos

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/cmd/barnabas/internal/client"
)

const stateDirEnv = "BARNABAS_STATE_DIR"

func (r *seedRun) stateDir() string { return filepath.Join(r.dir, "state") }

// environment returns the variables of the program and of the user's commands.
func (r *seedRun) environment(brokers []string) []string {
	addresses := strings.Join(brokers, ",")
	all := append(slices.Clone(r.p.Environ),
		client.BootstrapServerEnv+"="+addresses, "KAFKA_BOOTSTRAP_SERVERS="+addresses, stateDirEnv+"="+r.stateDir())
	if r.registry != nil {
		all = append(all, "SCHEMA_REGISTRY_URL="+r.registry.URL)
	}
	return all
}

// resetState prepares what the service keeps outside the cluster.
func (r *seedRun) resetState() error {
	if err := os.Mkdir(r.stateDir(), 0o700); err != nil {
		return err
	}
	if r.setupCommand != "" {
		r.setStatus("running --setup")
		if err := r.runShell(shellCall{flag: "setup", command: r.setupCommand}); err != nil {
			return err
		}
	}
	return r.checkNoOutputs()
}

const freshStateAdvice = "every run feeds the same IDs, so reset the service's state with --setup, or keep it in $" + stateDirEnv
