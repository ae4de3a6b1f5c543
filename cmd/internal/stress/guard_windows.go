package stress

import (
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// guard keeps Ctrl-C from ending this process, or one of the user's commands, during a fault.
type guard struct{ signals chan os.Signal }

func startGuard(string, []string) (*guard, error) {
	g := &guard{make(chan os.Signal, 1)}
	signal.Notify(g.signals, os.Interrupt, syscall.SIGTERM)
	return g, nil
}

func (*guard) run(cmd *exec.Cmd) error {
	cmd.SysProcAttr.CreationFlags |= syscall.CREATE_NEW_PROCESS_GROUP
	return cmd.Run()
}

func (g *guard) dismiss() { signal.Stop(g.signals) }
