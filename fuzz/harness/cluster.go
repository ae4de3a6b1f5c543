package harness

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Broker is a node across its restarts.
type Broker struct {
	Options
	*Process // nil while stopped

	ID      int32
	Address string
	DataDir string // the log and the ready file have this name with a suffix
	Command []string

	past Usage // of the processes that have been stopped
}

// Set adds configs, as KEY=VALUE, for the following starts.
func (b *Broker) Set(configs ...string) {
	for _, config := range configs {
		b.Command = append(b.Command, "--set", config)
	}
}

// Start starts a process without waiting for it to be ready.
func (b *Broker) Start() (err error) {
	cmd := exec.Command(b.Command[0], b.Command[1:]...)
	// These variables would override default configs and the tuning of the garbage collector.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "BARNABAS_") || strings.HasPrefix(v, "GOGC=") || strings.HasPrefix(v, "GOMEMLIMIT=")
	})
	cmd.Env = append(cmd.Env, "XDG_STATE_HOME="+os.DevNull) // a broker would record its port in the user's home
	b.Process, err = Start(cmd, b.Options)
	return err
}

// Stop sends SIGKILL or SIGTERM and waits for the exit. After an error the process may still run.
func (b *Broker) Stop(ctx context.Context, signal syscall.Signal, timeout time.Duration) error {
	b.End(signal)
	if err := Await(ctx, b.Exited, timeout, b.Name+" has not exited"); err != nil {
		return err
	}
	b.past, b.Process = b.Usage(), nil
	return nil
}

// Usage returns the total of all the broker's processes so far.
func (b *Broker) Usage() Usage {
	if b.Process == nil {
		return b.past
	}
	return b.past.Plus(b.Process.Usage())
}

// Memory is Process.Memory, or 0 while the broker is stopped.
func (b *Broker) Memory(field string) int64 {
	if b.Process == nil {
		return 0
	}
	return b.Process.Memory(field)
}

// Cluster is a set of brokers, in the order of their IDs.
type Cluster []*Broker

// NewCluster returns n stopped brokers on loopback, each also a controller, with their files in dir.
// fail is their Options.Fail; it should cancel the context that the cluster's methods are given.
func NewCluster(binary, dir string, n int, fail func(error), configs ...string) (c Cluster, err error) {
	addresses, err := Addresses(2 * n)
	if err != nil {
		return nil, err
	}
	for i, address := range addresses[:n] {
		data := filepath.Join(dir, fmt.Sprint("broker-", i+1))
		b := &Broker{
			Options: Options{Name: fmt.Sprint("broker ", i+1), LogFile: data + ".log", ReadyFile: data + ".ready", Fail: fail},
			ID:      int32(i + 1), Address: address, DataDir: data, Command: []string{binary, "start", "--data", data},
		}
		if n == 1 {
			b.Command = append(b.Command, "--listen", address)
		} else {
			b.Set(QuorumConfigs(b.ID, address, addresses[n:])...)
		}
		b.Set(configs...)
		c = append(c, b)
	}
	return c, nil
}

// QuorumConfigs returns the configs of a broker that is also a voter. controllers has the address
// of each voter, from ID 1 on.
func QuorumConfigs(id int32, address string, controllers []string) []string {
	var voters []string
	for i, controller := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, controller))
	}
	return []string{
		fmt.Sprint("node.id=", id), fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s", address, controllers[id-1]),
		"controller.listener.names=CONTROLLER", "controller.quorum.voters=" + strings.Join(voters, ","),
	}
}

// Addresses returns the addresses of the client listeners.
func (c Cluster) Addresses() (addresses []string) {
	for _, b := range c {
		addresses = append(addresses, b.Address)
	}
	return addresses
}

// Start starts the brokers that are stopped, and waits until all are ready.
func (c Cluster) Start(ctx context.Context, timeout time.Duration) error {
	for _, b := range c {
		if b.Process == nil {
			if err := b.Start(); err != nil {
				return err
			}
		}
	}
	deadline := time.Now().Add(timeout)
	for _, b := range c {
		if _, err := b.AwaitReady(ctx, time.Until(deadline).Round(time.Second)); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	return nil
}

// Kill kills the running brokers and waits for them. Their last log lines are checked too.
func (c Cluster) Kill() {
	for _, b := range c {
		if b.Process != nil {
			b.Kill()
			b.past, b.Process = b.Usage(), nil
		}
	}
}
