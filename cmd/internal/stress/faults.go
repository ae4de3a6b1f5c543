package stress

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/shell"
	"barnabas/cmd/internal/stress/workload"
)

// fault is one run of a pair of the user's commands.
type fault struct {
	span
	Pair   int    `json:"pair"` // from 1
	Target string `json:"target"`
	Broker int32  `json:"broker"`
}

func (f fault) String() string {
	return fmt.Sprintf("fault %d on node %d (%s)", f.Pair, f.Broker, f.Target)
}

// schedule returns the indexes of the nth fault. Both change with every fault, and each combination
// comes once in pairs*roles faults.
func schedule(n, pairs, roles int) (pair, role int) {
	period := pairs // the least common multiple
	for period%roles != 0 {
		period += pairs
	}
	return n % pairs, (n + n/period) % roles
}

// injectFaults runs until ctx ends or a fault cannot be injected. It leaves no fault active.
func (v *invocation) injectFaults(ctx context.Context, recorder *workload.Recorder, r *result) error {
	if len(v.faultCommands) == 0 {
		<-ctx.Done()
		return nil
	}
	roles := slices.DeleteFunc(slices.Clone(v.targets), func(role string) bool { return !recorder.HasRole(role) })
	if len(roles) == 0 {
		return errors.New("--targets: no running workload has a coordinator")
	}
	for workload.Sleep(ctx, v.faultInterval) {
		pair, role := schedule(len(r.Timeline), len(v.faultCommands), len(roles))
		var node workload.Node
		err := recorder.AwaitRecovery(ctx)
		if err == nil {
			node, err = recorder.Locate(ctx, roles[role])
		}
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return fmt.Errorf("cannot start a fault on the %s: %w", roles[role], err)
		}
		environ, err := v.environment(roles[role], node)
		if err != nil {
			return err
		}
		f := fault{span{From: time.Since(r.Began).Seconds()}, pair + 1, roles[role], node.ID}
		v.logf("%.0fs: %v", f.From, f)
		err = v.inject(ctx, pair, environ, r)
		f.To = time.Since(r.Began).Seconds()
		r.Timeline = append(r.Timeline, f)
		r.Faults[f.Target]++
		if err != nil {
			return fmt.Errorf("%v: %w", f, err)
		}
	}
	if len(r.Timeline) < len(v.faultCommands) {
		return fmt.Errorf("fault %d was never injected; raise --duration", len(r.Timeline)+1)
	}
	return nil
}

// validHost also protects commands that do not quote the variable, or that pass it on to ssh.
var validHost = regexp.MustCompile(`^([a-zA-Z0-9_:][a-zA-Z0-9_:.-]*)?$`)

// environment avoids the prefix BARNABAS_, which a broker that a command starts would take for configs.
func (v *invocation) environment(role string, node workload.Node) ([]string, error) {
	if !validHost.MatchString(node.Host) {
		return nil, fmt.Errorf("node %d advertises %q, which is not a host name or an IP address", node.ID, node.Host)
	}
	return append(slices.Clone(v.p.Environ), "STRESS_TARGET="+role, "STRESS_PREFIX="+v.options.Prefix,
		fmt.Sprint("STRESS_BROKER_ID=", node.ID), "STRESS_BROKER_HOST="+node.Host,
		fmt.Sprint("STRESS_BROKER_PORT=", node.Port)), nil
}

// inject also heals a fault whose command has failed, because that command may have had an effect.
func (v *invocation) inject(ctx context.Context, pair int, environ []string, r *result) error {
	g, err := startGuard(v.healCommands[pair], environ)
	if err != nil {
		return err
	}
	err = v.runCommand(g, "--fault", v.faultCommands[pair], environ)
	if err == nil {
		workload.Sleep(ctx, v.faultDuration)
	}
	if healErr := v.runCommand(g, "--heal", v.healCommands[pair], environ); healErr != nil {
		v.logf("warning: --heal has failed, so the fault may still be active")
		err, r.isUnhealed = errors.Join(err, healErr), true
	}
	g.dismiss() // not deferred: after a panic, the guard must heal the fault
	return err
}

// runCommand is not interrupted by Ctrl-C: a remote command could outlive its ssh client, and take
// effect after the heal. The output goes to a file, since a pipe would break under a broker that the
// command has started in the background.
func (v *invocation) runCommand(g *guard, flag, command string, environ []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), v.options.Timeout)
	defer cancel()
	cmd := shell.Command(ctx, command)
	cmd.Env = environ
	output, err := os.CreateTemp("", "barnabas-stress-")
	if err == nil { // a full disk must not prevent a heal
		defer os.Remove(output.Name())
		defer output.Close()
		cmd.Stdout, cmd.Stderr = output, output
	}
	if err = g.run(cmd); err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s has not finished within %v; see --timeout", flag, v.options.Timeout)
	}
	var tail shell.Tail
	if info, err := output.Stat(); err == nil {
		_, _ = io.Copy(&tail, io.NewSectionReader(output, 0, info.Size()))
	}
	return errors.New(strings.TrimSpace(fmt.Sprintf("%s has failed: %v\n%s", flag, err, &tail)))
}
