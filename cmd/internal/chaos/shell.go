package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"

	"barnabas/cmd/internal/shell"
)

// shellCall is one call of a command of the user's.
type shellCall struct {
	flag, command string
	environ       []string // in addition to that of the run
	stdin         []byte
	stdout        io.Writer // if nil, stdout is part of the error, like stderr
}

// exitError means that a command has run and has failed.
type exitError struct {
	flag   string
	cause  *exec.ExitError
	output string
}

func (e *exitError) Error() string {
	if e.output == "" {
		return fmt.Sprintf("--%s has failed: %v", e.flag, e.cause)
	}
	return fmt.Sprintf("--%s has failed: %v\n%s", e.flag, e.cause, indent(e.output))
}

// runShell runs a command for at most --timeout.
func (r *seedRun) runShell(call shellCall) error {
	ctx, cancel := context.WithTimeout(r.ctx, r.timeout)
	defer cancel()
	var messages shell.Tail
	cmd := shell.Command(ctx, call.command)
	cmd.Env = slices.Concat(r.environment(r.addresses), call.environ)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(call.stdin), &messages, &messages
	cmd.WaitDelay = time.Second // a background process may hold the output open
	if call.stdout != nil {
		cmd.Stdout, cmd.WaitDelay = call.stdout, r.timeout
	}
	err := cmd.Run()
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay) && call.stdout == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("--%s has not finished within %v; see --timeout", call.flag, r.timeout)
	case hasExited:
		return &exitError{call.flag, exit, messages.String()}
	}
	return fmt.Errorf("--%s: %w", call.flag, err)
}
