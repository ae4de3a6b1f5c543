package chaos

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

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
	instances []*clustertest.Instance
	processes atomic.Int64 // that have started

	mu   sync.Mutex
	tail []string // the last lines of output
	exit error    // the first exit of a process
}

const instancePrefix = "instance-"

func instanceName(number int) string { return fmt.Sprint(instancePrefix, number) }

func startService(r *seedRun, c *clustertest.Cluster) *service {
	s := &service{}
	for n := 1; n <= r.instances; n++ {
		s.instances = append(s.instances, c.Start(instanceName(n), func(_ context.Context, p *clustertest.Process) error {
			s.processes.Add(1)
			output := &processOutput{service: s, process: p, isUnlimited: r.isVerbose}
			cmd := exec.Command(r.program[0], r.program[1:]...)
			cmd.Stdout, cmd.Stderr = output, output
			cmd.Env = append(r.environment(p.Addresses()), "BARNABAS_INSTANCE="+p.Name())
			err := cmp.Or(p.Exec(cmd), errors.New("exit status 0"))
			output.endLine()
			s.mu.Lock()
			defer s.mu.Unlock()
			s.exit = cmp.Or(s.exit, err)
			return err
		}))
	}
	return s
}

func (s *service) firstExit() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.exit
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

// describeOutput returns the program's last lines, as the end of a message.
func (s *service) describeOutput() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tail) == 0 {
		return "\nThe program has printed nothing."
	}
	return "\nThe program's last output:\n" + indent(strings.Join(s.tail, "\n"))
}

// processOutput splits the stdout and stderr of a process into lines.
type processOutput struct {
	service     *service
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
	line := printableLine(string(o.line))
	if o.line = o.line[:0]; line == "" {
		return
	}
	if o.lines++; o.lines <= maxLoggedLines || o.isUnlimited {
		o.process.Logf("%s", line)
	} else if o.lines == maxLoggedLines+1 {
		o.process.Logf("(further output is omitted; --verbose keeps it)")
	}
	s := o.service
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tail = append(s.tail[max(0, len(s.tail)-maxTailLines+1):], o.process.Name()+": "+line)
}
