package clitest

import (
	"bytes"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
)

// Harness is a program that captures its output, cannot dial, and receives no signals.
type Harness struct {
	cli.Program
	Out, Err Buffer
}

// New returns a Harness whose top-level commands are these.
func New(commands ...*cli.Command) *Harness {
	h := &Harness{}
	h.Program = cli.Program{
		Root: &cli.Command{Name: "barnabas", Subcommands: commands}, Invocation: "barnabas", HasMutants: true,
		Stdout: &h.Out, Stderr: &h.Err,
		Dial:       func(string, time.Duration) (net.Conn, error) { return nil, errors.New("nobody there") },
		NotifyStop: func() (<-chan struct{}, func()) { return nil, func() {} },
	}
	return h
}

// Buffer is an io.Writer that is safe for concurrent use.
type Buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *Buffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *Buffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// LastLine returns the last line written.
func (l *Buffer) LastLine() string {
	all := strings.Split(strings.TrimSuffix(l.String(), "\n"), "\n")
	return all[len(all)-1]
}

// Reset discards what was written.
func (l *Buffer) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.b.Reset()
}

// WriteUTF16File writes ASCII text as Windows PowerShell does, and returns the path.
func WriteUTF16File(t *testing.T, text string) string {
	t.Helper()
	file := []byte{0xFF, 0xFE}
	for _, c := range []byte(strings.ReplaceAll(text, "\n", "\r\n")) {
		file = append(file, c, 0)
	}
	path := filepath.Join(t.TempDir(), "saved")
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Fragments of Java properties files.
const (
	PlainLoginModule  = "org.apache.kafka.common.security.plain.PlainLoginModule"
	EnvProviderConfig = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
)

// FailingWriter is a writer whose writes fail.
type FailingWriter struct{}

func (FailingWriter) Write([]byte) (int, error) { return 0, errors.New("no space") }
