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

// logger writes the broker's log to stderr, one line per state change.
//
// In JSON, every line has a timestamp. In text, only events are prefixed with one. The startup
// summary has the time on a line of its own and "stopped" has none, because scripts match "ready
// in" and similar text at the start of a line.
type logger struct {
	p     *cli.Program
	json  *slog.Logger // nil for text format
	ready bool         // the startup summary has been written
}

func newLogger(p *cli.Program, settings *config.Settings) *logger {
	b := &logger{p: p}
	if settings.String("logging.format") == "json" {
		b.json = slog.New(slog.NewJSONHandler(p.Stderr, nil))
	}
	return b
}

// info logs a startup or shutdown line, without a timestamp in text format.
func (b *logger) info(line string) { b.write(slog.LevelInfo, "", line) }

// warn logs a warning.
func (b *logger) warn(line string) { b.write(slog.LevelWarn, "warning: ", line) }

// event logs a state change with a timestamp. It escapes the line, which may contain text from
// clients.
func (b *logger) event(line string) { b.write(slog.LevelInfo, b.timestamp(), cli.EscapeControls(line)) }

func (b *logger) write(level slog.Level, prefix, line string) {
	if b.json != nil {
		b.json.Log(context.Background(), level, line)
		return
	}
	b.p.Logf("%s%s", prefix, line)
}

// timestamp returns the prefix of an event line in text format.
func (b *logger) timestamp() string {
	if b.p.Now == nil {
		return ""
	}
	return b.p.Now().Format(logTimeFormat) + " "
}

// logTimeFormat includes milliseconds and the time zone, so that lines can be correlated with other
// logs.
const logTimeFormat = "2006-01-02T15:04:05.000Z07:00"

// infoWithFields logs a line with key-value fields.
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

// fail logs the error that ends the broker and returns the exit code.
func (b *logger) fail(path string, err error) int {
	switch {
	case b.json == nil && b.ready:
		b.p.Logf("%s%s: %v", b.timestamp(), path, err)
		return cli.ExitFailure
	case b.json == nil: // a startup error looks like that of any other command
		return b.p.Fail(path, err)
	}
	b.json.Error(path + ": " + err.Error())
	return cli.ExitFailure
}

// isLoopback reports whether the address is reachable only from this machine.
func isLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// warnUnauthenticated warns about each listener that other machines can reach without
// authentication.
func (b *logger) warnUnauthenticated(s BrokerInfo) {
	for _, address := range s.Addresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			b.warn(address + " is reachable from other machines without authentication: any client can read, write and delete everything; " +
				"use barnabas start --tls, a firewall, or a localhost listener")
		}
	}
	for _, address := range s.controllerAddresses {
		if !isLoopback(address) && !slices.Contains(s.authenticated, address) {
			b.warn(address + " is a controller listener that other machines can reach without authentication: use TLS with ssl.client.auth=required, or a firewall")
		}
	}
	if s.MetricsAddress != "" && !isLoopback(s.MetricsAddress) && !strings.HasPrefix(s.metricsURL, "https:") {
		b.warn("metrics at " + s.MetricsAddress + " are reachable from other machines without authentication, and they reveal topic names")
	}
}
