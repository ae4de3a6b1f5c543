package start

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestRealBroker starts a real broker, checks that others cannot take its port or directory, and
// restarts it.
func TestRealBroker(t *testing.T) {
	dir := t.TempDir()
	ready, data := filepath.Join(dir, "ready"), filepath.Join(dir, "data")
	for range 2 {
		first, stop, ended := newTestProgram(), make(chan struct{}), make(chan int)
		isReady := make(chan struct{})
		first.NotifyStop = func() (<-chan struct{}, func()) { return stop, func() {} }
		first.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
			announce := s.OnReady
			s.OnReady = func(b BrokerInfo) error {
				err := announce(b)
				close(isReady)
				return err
			}
			return Serve(s, stop)
		}
		go func() {
			ended <- first.Run([]string{"start", "--listen", "localhost:0", "--data", data, "--ready-file", ready})
		}()
		select {
		case <-isReady:
		case code := <-ended:
			t.Fatalf("exit %d: %s", code, first.Err.String())
		}
		written, err := os.ReadFile(ready)
		if err != nil {
			t.Fatal(err)
		}
		address := strings.TrimSpace(string(written))
		connection, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatalf("the address of the ready file is not listened on: %v", err)
		}
		_ = connection.Close()
		assertStartFails(t, "another program is listening there", "--listen", address, "--data", filepath.Join(dir, "other"))
		assertStartFails(t, "another broker is running in "+data, "--listen", "localhost:0", "--data", data)
		assertStartFails(t, ready+" is not a directory", "--listen", "localhost:0", "--data", filepath.Join(ready, "below"))
		assertStartFails(t, "could not write the ready file", "--listen", "localhost:0", "--data", filepath.Join(dir, "third"),
			"--ready-file", filepath.Join(dir, "none", "ready"))
		close(stop)
		if code := <-ended; code != 0 || first.Err.LastLine() != "stopped" {
			t.Fatalf("exit %d: %s", code, first.Err.String())
		}
	}
}

// assertStartFails checks that a real broker fails to start with the given reason.
func assertStartFails(t *testing.T, reason string, flags ...string) {
	t.Helper()
	p := newTestProgram()
	p.Serve = Serve
	if code := p.Run(append([]string{"start"}, flags...)); code != 1 || !strings.Contains(p.Err.LastLine(), reason) {
		t.Errorf("%v: exit %d, %s\nwant the reason: %s", flags, code, p.Err.LastLine(), reason)
	}
}
