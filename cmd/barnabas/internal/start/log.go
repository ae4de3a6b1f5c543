package start

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
)

// logger is a running broker's talk: a line a change of state.
//
// In JSON every line has its time. In text, what happens while the broker recovers, runs and stops stands behind the time. The report of
// the start keeps its form and has the time in a line of its own, and "stopped" stays alone: programs wait for "ready in" and the like at
// the beginning of a line.
type logger struct {
	p     *cli.Program
	json  *slog.Logger // nil: text for people
	ready bool         // the report of the start was written
}

func newLogger(p *cli.Program, settings *config.Settings) *logger {
	b := &logger{p: p}
	if settings.String("logging.format") == "json" {
		b.json = slog.New(slog.NewJSONHandler(p.Stderr, nil))
	}
	return b
}

// info notes what the start or the end has to say.
func (b *logger) info(line string) { b.write(slog.LevelInfo, "", line) }

// warn notes what its operator should know.
func (b *logger) warn(line string) { b.write(slog.LevelWarn, "warning: ", line) }

// event notes a change of state, with its time. The line may contain text from clients.
func (b *logger) event(line string) { b.write(slog.LevelInfo, b.timestamp(), cli.EscapeControls(line)) }

func (b *logger) write(level slog.Level, prefix, line string) {
	if b.json != nil {
		b.json.Log(context.Background(), level, line)
		return
	}
	b.p.Logf("%s%s", prefix, line)
}

// timestamp is what stands before a line of text.
func (b *logger) timestamp() string {
	if b.p.Now == nil {
		return ""
	}
	return b.p.Now().Format(logTimeFormat) + " "
}

// logTimeFormat has milliseconds and the zone, so that lines can be compared with those of other programs.
const logTimeFormat = "2006-01-02T15:04:05.000Z07:00"

// infoWithFields notes a change of state with a number of facts.
func (b *logger) infoWithFields(line string, fields [][2]string) {
	if b.json == nil {
		for _, field := range fields {
			b.p.Logf("  %-12s %s", field[0], field[1])
		}
		if b.p.Now != nil {
			b.p.Logf("  %-12s %s", "time", b.p.Now().Format(logTimeFormat))
		}
		b.p.Logf("%s", line)
		return
	}
	var all []any
	for _, field := range fields {
		all = append(all, field[0], field[1])
	}
	b.json.Info(line, all...)
}

// fail notes why the broker ends.
func (b *logger) fail(path string, err error) int {
	switch {
	case b.json == nil && b.ready:
		b.p.Logf("%s%s: %v", b.timestamp(), path, err)
		return cli.ExitFailure
	case b.json == nil: // it is the error of a command, as others have it
		return b.p.Fail(path, err)
	}
	b.json.Error(path + ": " + err.Error())
	return cli.ExitFailure
}

// isLoopback says whether only this machine reaches the address.
func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// warnUnauthenticated names the addresses that others reach too: nobody is asked who he is there.
func (b *logger) warnUnauthenticated(s BrokerInfo) {
	for _, address := range s.Addresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			b.warn(address + " is open to other machines, and nobody is authenticated: who reaches it can read, write and delete everything; " +
				"barnabas start --tls asks clients who they are; or keep strangers out with a firewall, or listen on localhost")
		}
	}
	for _, address := range s.controllerAddresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			b.warn(address + " is open to other machines, for the nodes of this cluster, and nobody is authenticated: have it speak TLS with ssl.client.auth=required, or keep strangers out with a firewall")
		}
	}
	if s.MetricsAddress != "" && !isLoopback(s.MetricsAddress) && !strings.HasPrefix(s.metricsURL, "https:") {
		b.warn("metrics at " + s.MetricsAddress + " are open to other machines without authentication: they show names of topics")
	}
}
