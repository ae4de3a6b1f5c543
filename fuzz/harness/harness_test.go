package harness

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// Other processes call the same reserve, and the kernel treats their sockets like this one's.
func TestPortsStayReserved(t *testing.T) {
	addresses, err := Addresses(3)
	if err != nil || len(addresses) != 3 {
		t.Fatalf("got %v, %v; want three addresses", addresses, err)
	}
	for _, address := range addresses {
		if reserve(address) == nil {
			t.Errorf("%s was reserved twice", address)
		}
		listener, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		listener.Close()
	}
}

func TestIsAlarming(t *testing.T) {
	for line, want := range map[string]bool{
		"12:00 ERROR t-0 restarts empty [controller.partition_emptied partition=t-0]": true,
		`{"level":"ERROR","msg":"t-0 restarts empty"}`:                                true,
		"12:00 ERROR no leader for t-0 [controller.awaiting_logs broker=1]":           false,
		"12:00 ERROR t-0 is corrupt [tier.read_error partition=t-0]":                  true,
		"12:00 INFO verified t-0 [storage.scrub corrupt=0]":                           false,
		"replica of t-0 is told to cut below its high watermark":                      true,
	} {
		if got := IsAlarming(line); got != want {
			t.Errorf("%q: got %t, want %t", line, got, want)
		}
	}
}

// TestClusterReportsFailures starts and stops a fake broker, whose ready file is in $ready.
func TestClusterReportsFailures(t *testing.T) {
	const serve = `trap 'exit $code' TERM; echo x >"$ready.new"; mv "$ready.new" "$ready"; while :; do sleep 0.01; done`
	for script, want := range map[string]string{
		"code=0; echo 'ready in 1ms'; " + serve: "<nil>",
		"code=3; " + serve:                      "broker 1 exited unexpectedly (exit status 3)",
		"echo 'port in use'; exit 1":            `(exit status 1); last line: "port in use"`,
		`printf x >"$ready"; exec sleep 600`:    "incomplete ready file",

		"echo 'MISSING: expected'; " + serve:                   "<nil>",
		"printf 'DATA '; sleep 0.2; echo LOSS; exec sleep 600": `broker 1 logged: "DATA LOSS"`,
	} {
		dir := t.TempDir()
		ctx, fail := context.WithCancelCause(t.Context())
		c, err := NewCluster("sh", dir, 1, fail)
		if err != nil {
			t.Fatal(err)
		}
		c[0].Command = []string{"sh", "-c", "ready=$1; " + script} // $0 is --ready-file
		c[0].Expects = func(line string) bool { return strings.HasSuffix(line, "expected") }
		if err := os.WriteFile(filepath.Join(dir, "broker-1.log"), []byte("panic: in an earlier run\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err = c.Start(ctx, time.Minute); err == nil {
			err = c[0].Stop(ctx, syscall.SIGTERM, time.Minute)
		}
		if c.Kill(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", script, err, want)
		}
	}
}
