//go:build e2e

package netcontract

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/net"
	"barnabas/net/host"
)

// scenarioVariable names the scenario that a child process runs in its network namespace.
const scenarioVariable = "SIMNET_CONTRACT_SCENARIO"

// It needs root, ip and nft (.ci/run network-contract). Each scenario has a network namespace of its
// own, and runs in real time, because the kernel's timers are its subject.
func TestContractOnLinux(t *testing.T) {
	var children sync.WaitGroup
	defer children.Wait()
	for _, s := range contractScenarios {
		switch os.Getenv(scenarioVariable) {
		case "":
			children.Go(func() {
				child := exec.Command(os.Args[0], "-test.run", "^TestContractOnLinux$", "-test.timeout", "1m")
				child.Env = append(os.Environ(), scenarioVariable+"="+s.name)
				child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
				if output, err := child.CombinedOutput(); err != nil {
					t.Errorf("%s: %v\n%s", s.name, err, output)
				}
			})
		case s.name:
			if got := s.outcome(newLinuxWorld(t)); got != s.linux {
				t.Errorf("got %q, want %q", got, s.linux)
			}
		}
	}
}

// linuxWorld is the contractWorld of package net. Its processes are hosts, whose end closes their
// sockets as the end of a process does.
type linuxWorld struct {
	t         *testing.T
	processes [2]*linuxProcess
}

type linuxProcess struct {
	host    *host.Host
	network *net.Network
	stop    chan struct{}
	ended   chan error
}

func newLinuxWorld(t *testing.T) *linuxWorld {
	w := &linuxWorld{t: t}
	if links := w.command("ip", "-oneline", "link", "show", "up"); links != "" {
		t.Fatalf("the network namespace is not a new one: %s", links)
	}
	w.command("ip", "link", "set", "lo", "up")
	w.command("nft", "add table ip contract")
	for side := range w.processes {
		w.command("nft", fmt.Sprintf("add chain ip contract side%d { type filter hook input priority 0; }", side))
		w.start(side)
	}
	return w
}

func (w *linuxWorld) command(name string, arguments ...string) string {
	output, err := exec.Command(name, arguments...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s %s: %v: %s", name, strings.Join(arguments, " "), err, output)
	}
	return string(output)
}

func (w *linuxWorld) start(side int) {
	p := &linuxProcess{host: host.New(host.Options{}), stop: make(chan struct{}), ended: make(chan error, 1)}
	p.network = net.New(p.host, net.Options{})
	go func() { p.ended <- p.host.Run(p.stop) }()
	w.processes[side] = p
}

func (w *linuxWorld) restart(side int) {
	close(w.processes[side].stop)
	if err := <-w.processes[side].ended; err != nil {
		w.t.Fatal(err)
	}
	w.start(side)
}

func (w *linuxWorld) run(side int, f func(env.Network)) {
	p, done := w.processes[side], make(chan struct{})
	p.host.Post(host.Call(func() {
		defer close(done)
		f(p.network)
	}), false)
	<-done
}

func (w *linuxWorld) wait(d time.Duration) { time.Sleep(d) }
func (w *linuxWorld) serverHost() string   { return "127.0.0.1" }

func (w *linuxWorld) drop(side int, isDropped bool) {
	if isDropped {
		port := []string{serverSide: "sport", clientSide: "dport"}[side]
		w.command("nft", fmt.Sprintf("add rule ip contract side%d tcp %s %d drop", side, port, contractPort))
	} else {
		w.command("nft", fmt.Sprintf("flush chain ip contract side%d", side))
	}
}
