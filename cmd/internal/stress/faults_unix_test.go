//go:build unix

package stress

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/shell"
	"barnabas/net/brokertest"
)

// onWrite returns a named pipe, and calls f once a command has written to it.
func onWrite(t *testing.T, f func()) string {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() {
		_, _ = os.ReadFile(path)
		f()
	}()
	return path
}

func TestFaultIsHealedOnEveryExit(t *testing.T) {
	broker, interrupt := brokertest.Start(t), make(chan struct{})
	for _, c := range []struct{ target, command, note string }{
		{"leader", "echo broken; exit 3", "exit status 3\nbroken"},
		{"controller", "echo >" + onWrite(t, func() { close(interrupt) }), "interrupted"},
	} {
		h := clitest.New(Command())
		h.NotifyStop = func() (<-chan struct{}, func()) { return interrupt, func() {} }
		r := runInconclusive(t, h, broker, "--workloads=producers", "--fault-interval=0s", "--fault-duration=1h", "--targets", c.target,
			"--fault", c.command, "--heal", `echo "$STRESS_TARGET $STRESS_BROKER_HOST:$STRESS_BROKER_PORT" >healed`)
		assertFileHas(t, "healed", c.target+" "+broker.Address())
		if !strings.Contains(r.Notes[0], c.note) {
			t.Errorf("notes: got %q, want %q", r.Notes, c.note)
		}
	}
}

func TestGuardHealsIfTheProcessDies(t *testing.T) {
	t.Chdir(t.TempDir())
	g, err := startGuard(`echo "$NODE" >healed`, []string{"NODE=7"})
	if err != nil {
		t.Fatal(err)
	}
	if err := g.run(shell.Command(t.Context(), "true")); err != nil {
		t.Fatal(err)
	}
	g.input.Close() // as the kernel does
	if err := g.process.Wait(); err != nil {
		t.Fatal(err)
	}
	assertFileHas(t, "healed", "7")
}
