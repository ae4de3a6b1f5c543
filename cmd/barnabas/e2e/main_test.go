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
	exitOK        = 0
	exitFailed    = 1
	exitUsage     = 2
	exitViolation = 6

	clientConfigFile = "barnabas.client.properties" // written by start --tls
	mutantEnv        = "MUSEUM_MUTANT"
)

// waitTimeout is how long anything may take before a test gives up on it. It decides no test that passes.
const waitTimeout = 30 * time.Second

// binaryDir holds what is built for all tests of the package.
var binaryDir string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "barnabas-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	binaryDir = dir
	m.Run()
}

// buildBinary is the program, made when the first test needs it, so that tests that don't are as fast as before. It carries
// mutants when the tests do.
var buildBinary = sync.OnceValues(func() (string, error) {
	if err := trackSources(); err != nil {
		return "", err
	}
	path := filepath.Join(binaryDir, "barnabas.exe") // the name has to end so in one world, and may in the others
	args := []string{"build", "-o", path}
	if mutant.Available {
		args = append(args, "-tags", "mutants")
	}
	if out, err := exec.Command("go", append(args, mainPackage)...).CombinedOutput(); err != nil {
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

// binaryPath returns the path of the program, for tests that run it in processes of its own.
func binaryPath(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: real processes")
	}
	path, err := buildBinary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// process is one run of the program.
type process struct {
	cmd        *exec.Cmd
	stderrPath string // the file that has its stderr
	stdoutPath string // the file that has its stdout
	exited     chan struct{}
}

// startCLI runs the program with these words. It is killed at the end of the test, if it still runs.
func startCLI(t testing.TB, args ...string) *process {
	t.Helper()
	path := binaryPath(t)
	return startProcess(t, exec.Command(path, args...))
}

// runCLI runs the binary until it exits, and returns its output and exit code.
func runCLI(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	p := startCLI(t, args...)
	code = p.waitExit(t)
	return readFile(p.stdoutPath), p.stderr(), code
}

// startProcess is execute for a command that was made.
func startProcess(t testing.TB, command *exec.Cmd) *process {
	t.Helper()
	dir := t.TempDir()
	p := &process{
		cmd: command, exited: make(chan struct{}),
		stderrPath: filepath.Join(dir, "stderr"), stdoutPath: filepath.Join(dir, "stdout"),
	}
	stderr, err := os.Create(p.stderrPath)
	out, errOut := os.Create(p.stdoutPath)
	if err = errors.Join(err, errOut); err != nil {
		t.Fatal(err)
	}
	p.cmd.Stderr, p.cmd.Stdout, p.cmd.Dir = stderr, out, dir
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = stderr.Close(), out.Close() // the process has its own
	go func() {
		_ = p.cmd.Wait()
		close(p.exited)
	}()
	t.Cleanup(func() { p.kill() })
	return p
}

// stderr is its stderr so far.
func (p *process) stderr() string { return readFile(p.stderrPath) }

func readFile(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// kill ends the process as kill -9 does, and waits until it is gone.
func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	<-p.exited
}

// waitExit waits for the end of the process and returns its exit code.
func (p *process) waitExit(t testing.TB) int {
	t.Helper()
	select {
	case <-p.exited:
	case <-time.After(waitTimeout):
		t.Fatalf("%v does not end:\n%s", p.cmd.Args, p.stderr())
	}
	return p.cmd.ProcessState.ExitCode()
}

// broker is a process that takes records.
type broker struct {
	*process
	addresses   []string // the lines of its ready file
	readyFile   string   // that file
	startupTime time.Duration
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
func startBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	_, _ = buildBinary() // so that it does not count
	start := time.Now()
	b := launchBroker(t, dir, args...)
	b.waitReady(t, start)
	return b
}

// waitReady waits until the broker is ready, which began to start at that time.
func (b *broker) waitReady(t testing.TB, start time.Time) {
	t.Helper()
	for !b.isReady(t) {
		if time.Since(start) > waitTimeout {
			t.Fatalf("not ready after %v:\n%s", waitTimeout, b.stderr())
		}
		pollSleep()
	}
	b.startupTime = time.Since(start)
}

// launchBroker is startBroker without the wait.
func launchBroker(t testing.TB, dir string, args ...string) *broker {
	t.Helper()
	b := &broker{readyFile: filepath.Join(t.TempDir(), "ready")}
	all := append([]string{"start", "--data", dir, "--ready-file", b.readyFile}, args...)
	if !strings.Contains(strings.Join(args, " "), "--listen") {
		all = append(all, "--listen", "localhost:0")
	}
	b.process = startCLI(t, all...)
	return b
}

// isReady says whether the ready file is there. An end before that fails the test.
func (b *broker) isReady(t testing.TB) bool {
	t.Helper()
	text, err := os.ReadFile(b.readyFile)
	if err == nil {
		// It must appear whole, so one look is enough.
		if !strings.HasSuffix(string(text), "\n") {
			t.Fatalf("the ready file is not whole: %q", text)
		}
		b.addresses = strings.Fields(string(text))
		return true
	}
	select {
	case <-b.exited:
		t.Fatalf("the broker ended with code %d before it was ready:\n%s", b.cmd.ProcessState.ExitCode(), b.stderr())
	default:
	}
	return false
}

// pollSleep is between two looks at a condition that nothing announces.
func pollSleep() { time.Sleep(time.Millisecond) }

// stop asks the broker to end, and holds it to exit code 0.
func (b *broker) stop(t testing.TB) {
	t.Helper()
	if err := b.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := b.waitExit(t); code != 0 {
		t.Fatalf("exit %d after SIGTERM:\n%s", code, b.stderr())
	}
}

// testContext is a context that ends with the test or its patience.
func testContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

// newClient is a franz-go client of the broker, or of other addresses if options give some. An idempotent producer would
// wait for a broker that died for ever; here it gives up with its context.
func newClient(t testing.TB, b *broker, options ...kgo.Opt) *kgo.Client {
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
