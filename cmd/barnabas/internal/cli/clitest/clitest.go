package main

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
)

// harness is a program that captures its output, cannot dial, and receives no signals.
type harness struct {
	program
	out, talk lines
}

// newHarness returns a Harness whose top-level commands are these.
func newHarness(commands ...*command) *harness {
	h := &harness{}
	h.program = program{
		root: &command{name: "barnabas", below: commands}, called: "barnabas", mutants: true,
		stdout: &h.out, stderr: &h.talk,
		dial: func(string, time.Duration) (net.Conn, error) { return nil, errors.New("nobody there") },
		stop: func() (<-chan struct{}, func()) { return nil, func() {} },
	}
	return h
}

// lines is a writer that workers may share.
type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// last is the last line written.
func (l *lines) last() string {
	all := strings.Split(strings.TrimSuffix(l.String(), "\n"), "\n")
	return all[len(all)-1]
}

// reset discards what was written.
func (l *lines) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.b.Reset()
}

// saveAsUTF16 writes ASCII text as Windows PowerShell does, and returns the path.
func saveAsUTF16(t *testing.T, text string) string {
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
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
	envProvider = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
)

// fullDisk is a writer whose writes fail.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space") }
