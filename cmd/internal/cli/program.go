package cli

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"barnabas/cmd/internal/cgroup"
)

// Exit codes.
const (
	ExitOK        = 0
	ExitFailure   = 1
	ExitUsage     = 2
	ExitViolation = 6
)

// Program is the environment of one invocation. Commands reach the terminal, the network and
// signals through it, so that tests can run them in-process.
type Program struct {
	Root       *Command
	Invocation string // how the program was invoked, for the command lines that it prints
	HasMutants bool   // built with -tags mutants

	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer
	Environ []string

	Interactive  bool // stdin and stderr are terminals, so the user can be prompted
	showProgress bool // stderr is a terminal
	// ShowsSecrets is set if stdout and stderr are terminals, and so no log. A container engine logs
	// even the terminal of its first process.
	ShowsSecrets bool
	// ScreenSize returns the size of the terminal, or zeros if it is unknown. It is nil unless
	// stdout is a terminal.
	ScreenSize func() (columns, rows int)

	Now        func() time.Time // timestamps the broker log; nil for none
	Dial       func(address string, timeout time.Duration) (net.Conn, error)
	NotifyStop func() (stopped <-chan struct{}, release func()) // stopped is closed on SIGINT or SIGTERM
	// MemoryLimit returns the memory limit of the container, or 0. It may be nil.
	MemoryLimit func() int64
}

// NewProgram returns a Program that is connected to this process.
func NewProgram(root *Command, hasMutants bool) *Program {
	p := &Program{
		Root: root, Invocation: invocationName(os.Args[0], hasMutants), HasMutants: hasMutants,
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Environ: os.Environ(),
		Interactive: isTerminal(os.Stdin) && isTerminal(os.Stderr), showProgress: isTerminal(os.Stderr),
		ShowsSecrets: isTerminal(os.Stdout) && isTerminal(os.Stderr) && os.Getpid() != 1,

		Now: time.Now, Dial: DialTCP, NotifyStop: notifyOnSignal,
		MemoryLimit: func() int64 { return cgroup.MemoryLimit(os.DirFS("/")) },
	}
	if isTerminal(os.Stdout) && enableEscapes(os.Stdout) {
		p.ScreenSize = func() (columns, rows int) {
			columns, rows, _ = term.GetSize(int(os.Stdout.Fd()))
			return columns, rows
		}
	}
	return p
}

// Run executes a command line and returns the exit code. It turns a panic into ExitFailure, because
// Go's exit code for a panic, 2, means a usage error here.
func (p *Program) Run(args []string) (code int) {
	defer func() {
		if cause := recover(); cause != nil {
			fmt.Fprintf(p.Stderr, "barnabas: internal error: %v\n%s", cause, debug.Stack())
			code = ExitFailure
		}
	}()
	return p.dispatch(args)
}

func isTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// Logf writes a line to stderr.
func (p *Program) Logf(format string, args ...any) {
	fmt.Fprintf(p.Stderr, format+"\n", args...)
}

// Getenv returns the value of an environment variable, or "".
func (p *Program) Getenv(name string) string {
	value := ""
	for _, v := range p.Environ {
		if after, found := strings.CutPrefix(v, name+"="); found {
			value = after
		}
	}
	return value
}

// notifyOnSignal closes stopped on the first SIGINT or SIGTERM. A second signal has its default
// effect and ends the process.
func notifyOnSignal() (stopped <-chan struct{}, release func()) {
	caught := make(chan os.Signal, 1)
	done := make(chan struct{})
	released := make(chan struct{})
	signal.Notify(caught, os.Interrupt, syscall.SIGTERM)
	go func() {
		select {
		case <-caught:
			signal.Stop(caught)
			close(done)
		case <-released:
			signal.Stop(caught)
		}
	}()
	return done, func() { close(released) }
}

// DialTCP is the Dial function of a real process.
func DialTCP(address string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, timeout)
}

// invocationName returns the command that runs this program again. Under "go run" that is not the
// executable, which is temporary.
func invocationName(argument string, mutants bool) string {
	switch {
	case !strings.Contains(filepath.ToSlash(argument), "/go-build"):
		return ShellQuoteIfNeeded(argument)
	case mutants:
		return "go run -tags mutants ./cmd/barnabas"
	default:
		return "go run ./cmd/barnabas"
	}
}
