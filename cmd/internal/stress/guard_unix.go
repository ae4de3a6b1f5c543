//go:build unix

package stress

import (
	"fmt"
	"io"
	"os/exec"
	"syscall"
)

// guardScript reads the process group of the running command, an empty line when that command has
// ended, and finally "healed". If its input ends earlier, this process has died.
const guardScript = `trap : HUP INT TERM
group=
while read -r line; do
	[ "$line" = healed ] && exit
	group=$line
done
[ -z "$group" ] || kill -s KILL -- "-$group"
exec /bin/sh -c "$1"`

// guard is a process in its own session that heals a fault if this process dies, even by SIGKILL.
type guard struct {
	process *exec.Cmd
	input   io.WriteCloser
}

func startGuard(heal string, environ []string) (*guard, error) {
	process := exec.Command("/bin/sh", "-c", guardScript, "barnabas-stress-guard", heal)
	process.Env, process.SysProcAttr = environ, &syscall.SysProcAttr{Setsid: true}
	input, err := process.StdinPipe()
	if err != nil {
		return nil, err
	}
	return &guard{process, input}, process.Start()
}

// run runs a command, which the guard would kill before it heals.
func (g *guard) run(cmd *exec.Cmd) error {
	if err := cmd.Start(); err != nil {
		return err
	}
	fmt.Fprintln(g.input, cmd.Process.Pid)
	defer fmt.Fprintln(g.input)
	return cmd.Wait()
}

func (g *guard) dismiss() {
	fmt.Fprintln(g.input, "healed")
	_ = g.process.Wait()
}
