package main

import (
	"bufio"
	"errors"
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
)

// Exit codes.
const (
	exitDone      = 0
	exitFailed    = 1
	exitUsage     = 2
	exitViolation = 6
)

// program is the environment of one invocation. Commands reach the terminal, the network and signals
// through it, so that tests can run them in-process.
type program struct {
	root    *command
	called  string // how the program was invoked, for the command lines that it prints
	mutants bool   // built with -tags mutants

	stdin   io.Reader
	stdout  io.Writer
	stderr  io.Writer
	environ []string

	asks  bool // stdin and stderr are terminals, so the user can be prompted
	shows bool // stderr is a terminal

	now  func() time.Time // timestamps the broker log; nil for none
	dial func(address string, timeout time.Duration) (net.Conn, error)
	stop func() (stopped <-chan struct{}, release func()) // stopped is closed on SIGINT or SIGTERM
}

// newProgram returns a Program that is connected to this process.
func newProgram(root *command, hasMutants bool) *program {
	return &program{
		root: root, called: called(os.Args[0], hasMutants), mutants: hasMutants,
		stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr, environ: os.Environ(),
		asks: isTerminal(os.Stdin) && isTerminal(os.Stderr), shows: isTerminal(os.Stderr),
		now: time.Now, dial: dialTCP, stop: signals,
	}
}

// guarded runs a command and turns a panic into exit code 1: Go's own, 2, means wrong usage here.
func (p *program) guarded(arguments []string) (code int) {
	defer func() {
		if cause := recover(); cause != nil {
			fmt.Fprintf(p.stderr, "barnabas: internal error: %v\n%s", cause, debug.Stack())
			code = exitFailed
		}
	}()
	return p.run(arguments)
}

func isTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// say writes a line of talk.
func (p *program) say(format string, arguments ...any) {
	fmt.Fprintf(p.stderr, format+"\n", arguments...)
}

// variable returns a variable of the environment, or "".
func (p *program) variable(name string) string {
	value := ""
	for _, v := range p.environ {
		if after, found := strings.CutPrefix(v, name+"="); found {
			value = after
		}
	}
	return value
}

// confirm asks the one who sits at the terminal. Without one, or without the right answer, the deed is not done.
func (p *program) confirm(yes bool, question string) error {
	if yes {
		return nil
	}
	if !p.asks {
		return usagef("nobody can be asked here: add --yes to %s", strings.TrimSuffix(question, "?"))
	}
	fmt.Fprintf(p.stderr, "%s type yes: ", question)
	line, err := bufio.NewReader(p.stdin).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if strings.TrimSpace(line) != "yes" {
		return usagef("not confirmed, nothing was done")
	}
	return nil
}

// signals is closed at the first SIGINT or SIGTERM. A second one ends the process at once, as if it were not handled.
func signals() (stopped <-chan struct{}, release func()) {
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

// dialTCP is the Dial function of a real process.
func dialTCP(address string, patience time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, patience)
}

// called is how to call the program again. What go run builds is gone when it ends.
func called(argument string, mutants bool) string {
	switch {
	case !strings.Contains(filepath.ToSlash(argument), "/go-build"):
		return quoted(argument)
	case mutants:
		return "go run -tags mutants ./cmd/barnabas"
	default:
		return "go run ./cmd/barnabas"
	}
}
