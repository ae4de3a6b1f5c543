package chaos

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/cmd/internal/client"
)

const (
	stateDirEnv     = "BARNABAS_STATE_DIR"
	instanceDirEnv  = "BARNABAS_INSTANCE_DIR"
	instancePortEnv = "BARNABAS_INSTANCE_PORT"
)

func (r *seedRun) stateDir() string { return filepath.Join(r.dir, "state") }

func (r *seedRun) instanceDir(number int) string { return filepath.Join(r.dir, instanceName(number)) }

// prepareInstances gives each instance a directory and a free port.
func (r *seedRun) prepareInstances() error {
	for n := 1; n <= r.instances; n++ {
		if err := os.Mkdir(r.instanceDir(n), 0o700); err != nil {
			return err
		}
		listener, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return err
		}
		defer listener.Close() // only after the loop, so that the ports differ
		r.ports = append(r.ports, listener.Addr().(*net.TCPAddr).Port)
	}
	return nil
}

// environment returns the variables of the program and of the user's commands.
func (r *seedRun) environment(brokers []string) []string {
	addresses := strings.Join(brokers, ",")
	all := append(slices.Clone(r.p.Environ),
		client.BootstrapServerEnv+"="+addresses, "KAFKA_BOOTSTRAP_SERVERS="+addresses, stateDirEnv+"="+r.stateDir())
	if len(r.ports) > 0 { // lets a command reach the first instance
		all = append(all, fmt.Sprint(instancePortEnv, "=", r.ports[0]))
	}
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
	if err := r.prepareInstances(); err != nil {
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

// runSeed runs a seed or a baseline. A service that keeps its state across runs may skip the IDs that
// it has seen. If the inputs are generated and each needs only an output of its own, the run is then
// repeated with new IDs, and all later runs get new ones too.
func (e *experiment) runSeed(ctx context.Context, plan runPlan) *seedRun {
	if e.needsNewIDs {
		e.source.numberOffset += e.source.total(e.duration)
	}
	r := &seedRun{experiment: e, runPlan: plan}
	earlierFaults := e.allStruck
	r.run(ctx)
	if r.isChecked() && r.parkingSign != "" {
		e.allStruck = earlierFaults // an inconclusive run covers nothing
		return r.repeatWithoutFailedSend(ctx)
	}
	needsSameIDs := e.source.file != "" || e.trustsBaseline || e.checkCommand != "" || e.outputCommand != ""
	if !r.skipsInputs || needsSameIDs || e.needsNewIDs {
		return r
	}
	e.p.Logf("warning: the service skips the baseline's IDs, so each run gets new ones, and is not compared with the baseline; "+
		"reset the service's state with --setup, or keep it in $%s", stateDirEnv)
	e.needsNewIDs = true
	return e.runSeed(ctx, plan)
}
