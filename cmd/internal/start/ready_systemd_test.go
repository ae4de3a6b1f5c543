package start

import (
	"net"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
)

func TestSystemdIsNotifiedOfReadiness(t *testing.T) {
	t.Chdir(t.TempDir()) // an absolute path may be too long for a socket
	const path = "notify"
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	p := newTestProgram()
	p.Environ = []string{"NOTIFY_SOCKET=" + path}
	p.Serve = func(s BrokerSpec, _ <-chan struct{}) error {
		return s.OnReady(BrokerInfo{Addresses: []string{"localhost:1"}})
	}
	if code := p.Run([]string{"start"}); code != cli.ExitOK {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	reported := make([]byte, 100)
	n, err := socket.Read(reported)
	if got := string(reported[:n]); err != nil || got != "READY=1" {
		t.Errorf("systemd is told %q, %v", got, err)
	}
}

func TestFailedSystemdNotificationIsReported(t *testing.T) {
	p := newTestProgram()
	p.Environ = []string{"NOTIFY_SOCKET=" + filepath.Join(t.TempDir(), "nobody")}
	p.Serve = func(s BrokerSpec, _ <-chan struct{}) error {
		return s.OnReady(BrokerInfo{Addresses: []string{"localhost:1"}})
	}
	if code := p.Run([]string{"start"}); code != cli.ExitFailure || !strings.Contains(p.Err.LastLine(), "could not notify systemd") {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}
