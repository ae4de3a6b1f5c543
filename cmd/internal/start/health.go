package start

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/monitor"
	"barnabas/core/event"
	"barnabas/net/textfile"
)

// A container's health check cannot use the Kafka listeners or /readyz, whose addresses and
// credentials the user chooses. It connects to a Unix socket instead, and reads one line.
const (
	healthyLine   = "ready"
	healthTimeout = 8 * time.Second // longer than monitor.CheckReady takes
)

const healthHelp = `Asks the broker that runs in the same container whether it is ready, as /readyz does. Both commands
need ` + healthSocketEnv + `, the path of a Unix socket, which the container images set. For a
remote cluster, use barnabas cluster status.

Exit codes: 0 ready, 1 not ready or not running, 2 usage error.
`

// HealthCommand returns the "health" command.
func HealthCommand() *cli.Command {
	return &cli.Command{
		Name: "health", Short: "check that the broker in this container is ready", Long: healthHelp,
		Prepare: func(p *cli.Program, _ *pflag.FlagSet) func() int {
			return func() int {
				const path = "barnabas health"
				socket := p.Getenv(healthSocketEnv)
				if socket == "" {
					return p.FailUsage(path, cli.Usagef("%s is not set; outside a container, use barnabas cluster status", healthSocketEnv))
				}
				if err := queryHealth(socket); err != nil {
					return p.Fail(path, err)
				}
				return p.Print(healthyLine + "\n")
			}
		},
	}
}

func queryHealth(socket string) error {
	conn, err := net.DialTimeout("unix", socket, healthTimeout)
	if err != nil {
		return fmt.Errorf("no broker is running: %w", err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(healthTimeout))
	response, err := io.ReadAll(textfile.Limit(conn, "the response", textfile.MaxBytes))
	switch line := strings.TrimSpace(string(response)); {
	case err != nil || line == "":
		return fmt.Errorf("the broker did not respond within %v", healthTimeout)
	case line != healthyLine:
		return errors.New(cli.EscapeControls(line))
	}
	return nil
}

// healthServer reports whether all brokers of this process are ready. A nil one is disabled.
type healthServer struct {
	listener net.Listener
	expected int // the number of brokers

	mu      sync.Mutex
	brokers map[int]monitor.Broker // the running ones, by node ID
}

// startHealthServer listens on the socket, unless its path is empty. A failure is only a warning,
// because the broker works without it.
func startHealthServer(socket string, brokers int, log *logger) *healthServer {
	if socket == "" {
		return nil
	}
	if conn, err := net.Dial("unix", socket); err == nil {
		_ = conn.Close() // another process serves it, so Listen fails below
	} else if info, err := os.Lstat(socket); err == nil && info.Mode().Type() == os.ModeSocket {
		_ = os.Remove(socket) // left by a killed broker
	}
	listener, err := net.Listen("unix", socket)
	if err != nil {
		event.ProcessHealthUnavailable.Logf(log.summary,
			"barnabas health cannot check this broker: %s: %v", healthSocketEnv, err)
		return nil
	}
	h := &healthServer{listener: listener, expected: brokers, brokers: make(map[int]monitor.Broker)}
	go h.serve()
	return h
}

func (h *healthServer) serve() {
	for {
		conn, err := h.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of file descriptors
			time.Sleep(time.Second)
			continue
		}
		_, _ = fmt.Fprintln(conn, h.status())
		_ = conn.Close()
	}
}

func (h *healthServer) status() string {
	h.mu.Lock()
	brokers := maps.Clone(h.brokers)
	h.mu.Unlock()
	if len(brokers) < h.expected {
		return fmt.Sprintf("%d of %d brokers are running", len(brokers), h.expected)
	}
	for _, b := range brokers {
		if err := monitor.CheckReady(context.Background(), b); err != nil {
			return err.Error()
		}
	}
	return healthyLine
}

// watch includes a broker in the status until the returned function is called.
func (h *healthServer) watch(node int, b monitor.Broker) (end func()) {
	if h == nil {
		return func() {}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.brokers[node] = b
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.brokers, node)
	}
}

func (h *healthServer) close() {
	if h != nil {
		_ = h.listener.Close()
	}
}
