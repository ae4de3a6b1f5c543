//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"barnabas/fuzz/harness"
)

// trial is one run of a suite at one size.
type trial struct {
	ctx     context.Context
	size    int
	dir     string
	timeout time.Duration
	env     []string
	brokers []*broker // those that run
	closers []func()  // of the fixtures' connections
}

// result is the outcome of a row at one size.
type result struct {
	cost
	peer *cost // nil if none ran
	err  error
}

// runTrial returns a result for each row. It fails if a step that the rows depend on fails.
func runTrial(ctx context.Context, o *options, s suite, size int, peers []string) (results []result, err error) {
	t := &trial{ctx: ctx, size: size, dir: filepath.Join(o.dir, "trial"), timeout: o.timeout}
	// The user's variables could point a command at a real cluster.
	t.env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "BARNABAS_") })
	t.env = append(t.env, fmt.Sprint("N=", size), "PATH="+filepath.Join(o.dir, "bin")+":"+os.Getenv("PATH"),
		"XDG_STATE_HOME=/dev/null", "TMPDIR="+t.dir)
	if err := os.Mkdir(t.dir, 0o755); err != nil {
		return nil, err
	}
	defer t.close()
	if err := t.startBrokers(s.brokers); err != nil {
		return nil, err
	}
	if s.prepare != nil {
		if err := s.prepare(t); err != nil {
			return nil, err
		}
	}
	for _, r := range s.rows {
		result := t.runRow(r, peers)
		if result.err != nil && (r.name == "" || r.isNeeded || ctx.Err() != nil) {
			return nil, result.err
		}
		results = append(results, result)
	}
	return results, nil
}

func (t *trial) close() {
	for _, closer := range t.closers {
		closer()
	}
	for _, b := range t.brokers {
		b.Kill()
	}
	_ = os.RemoveAll(t.dir) // a failure fails the next trial
}

func (t *trial) runRow(r row, peers []string) (out result) {
	if r.isOffline {
		out.err = t.stopBrokers()
	}
	if out.err == nil && r.setup != "" {
		_, out.err = t.execute(row{line: r.setup})
	}
	if out.err == nil && r.line != "" {
		out.cost, out.err = t.measure(r)
	}
	if out.err == nil && slices.Contains(peers, r.peerProgram()) {
		out.peer = new(cost)
		*out.peer, out.err = t.measure(row{line: r.peer, printsAll: r.printsAll})
	}
	return out
}

func (r row) peerProgram() string {
	program, _, _ := strings.Cut(r.peer, " ")
	return program
}

func (t *trial) path(name string) string { return filepath.Join(t.dir, name) }

// shell returns a command that runs a line in a process group of its own.
func (t *trial) shell(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", "-ec", line)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = t.dir, t.env, harness.ChildAttributes()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

var urlPattern = regexp.MustCompile(`http://\S+`)

// execute runs the line of a row with its stdout in the file "out", and then waits as the row says.
func (t *trial) execute(r row) (*os.ProcessState, error) {
	ctx, cancel := context.WithTimeout(t.ctx, t.timeout)
	defer cancel()
	out, err := os.Create(t.path("out"))
	if err != nil {
		return nil, err
	}
	defer out.Close()
	var stderr bytes.Buffer
	cmd := t.shell(ctx, r.line)
	cmd.Stdout, cmd.Stderr = out, &stderr
	if r.visit == nil {
		err = cmd.Run()
	} else {
		err = t.serve(cmd, r.visit)
	}
	if err == nil && r.await != nil {
		err = r.await(t)
	}
	if err != nil {
		stdout, _ := os.ReadFile(out.Name()) // only for the message
		return nil, fmt.Errorf("%s: %w\n%s%s", r.line, errors.Join(err, ctx.Err()), tail(stdout), tail(stderr.Bytes()))
	}
	return cmd.ProcessState, nil
}

// serve starts a server, visits the first URL that it prints, and stops it.
func (t *trial) serve(cmd *exec.Cmd, visit func(*trial, string) error) error {
	cmd.Args[len(cmd.Args)-1] = "exec " + cmd.Args[len(cmd.Args)-1] // so that the signal reaches the server
	cmd.Stdout = nil
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = errors.New("the server has printed no URL")
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if url := urlPattern.FindString(lines.Text()); url != "" {
			err = visit(t, url)
			break
		}
	}
	_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports an earlier exit
	return errors.Join(err, cmd.Wait())
}

func tail(text []byte) []byte { return text[max(0, len(text)-600):] }
