package clustertest

import (
	"errors"
	"os/exec"
	"runtime"
	"time"

	"barnabas/sim/internal/proctree"
)

// Exec runs a program as this process, and returns when it has exited. It needs real time:
//
//	c.Start("billing-1", func(_ context.Context, p *clustertest.Process) error {
//		cmd := exec.Command("./billing", "--brokers", strings.Join(p.Addresses(), ","))
//		cmd.Stdout, cmd.Stderr = p.Output(), p.Output()
//		return p.Exec(cmd)
//	})
//
// The program and its children get SIGKILL, SIGTERM or SIGSTOP when the instance is killed, stopped
// or paused. On Windows, a stop is Ctrl-Break, and a pause holds only the program's connections.
func (p *Process) Exec(cmd *exec.Cmd) error {
	if !p.instance.cluster.isRealTime() {
		p.instance.cluster.t.Errorf("clustertest: Exec needs real time; use ExploreRealTime")
		return errors.ErrUnsupported
	}
	runtime.LockOSThread() // Linux kills the program when the thread that started it ends
	defer runtime.UnlockOSThread()
	if cmd.WaitDelay == 0 {
		cmd.WaitDelay = time.Second // a child may hold the output open
	}
	tree, err := proctree.Start(cmd)
	if err != nil {
		return err
	}
	defer tree.Close()
	p.host.setPauseHandler(tree.SetPaused)
	defer p.host.setPauseHandler(nil)
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	for canceled := p.canceled; ; {
		select {
		case err := <-exited:
			return err
		case <-p.host.killed:
			tree.Kill()
			return <-exited
		case <-canceled:
			if canceled = nil; !p.host.isKilled() {
				tree.Terminate()
			}
		}
	}
}

// setPauseHandler sets the function that follows the host's pauses, including one in progress.
func (h *clientHost) setPauseHandler(handle func(paused bool)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.onPause = handle; handle != nil && h.resumed != nil {
		handle(true)
	}
}
