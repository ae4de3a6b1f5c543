package start

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/faults"
	"barnabas/core/env"
	"barnabas/core/event"
)

// fakeServe returns a broker that becomes ready at once and then exits with err.
func fakeServe(seen *BrokerSpec, durable bool, err error) func(BrokerSpec, <-chan struct{}) error {
	return func(s BrokerSpec, _ <-chan struct{}) error {
		*seen = s
		return errors.Join(s.OnReady(BrokerInfo{
			Addresses: []string{"localhost:1234", "[::1]:5678"}, recovery: "nothing to recover", durability: "fsync",
			disk: env.DiskDescription{FileSystem: "ext4", Backend: "posix", Write: "O_DIRECT|O_DSYNC", Durable: durable},
		}), err)
	}
}

func TestStartPrintsASummary(t *testing.T) {
	ready := filepath.Join(t.TempDir(), "ready")
	if err := os.WriteFile(ready, []byte("of an earlier start\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, s := newTestProgram(), BrokerSpec{}
	serve := fakeServe(&s, true, nil)
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		if _, err := os.Stat(ready); err == nil {
			t.Error("the ready file of an earlier start must be removed while the broker is not ready")
		}
		return serve(s, stop)
	}
	code := p.Run(strings.Fields("start --data /data/b --set background.threads=3 --ready-file " + ready))
	lines := linesOfAnyPlatform(t, p.Err.String())
	want := []string{
		"warning: Kafka configs that have no effect here: background.threads",
		lines[1],
		"  listeners    localhost:1234, [::1]:5678",
		"  data         /data/b",
		"  file system  ext4",
		"  disk         posix, O_DIRECT|O_DSYNC",
		"  durability   fsync",
		"  recovery     nothing to recover",
		lines[8],
		"stopped",
		"",
	}
	if code != 0 || strings.Join(lines, "\n") != strings.Join(want, "\n") ||
		!strings.HasPrefix(lines[1], "barnabas ") || !strings.HasPrefix(lines[8], "ready in ") || p.Out.String() != "" {
		t.Errorf("exit %d, data %q\n%s", code, p.Out.String(), p.Err.String())
	}
	if got, err := os.ReadFile(ready); string(got) != "localhost:1234\n[::1]:5678\n" || err != nil {
		t.Errorf("the ready file holds %q (%v)", got, err)
	}
	if files, _ := os.ReadDir(filepath.Dir(ready)); len(files) != 1 {
		t.Error("more than the ready file is left:", files)
	}
}

// The fault API runs only with --faults, and the log warns about it.
func TestStartTakesFaults(t *testing.T) {
	home := t.TempDir()
	for _, words := range []string{"start --faults", "start"} {
		p, s := newTestProgram(), BrokerSpec{}
		p.Environ = []string{"HOME=" + home}
		found, serve := 0, fakeServe(&s, true, nil)
		p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
			all, err := faults.FindEndpoints(filepath.Join(home, ".cache/barnabas-faults"))
			if found = len(all); err != nil {
				t.Error(err)
			}
			return serve(s, stop)
		}
		code := p.Run(strings.Fields(words))
		requested := strings.Contains(words, "--faults")
		if reported := strings.Contains(p.Err.String(), "warning: fault injection is enabled"); code != cli.ExitOK || reported != requested || (found == 1) != requested || (s.Faults != nil) != requested {
			t.Errorf("%s: exit %d, %d places are found\n%s", words, code, found, p.Err.String())
		}
	}
}

// TestLogHasTimes checks that events have a timestamp, and that the lines that scripts match do
// not.
func TestLogHasTimes(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Now = func() time.Time { return time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC) }
	serve := fakeServe(&s, true, errors.New("the disk is gone"))
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		event.ReplicaRepaired.Logf(s.Log, "%s: %d bytes", "a\nb c", 7)
		return serve(s, stop)
	}
	code := p.Run(strings.Fields("start --data /data/b"))
	lines := linesOfAnyPlatform(t, p.Err.String())
	want := []string{
		lines[0], `2026-01-02T03:04:05.006Z INFO a\nb c: 7 bytes [replica.repaired partition="a\nb c" bytes=7]`,
		"  listeners    localhost:1234, [::1]:5678", "  data         /data/b", "  file system  ext4", "  disk         posix, O_DIRECT|O_DSYNC",
		"  durability   fsync", "  recovery     nothing to recover", "  time         2026-01-02T03:04:05.006Z", lines[9],
		"2026-01-02T03:04:05.006Z ERROR barnabas start: the disk is gone [process.failed]", "",
	}
	if code != cli.ExitFailure || !slices.Equal(lines, want) || !strings.HasPrefix(lines[9], "ready in ") {
		t.Errorf("exit %d\n%s", code, p.Err.String())
	}
	p.Err.Reset()
	p.Serve = func(BrokerSpec, <-chan struct{}) error { return errors.New("no folder") }
	if p.Run([]string{"start"}); p.Err.LastLine() != "barnabas start: no folder" {
		t.Error(p.Err.LastLine())
	}
}

// TestStartInJSON checks that every log line is a JSON object, including errors.
func TestStartInJSON(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	serve := fakeServe(&s, true, errors.New("the disk is gone"))
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		event.BrokerDiscovering.Logf(s.Log, "%s", "topic orders created")
		return serve(s, stop)
	}
	p.Run(strings.Fields("start --log-format json --set background.threads=3"))
	var got []string
	for line := range strings.Lines(p.Err.String()) {
		var row map[string]any
		if err := json.Unmarshal([]byte(line), &row); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		got = append(got, fmt.Sprint(row["level"], " ", row["msg"], " ", row["durability"]))
	}
	want := []string{
		"WARN Kafka configs that have no effect here: background.threads <nil>", got[1], "INFO topic orders created <nil>", got[3],
		"ERROR barnabas start: the disk is gone <nil>",
	}
	if !slices.Equal(got, want) || !strings.HasPrefix(got[3], "INFO ready in ") || !strings.HasSuffix(got[3], " fsync") {
		t.Errorf("got %q", got)
	}
}

// TestStartWarnsOfUnauthenticatedAddresses checks the warning for each unauthenticated address that is not
// loopback.
func TestStartWarnsOfUnauthenticatedAddresses(t *testing.T) {
	p := newTestProgram()
	p.Serve = func(s BrokerSpec, _ <-chan struct{}) error {
		return s.OnReady(BrokerInfo{Addresses: []string{"localhost:1", "127.0.0.2:2", "[::1]:3", ":4", "0.0.0.0:5", "host:6", "10.0.0.1:7"}, MetricsAddress: "[::]:8"})
	}
	p.Run([]string{"start"})
	var warned []string
	for line := range strings.Lines(p.Err.String()) {
		if after, found := strings.CutPrefix(line, "warning: "); found {
			warned = append(warned, strings.Fields(strings.TrimPrefix(after, "metrics at "))[0])
		}
	}
	if want := []string{":4", "0.0.0.0:5", "host:6", "10.0.0.1:7", "[::]:8"}; !slices.Equal(warned, want) {
		t.Errorf("warned of %q, want %q", warned, want)
	}
}

func TestStartInMemoryClaimsNothing(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Serve = fakeServe(&s, false, nil)
	p.Run([]string{"start"})
	if !strings.Contains(p.Err.String(), "  durability   none (memory)\n") {
		t.Error(p.Err.String())
	}
}

// TestStartSettings checks the precedence of the config sources.
func TestStartSettings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	text := "node.id=5\nnum.partitions=5\ndefault.replication.factor=5\nlisteners=SSL://:1\nlog.dirs=/file\n" +
		"listener.security.protocol.map=PLAINTEXT:SSL\ncontroller.listener.names=PLAINTEXT\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p, s := newTestProgram(), BrokerSpec{}
	p.Serve = fakeServe(&s, true, nil)
	p.Environ = []string{"TERM=dumb", "BARNABAS_NUM_PARTITIONS=6", "BARNABAS_DEFAULT_REPLICATION_FACTOR=6"}
	code := p.Run(strings.Fields("start --listen localhost:0 --listen [::1]:7 --data /flag " +
		"--set log.dirs=/set --set default.replication.factor=7 --config " + file))
	if code != 0 {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	got := fmt.Sprintln(s.Settings.Int("node.id"), s.Settings.Int("num.partitions"), s.Settings.Int("default.replication.factor"),
		s.Settings.ListenAddresses(), s.Settings.DataDir())
	if got != "5 6 7 [localhost:0 [::1]:7] /flag\n" {
		t.Error(got)
	}
}

func TestStartDefaults(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Serve = fakeServe(&s, true, nil)
	p.Run([]string{"start"})
	if got := fmt.Sprintln(s.Settings.ListenAddresses(), s.Settings.DataDir()); got != "[localhost:9092] barnabas-data\n" {
		t.Error(got)
	}
}

func TestStartThatFails(t *testing.T) {
	for _, c := range []struct {
		err  error
		want string
	}{
		{fmt.Errorf("%w: localhost:9092", env.ErrAddressInUse), "address already in use: localhost:9092: another program is listening there; stop it, or choose another port with --listen (0 for a free one)"},
		{fmt.Errorf("process 7: %w", env.ErrLocked), "process 7: locked by another process: another broker is running in /d; stop it, or choose another directory with --data"},
		{fmt.Errorf("make /d: %w", os.ErrPermission), "make /d: permission denied: give this user access to the data directory /d, or choose another with --data"},
		{
			fmt.Errorf("listen on :80: %w", &net.OpError{Op: "listen", Net: "tcp", Err: os.NewSyscallError("bind", syscall.EACCES)}),
			"listen on :80: listen tcp: bind: permission denied: ports below 1024 need privileges; choose a higher port",
		},
		{fmt.Errorf("make /d: %w", env.ErrNoSpace), "make /d: no space left on device: free up space for /d, or choose another directory with --data"},
		{errors.New("odd"), "odd"},
	} {
		p, s := newTestProgram(), BrokerSpec{}
		p.Serve = fakeServe(&s, true, c.err)
		code := p.Run([]string{"start", "--data", "/d"})
		if want := "ERROR barnabas start: " + c.want + " [process.failed]"; code != 1 || p.Err.LastLine() != want {
			t.Errorf("exit %d\n got %s\nwant %s", code, p.Err.LastLine(), want)
		}
	}
}

// --listen would drop the controller listener, so it is no remedy for a node that has one.
func TestPortInUseWithAControllerListener(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Serve = fakeServe(&s, true, env.ErrAddressInUse)
	code := p.Run([]string{
		"start", "--data", "/d", "--set", "listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
		"--set", "controller.listener.names=CONTROLLER",
	})
	if got := p.Err.LastLine(); code != 1 || !strings.Contains(got, "change the port in the config listeners") {
		t.Errorf("exit %d, last line %q", code, got)
	}
}

func TestDataDirectoryBelowAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{file, file + "/a", file + "/a/b"} {
		p, s := newTestProgram(), BrokerSpec{}
		p.Serve = fakeServe(&s, true, fmt.Errorf("make: %w", env.ErrExist))
		p.Run([]string{"start", "--data", dir})
		if want := "ERROR barnabas start: make: file exists: " + file + " is not a directory; choose another with --data [process.failed]"; p.Err.LastLine() != want {
			t.Errorf("got %s\nwant %s", p.Err.LastLine(), want)
		}
	}
}

func TestReadyFileThatCanNotBeWritten(t *testing.T) {
	p, s := newTestProgram(), BrokerSpec{}
	p.Serve = fakeServe(&s, true, nil)
	code := p.Run([]string{"start", "--ready-file", filepath.Join(t.TempDir(), "no", "ready")})
	if code != 1 || !strings.HasPrefix(p.Err.LastLine(), "ERROR barnabas start: could not write the ready file: ") {
		t.Errorf("exit %d: %s", code, p.Err.LastLine())
	}
}

// TestReadyFileLeavesNothingHalf makes the rename fail and checks that no temporary file remains.
func TestReadyFileLeavesNothingHalf(t *testing.T) {
	ready := filepath.Join(t.TempDir(), "ready")
	p, s := newTestProgram(), BrokerSpec{}
	serve := fakeServe(&s, true, nil)
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error {
		return errors.Join(os.Mkdir(ready, 0o700), serve(s, stop))
	}
	for _, want := range []string{"ERROR barnabas start: could not write the ready file: rename ", "barnabas start: the ready file " + ready + " is a directory; specify a file"} {
		code := p.Run([]string{"start", "--ready-file", ready})
		if code != 1 || !strings.HasPrefix(p.Err.LastLine(), want) {
			t.Errorf("exit %d: %s", code, p.Err.LastLine())
		}
	}
	if files, _ := os.ReadDir(filepath.Dir(ready)); len(files) != 1 {
		t.Error("more than the folder is left:", files)
	}
}

// linesOfAnyPlatform splits the output of a start, without the warning that only Linux omits.
func linesOfAnyPlatform(t *testing.T, output string) []string {
	t.Helper()
	warning := "  platform     " + runtime.GOOS + ": for development only; use Linux in production\n"
	if got, want := strings.Contains(output, warning), runtime.GOOS != "linux"; got != want {
		t.Errorf("warning about the platform: got %t, want %t", got, want)
	}
	return strings.Split(strings.Replace(output, warning, "", 1), "\n")
}
