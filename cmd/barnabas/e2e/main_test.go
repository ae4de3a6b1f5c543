package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/mutant"
)

const mainPackage = "barnabas/cmd/barnabas"

// The exit codes and names that the binary documents.
const (
	exitDone      = 0
	exitFailed    = 1
	exitUsage     = 2
	exitViolation = 6

	clientFile     = "barnabas.client.properties" // written by start --tls
	mutantVariable = "MUSEUM_MUTANT"
)

// patience is how long anything may take before a test gives up on it. It decides no test that passes.
const patience = 30 * time.Second

// binaryFolder holds what is built for all tests of the package.
var binaryFolder string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "barnabas-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	binaryFolder = dir
	m.Run()
}

// built is the program, made when the first test needs it, so that tests that don't are as fast as before. It carries
// mutants when the tests do.
var built = sync.OnceValues(func() (string, error) {
	if err := trackSources(); err != nil {
		return "", err
	}
	path := filepath.Join(binaryFolder, "barnabas.exe") // the name has to end so in one world, and may in the others
	words := []string{"build", "-o", path}
	if mutant.Available {
		words = append(words, "-tags", "mutants")
	}
	if out, err := exec.Command("go", append(words, mainPackage)...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build: %w\n%s", err, out)
	}
	return path, nil
})

// trackSources opens the source directories of the binary. The test cache records what a test
// opens but not what a subprocess reads, so without this a cached result would outlive a change
// to a package that these tests do not import.
func trackSources() error {
	const format = `{{if and .Module .Module.Main}}{{println .Module.GoMod}}{{println .Dir}}` +
		`{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	out, err := exec.Command("go", "list", "-deps", "-f", format, mainPackage).Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	for _, path := range strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }) {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		_ = file.Close()
	}
	return nil
}

// realBinary returns the path of the program, for tests that run it in processes of its own.
func realBinary(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: real processes")
	}
	path, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// process is one run of the program.
type process struct {
	command *exec.Cmd
	talk    string // the file that has its stderr
	out     string // the file that has its stdout
	ended   chan struct{}
}

// execute runs the program with these words. It is killed at the end of the test, if it still runs.
func execute(t testing.TB, words ...string) *process {
	t.Helper()
	path := realBinary(t)
	return run(t, exec.Command(path, words...))
}

// runToEnd runs the binary until it exits, and returns its output and exit code.
func runToEnd(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	p := execute(t, args...)
	code = p.code(t)
	return read(p.out), p.said(), code
}

// run is execute for a command that was made.
func run(t testing.TB, command *exec.Cmd) *process {
	t.Helper()
	folder := t.TempDir()
	p := &process{
		command: command, ended: make(chan struct{}),
		talk: filepath.Join(folder, "stderr"), out: filepath.Join(folder, "stdout"),
	}
	talk, err := os.Create(p.talk)
	out, errOut := os.Create(p.out)
	if err = errors.Join(err, errOut); err != nil {
		t.Fatal(err)
	}
	p.command.Stderr, p.command.Stdout, p.command.Dir = talk, out, folder
	if err := p.command.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = talk.Close(), out.Close() // the process has its own
	go func() {
		_ = p.command.Wait()
		close(p.ended)
	}()
	t.Cleanup(func() { p.kill() })
	return p
}

// said is its stderr so far.
func (p *process) said() string { return read(p.talk) }

func read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// kill ends the process as kill -9 does, and waits until it is gone.
func (p *process) kill() {
	_ = p.command.Process.Kill()
	<-p.ended
}

// code waits for the end of the process and returns its exit code.
func (p *process) code(t testing.TB) int {
	t.Helper()
	select {
	case <-p.ended:
	case <-time.After(patience):
		t.Fatalf("%v does not end:\n%s", p.command.Args, p.said())
	}
	return p.command.ProcessState.ExitCode()
}

// broker is a process that takes records.
type broker struct {
	*process
	addresses []string // the lines of its ready file
	ready     string   // that file
	took      time.Duration
}

// address is the first one it listens on.
func (b *broker) address() string { return b.addresses[0] }

// port is that of the first address.
func (b *broker) port() string {
	_, port, _ := strings.Cut(b.address(), "localhost:")
	return port
}

// startBroker runs barnabas start on the folder and waits until it is ready. It listens on a free port of localhost,
// unless the words name another listener.
func startBroker(t testing.TB, folder string, words ...string) *broker {
	t.Helper()
	_, _ = built() // so that it does not count
	begun := time.Now()
	b := launch(t, folder, words...)
	b.await(t, begun)
	return b
}

// await waits until the broker is ready, which began to start at that time.
func (b *broker) await(t testing.TB, begun time.Time) {
	t.Helper()
	for !b.isReady(t) {
		if time.Since(begun) > patience {
			t.Fatalf("not ready after %v:\n%s", patience, b.said())
		}
		pause()
	}
	b.took = time.Since(begun)
}

// launch is startBroker without the wait.
func launch(t testing.TB, folder string, words ...string) *broker {
	t.Helper()
	b := &broker{ready: filepath.Join(t.TempDir(), "ready")}
	all := append([]string{"start", "--data", folder, "--ready-file", b.ready}, words...)
	if !strings.Contains(strings.Join(words, " "), "--listen") {
		all = append(all, "--listen", "localhost:0")
	}
	b.process = execute(t, all...)
	return b
}

// isReady says whether the ready file is there. An end before that fails the test.
func (b *broker) isReady(t testing.TB) bool {
	t.Helper()
	text, err := os.ReadFile(b.ready)
	if err == nil {
		// It must appear whole, so one look is enough.
		if !strings.HasSuffix(string(text), "\n") {
			t.Fatalf("the ready file is not whole: %q", text)
		}
		b.addresses = strings.Fields(string(text))
		return true
	}
	select {
	case <-b.ended:
		t.Fatalf("the broker ended with code %d before it was ready:\n%s", b.command.ProcessState.ExitCode(), b.said())
	default:
	}
	return false
}

// pause is between two looks at a condition that nothing announces.
func pause() { time.Sleep(time.Millisecond) }

// stop asks the broker to end, and holds it to exit code 0.
func (b *broker) stop(t testing.TB) {
	t.Helper()
	if err := b.command.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := b.code(t); code != 0 {
		t.Fatalf("exit %d after SIGTERM:\n%s", code, b.said())
	}
}

// within is a context that ends with the test or its patience.
func within(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

// client is a franz-go client of the broker, or of other addresses if options give some. An idempotent producer would
// wait for a broker that died for ever; here it gives up with its context.
func client(t testing.TB, b *broker, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	c, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(b.address()), kgo.MetadataMinAge(10 * time.Millisecond), kgo.AllowIdempotentProduceCancellation(),
	}, options...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
