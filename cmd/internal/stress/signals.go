package stress

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
)

var errInterrupted = errors.New("interrupted")

// outliveTerminal keeps a closed terminal or pipe from ending the process. It catches the signals,
// because the commands of --fault and --heal would inherit ignored ones.
func outliveTerminal() (hangups <-chan os.Signal, release func()) {
	caught, discarded := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(discarded, syscall.SIGPIPE)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, the run continues
		signal.Notify(caught, syscall.SIGHUP)
	}
	return caught, func() {
		signal.Stop(caught)
		signal.Stop(discarded)
	}
}

// untilInterrupt returns a context that the next Ctrl-C ends, or one of the hangups, which may be nil.
func (v *invocation) untilInterrupt(hangups <-chan os.Signal) (ctx context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(context.Background())
	stopped, releaseSignal := v.p.NotifyStop()
	go func() {
		select {
		case <-stopped:
		case <-hangups:
		case <-ctx.Done():
		}
		cancel(errInterrupted)
	}()
	return ctx, func() {
		cancel(nil)
		releaseSignal()
	}
}
