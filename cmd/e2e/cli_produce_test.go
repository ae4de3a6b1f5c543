//go:build e2e

package e2e

import (
	"errors"
	"os/exec"
	"strings"
	"testing"
)

// TestRealProduceIntoClosedPipe emulates `produce | head -1`. All lines must still be sent.
func TestRealProduceIntoClosedPipe(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	path := binaryPath(t)
	const count = 50_000 // enough for the output to overflow a pipe
	var stderr strings.Builder
	command := exec.Command(path, "produce", "topic", "-b", b.address())
	command.Stdin, command.Stderr = strings.NewReader(strings.Repeat("line\n", count)), &stderr
	out, err := command.StdoutPipe()
	must(t, errors.Join(err, command.Start()))
	_, err = out.Read(make([]byte, 1))
	must(t, errors.Join(err, out.Close()))
	_ = command.Wait()
	if code := command.ProcessState.ExitCode(); code != 1 || !strings.Contains(stderr.String(), "though 50000 records were acknowledged: ") {
		t.Errorf("exit %d: %s", code, stderr.String())
	}
	if end := endOffset(t, b, "topic"); end != count {
		t.Errorf("stored records: got %d, want %d", end, count)
	}
}
