//go:build e2e

package e2e

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestRealStartThatFails checks the exit code and the error message of each failed start.
func TestRealStartThatFails(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir)
	file := writeConfig(t, "num.partitions=x\n")
	for _, c := range []struct {
		name string
		args []string
		code int
		want []string // substrings of the last line before "see: …"
	}{
		{"taken port", []string{"--listen", b.address(), "--data", t.TempDir()}, 1, []string{b.address(), "in use", "another program is listening there"}},
		{"folder in use", []string{"--listen", "localhost:0", "--data", dir}, 1, []string{dir, "another broker is running in"}},
		{"a file as folder", []string{"--listen", "localhost:0", "--data", file}, 1, []string{file, "is not a directory"}},
		{"folder below a file", []string{"--listen", "localhost:0", "--data", filepath.Join(file, "data")}, 1, []string{file, "is not a directory"}},
		{"address of another machine", []string{"--listen", "192.0.2.1:0", "--data", t.TempDir()}, 1, []string{"192.0.2.1"}},
		{"no such file of settings", []string{"--config", file + ".absent"}, 1, []string{file + ".absent"}},
		{"unknown flag", []string{"--lisen", "localhost:0"}, 2, []string{"--lisen", "--listen"}},
		{"unknown setting", []string{"--set", "log.segmnet.bytes=1"}, 2, []string{"log.segmnet.bytes", "log.segment.bytes"}},
		{"value of a setting", []string{"--set", "num.partitions=many"}, 2, []string{"num.partitions=many"}},
		{"value in the file", []string{"--config", file}, 2, []string{"num.partitions=x", file}},
		{"listener without port", []string{"--listen", "localhost"}, 2, []string{"HOST:PORT"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := startCLI(t, append([]string{"start"}, c.args...)...)
			code := p.waitExit(t)
			output := strings.Split(strings.TrimSpace(p.stderr()), "\n")
			last := output[len(output)-1]
			if code == 2 && len(output) > 1 {
				last = output[len(output)-2]
			}
			for _, want := range c.want {
				if code != c.code || !strings.Contains(last, want) {
					t.Fatalf("exit %d, want %d, with %q in the line\n%s", code, c.code, want, last)
				}
			}
			if data := p.stdout(); data != "" {
				t.Errorf("stdout has %q", data)
			}
		})
	}
	checkProduceOffset(t, b, createDefaultTopic(t, b), 0) // the running broker is unaffected
}

func createDefaultTopic(t *testing.T, b *broker) string {
	t.Helper()
	dialRaw(t, b).ensureTopic("topic")
	return "topic"
}

// TestRealStop stops a broker with SIGINT and with SIGTERM while a fetch is waiting.
func TestRealStop(t *testing.T) {
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM} {
		t.Run(signal.String(), func(t *testing.T) {
			b := startBroker(t, t.TempDir())
			r := dialRaw(t, b)
			id := r.ensureTopic("topic").TopicID
			waiting := fetchRequest("", id, 0, 10*time.Minute)
			waiting.SetVersion(18)
			r.send(waiting)
			b.signal(t, signal)
			if code := b.waitExit(t); code != 0 || !strings.HasSuffix(b.stderr(), "stopped\n") {
				t.Errorf("exit %d:\n%s", code, b.stderr())
			}
			if data := b.stdout(); data != "" {
				t.Errorf("stdout has %q", data)
			}
		})
	}
}

// The broker keeps running when its stderr is a pipe without a reader.
func TestRealStartWithAnUnreadLog(t *testing.T) {
	t.Parallel()
	path := binaryPath(t)
	reader, writer, err := os.Pipe()
	must(t, err)
	_ = reader.Close()
	defer writer.Close()
	ready := filepath.Join(t.TempDir(), "ready")
	command := exec.Command(path, "start", "--data", t.TempDir(), "--listen", "localhost:0", "--ready-file", ready)
	command.Stderr = writer
	must(t, command.Start())
	go func() {
		start := time.Now()
		for _, err := os.Stat(ready); err != nil && time.Since(start) < waitTimeout; _, err = os.Stat(ready) {
			pollSleep(start)
		}
		_ = command.Process.Signal(syscall.SIGTERM)
	}()
	if err := command.Wait(); err != nil {
		t.Error("the broker exited:", err)
	}
}

// TestRealReadyFile checks that the ready file has one line per listener, that the ports are open
// once it exists, and that a start first removes a stale ready file.
func TestRealReadyFile(t *testing.T) {
	// Not parallel: it measures startup time.
	dir := t.TempDir()
	b := startBroker(t, dir, "--listen", "127.0.0.1:0", "--listen", "localhost:0")
	if len(b.addresses) != 2 || !strings.HasPrefix(b.addresses[0], "127.0.0.1:") || !strings.HasPrefix(b.addresses[1], "localhost:") {
		t.Errorf("the ready file has %q", b.addresses)
	}
	for _, address := range b.addresses {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Errorf("ready, but: %v", err)
			continue
		}
		_ = conn.Close()
	}
	if b.startupTime > 5*time.Second {
		t.Errorf("ready after %v", b.startupTime)
	}
	t.Logf("ready in %v", b.startupTime)
	for _, word := range []string{"barnabas ", "listeners ", b.address(), "data ", dir, "file system ", "disk ", "durability ", "ready in "} {
		if !strings.Contains(b.stderr(), word) {
			t.Errorf("the log lacks %q:\n%s", word, b.stderr())
		}
	}
	// A failed start must not leave a ready file.
	requireCLI(t, exitFailed, "", "start", "--data", dir, "--listen", "localhost:0", "--ready-file", b.readyFile)
	if _, err := os.Stat(b.readyFile); !os.IsNotExist(err) {
		t.Errorf("the old ready file is still there: %v", err)
	}
}

// Kafka configs that have no effect here are each named once, in a single warning, and there are no
// other warnings.
func TestRealWarnings(t *testing.T) {
	t.Parallel()
	file := writeConfig(t, "num.io.threads=8\nqueued.max.requests=1000\nbackground.threads=3\nnum.partitions=2\nnum.io.threads=4\n")
	b := startBroker(t, t.TempDir(), "--config", file)
	warnings := slices.DeleteFunc(strings.Split(b.stderr(), "\n"), func(line string) bool { return !strings.Contains(line, "warning") })
	want := "warning: Kafka configs that have no effect here: "
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], want) {
		t.Fatalf("%q", warnings)
	}
	for _, name := range []string{"num.io.threads", "queued.max.requests", "background.threads"} {
		if strings.Count(warnings[0], name) != 1 {
			t.Errorf("%s does not appear exactly once: %s", name, warnings[0])
		}
	}
	if n := len(dialRaw(t, b).ensureTopic("topic").Partitions); n != 2 {
		t.Errorf("%d partitions, num.partitions is 2", n)
	}
}
