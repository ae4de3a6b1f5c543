package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"barnabas/net/textfile"
)

// Announce writes to stderr what a command is about to change. target names the cluster or the
// directory, and action has the values as the command has parsed them.
func (p *Program) Announce(target, action string) {
	p.Logf("%s", EscapeControls(target+": "+action))
}

// DataDirTarget returns the target of an action on a data directory.
func DataDirTarget(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	return "data directory " + dir
}

// ConfirmOn is the last step before a command deletes or resets something. If yes is set, it only
// announces the action that the question names. Otherwise it prompts, and returns a usage error if
// there is no terminal, ctx ends, or the reply is not "yes".
func (p *Program) ConfirmOn(ctx context.Context, target string, yes bool, question string) error {
	action := strings.TrimSuffix(question, "?")
	switch {
	case yes:
		p.Announce(target, action)
		return nil
	case !p.Interactive:
		return p.Confirm(false, EscapeControls(action+" ("+target+")"))
	}
	return p.prompt(ctx, EscapeControls(target+": "+question))
}

// Confirm is ConfirmOn without a target, for a change that deletes nothing. It prints nothing if
// yes is set.
func (p *Program) Confirm(yes bool, question string) error {
	switch {
	case yes:
		return nil
	case !p.Interactive:
		return Usagef("cannot ask for confirmation without a terminal; add --yes to %s", strings.TrimSuffix(question, "?"))
	}
	return p.prompt(context.Background(), question)
}

func (p *Program) prompt(ctx context.Context, question string) error {
	fmt.Fprintf(p.Stderr, "%s type yes: ", question)
	notConfirmed := Usagef("not confirmed; nothing was changed")
	result := make(chan error, 1)
	go func() { // a read of stdin cannot be canceled
		line, err := bufio.NewReader(textfile.Limit(p.Stdin, "stdin", textfile.MaxBytes)).ReadString('\n')
		switch {
		case err != nil && !errors.Is(err, io.EOF):
			result <- err
		case strings.TrimSpace(line) != "yes":
			result <- notConfirmed
		default:
			result <- nil
		}
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		p.Logf("")
		return notConfirmed
	}
}
