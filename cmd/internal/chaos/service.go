package chaos

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"barnabas/cmd/internal/shell"
	"barnabas/sim/clustertest"
)

// The limits of the program's output that a seed keeps.
const (
	maxLineBytes   = 1000
	maxLoggedLines = 200 // of each process; further lines only reach the tail
	maxTailLines   = 40
)

// service is the instances of the user's program.
type service struct {
	instances []*instance
	processes atomic.Int64          // that have started
	exit      atomic.Pointer[error] // describes the first exit of a process
}

// instance is one replica of the service.
type instance struct {
	*clustertest.Instance
	name      string
	processes atomic.Int64 // that have started

	mu   sync.Mutex
	tail []string // the last lines of output
}

const instancePrefix = "instance-"

func instanceName(number int) string { return fmt.Sprint(instancePrefix, number) }

func startService(r *seedRun, c *clustertest.Cluster) *service {
	s := &service{}
	for n := 1; n <= r.instances; n++ {
		i := &instance{name: instanceName(n)}
		i.Instance = c.Start(i.name, func(_ context.Context, p *clustertest.Process) error {
			s.processes.Add(1)
			err := cmp.Or(r.runProcess(i, n, p), errors.New("exit status 0"))
			exit := fmt.Errorf("the program has exited before any fault: %w%s%s", err, i.describeOutput(), r.suggestIsolation())
			s.exit.CompareAndSwap(nil, &exit)
			return err
		})
		s.instances = append(s.instances, i)
	}
	return s
}

func (r *seedRun) runProcess(i *instance, number int, p *clustertest.Process) error {
	count := i.processes.Add(1)
	output := &processOutput{instance: i, process: p, isUnlimited: r.isVerbose}
	defer output.endLine()
	cmd := exec.Command(r.program[0], r.program[1:]...)
	cmd.Stdout = output
	if r.logDir != "" {
		file, err := os.OpenFile(filepath.Join(r.logDir, i.name+".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
		if err != nil {
			return err
		}
		defer file.Close()
		fmt.Fprintf(file, "== %s, process %d\n", cmp.Or(r.label, r.name()), count)
		cmd.Stdout = io.MultiWriter(output, file)
	}
	cmd.Stderr = cmd.Stdout
	for _, address := range p.Addresses() {
		r.brokerAddresses.Store(address, nil)
	}
	cmd.Env = append(r.environment(p.Addresses()), "BARNABAS_INSTANCE="+i.name,
		instanceDirEnv+"="+r.instanceDir(number), fmt.Sprint(instancePortEnv, "=", r.ports[number-1]))
	return p.Exec(cmd)
}

// suggestIsolation returns the end of a message about an exit.
func (e *experiment) suggestIsolation() string {
	if e.instances == 1 {
		return ""
	}
	return fmt.Sprintf("\nIf the instances compete for a port or a directory, use $%s and $%s, or pass --instances 1.",
		instancePortEnv, instanceDirEnv)
}

// firstExit is meaningful only before the faults.
func (s *service) firstExit() error {
	if exit := s.exit.Load(); exit != nil {
		return *exit
	}
	return nil
}

func (s *service) activities() (all []clustertest.Activity) {
	for _, i := range s.instances {
		all = append(all, i.Activity())
	}
	return all
}

// countSenders counts the instances that have sent any of the request types.
func (s *service) countSenders(requests ...string) (count int) {
	for _, i := range s.instances {
		if slices.ContainsFunc(requests, i.HasSent) {
			count++
		}
	}
	return count
}

// countConnected counts the instances that are neither down nor still starting.
func (s *service) countConnected() (count int) {
	for _, i := range s.instances {
		if i.IsConnected() {
			count++
		}
	}
	return count
}

// describeOutput returns the last lines of each instance, as the end of a message.
func (s *service) describeOutput() (text string) {
	for _, i := range s.instances {
		text += i.describeOutput()
	}
	return text
}

func (i *instance) describeOutput() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	if len(i.tail) == 0 {
		return "\n" + i.name + " has printed nothing."
	}
	return "\nThe last output of " + i.name + ":\n" + indent(strings.Join(i.tail, "\n"))
}

// processOutput splits the stdout and stderr of a process into lines.
type processOutput struct {
	instance    *instance
	process     *clustertest.Process
	isUnlimited bool
	line        []byte
	lines       int
}

func (o *processOutput) Write(text []byte) (int, error) {
	for piece := range bytes.Lines(text) {
		if o.line = append(o.line, piece[:min(len(piece), maxLineBytes-len(o.line))]...); piece[len(piece)-1] == '\n' {
			o.endLine()
		}
	}
	return len(text), nil
}

func (o *processOutput) endLine() {
	line := shell.PrintableLine(string(o.line))
	if o.line = o.line[:0]; line == "" {
		return
	}
	if o.lines++; o.lines <= maxLoggedLines || o.isUnlimited {
		o.process.Logf("%s", line)
	} else if o.lines == maxLoggedLines+1 {
		o.process.Logf("(further output is omitted; --verbose keeps it)")
	}
	i := o.instance
	i.mu.Lock()
	defer i.mu.Unlock()
	i.tail = append(i.tail[max(0, len(i.tail)-maxTailLines+1):], line)
}
