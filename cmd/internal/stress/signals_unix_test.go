//go:build unix

package stress

import (
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/topic"
	"barnabas/net/brokertest"
)

// TestMain runs the command in a real process if the test binary is started with "stress".
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "stress" {
		os.Exit(cli.NewProgram(clitest.New(Command()).Root, false).Run(os.Args[1:]))
	}
	os.Exit(m.Run())
}

func TestRunOutlivesItsTerminal(t *testing.T) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // under nohup, the command would otherwise ignore it too
	defer signal.Stop(hangups)
	program, _ := os.Executable()
	t.Chdir(t.TempDir())
	reader, closedPipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	defer closedPipe.Close()
	broker := brokertest.Start(t)
	cmd := exec.Command(program, "stress", "-b", broker.Address(), "--duration=0", "--workloads=producers", "--fault-interval=0s",
		"--fault-duration=1h", "--fault", "kill -HUP $PPID", "--heal", "true")
	cmd.Stderr = closedPipe
	if output, err := cmd.Output(); err != nil || !strings.Contains(string(output), "the guarantees hold") {
		t.Fatalf("got the error %v, want a pass:\n%s", err, output)
	}
	assertFileHas(t, "barnabas-stress.history", "final")
	h := clitest.New(topic.Command())
	h.Dial = cli.DialTCP
	if code := h.Run([]string{"topic", "list", "-b", broker.Address()}); code != cli.ExitOK || strings.Contains(h.Out.String(), "stress") {
		t.Errorf("got exit code %d, want no topic of the run:\n%s", code, h.Out.String())
	}
}
