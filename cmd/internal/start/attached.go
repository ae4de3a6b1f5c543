package start

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/faults"
	"barnabas/core/event"
)

// attachedStopTimeout bounds the shutdown after stdin is closed. The parent may be dead by then, so
// nothing else would end a shutdown that hangs, for example on an injected slow disk.
const attachedStopTimeout = 10 * time.Second

// stopWithStdin returns a channel that is closed when signaled is, or when stdin ends. Unlike a
// parent-death signal, a pipe works on every platform. If detach is not called soon after stdin
// ends, the process calls cleanUp and exits.
func (p *launcher) stopWithStdin(
	signaled <-chan struct{}, log *logger, cleanUp func(),
) (stopped <-chan struct{}, detach func()) {
	stop, closed, detached := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, p.Stdin) // an error also ends the input
		close(closed)
		select {
		case <-detached:
		case <-time.After(attachedStopTimeout):
			cleanUp()
			event.ProcessFailed.Logf(log.events, "%s: %v", startPath,
				fmt.Errorf("still running %v after stdin was closed", attachedStopTimeout))
			p.logQueue.flushBeforeExit()
			os.Exit(cli.ExitFailure)
		}
	}()
	go func() {
		defer close(stop)
		select {
		case <-signaled:
		case <-closed:
		case <-detached:
		}
	}()
	return stop, func() { close(detached) }
}

// printAddresses prints the line by which the parent of an attached broker learns that it is ready.
func (p *launcher) printAddresses(addresses []string, registryURL string) error {
	line := struct {
		BootstrapServers string           `json:"bootstrap_servers"`
		Faults           *faults.Endpoint `json:"faults,omitempty"`
		SchemaRegistry   string           `json:"schema_registry_url,omitempty"`
	}{BootstrapServers: strings.Join(addresses, ","), SchemaRegistry: registryURL}
	if p.faultServer != nil {
		line.Faults = &p.faultServer.Endpoint
	}
	if err := json.NewEncoder(p.Stdout).Encode(line); err != nil {
		return fmt.Errorf("could not print the addresses: %w", err)
	}
	return nil
}
