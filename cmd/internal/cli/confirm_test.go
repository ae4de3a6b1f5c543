package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestConfirmOnNamesTheTarget(t *testing.T) {
	for _, c := range []struct {
		isInteractive, yes bool
		want               string // stderr and the error
	}{
		{false, true, "cluster c: delete x\\x1b\n<nil>"},
		{true, false, `cluster c: delete x\x1b? type yes: <nil>`},
		{false, false, `cannot ask for confirmation without a terminal; add --yes to delete x\x1b (cluster c)`},
	} {
		var stderr strings.Builder
		p := &Program{Interactive: c.isInteractive, Stdin: strings.NewReader("yes\n"), Stderr: &stderr}
		err := p.ConfirmOn(t.Context(), "cluster c", c.yes, "delete x\x1b?")
		if got := stderr.String() + fmt.Sprint(err); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestInterruptEndsThePrompt(t *testing.T) {
	stdin, keyboard := io.Pipe()
	defer keyboard.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	p := &Program{Interactive: true, Stdin: stdin, Stderr: io.Discard}
	if err := p.ConfirmOn(ctx, "cluster c", false, "delete x?"); err == nil {
		t.Error("an interrupt counts as confirmation")
	}
}
