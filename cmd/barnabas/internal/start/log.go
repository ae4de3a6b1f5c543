package main

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"

	"barnabas/core/config"
)

// logbook is a running broker's talk: a line a change of state.
//
// In JSON every line has its time. In text, what happens while the broker recovers, runs and stops stands behind the time. The report of
// the start keeps its form and has the time in a line of its own, and "stopped" stays alone: programs wait for "ready in" and the like at
// the beginning of a line.
type logbook struct {
	p     *program
	json  *slog.Logger // nil: text for people
	ready bool         // the report of the start was written
}

func (p *program) logbook(settings *config.Settings) *logbook {
	b := &logbook{p: p}
	if settings.String("logging.format") == "json" {
		b.json = slog.New(slog.NewJSONHandler(p.stderr, nil))
	}
	return b
}

// say notes what the start or the end has to say.
func (b *logbook) say(line string) { b.note(slog.LevelInfo, "", line) }

// warn notes what its operator should know.
func (b *logbook) warn(line string) { b.note(slog.LevelWarn, "warning: ", line) }

// happened notes a change of state, with its time. The line may contain text from clients.
func (b *logbook) happened(line string) { b.note(slog.LevelInfo, b.time(), escapeControls(line)) }

func (b *logbook) note(level slog.Level, before, line string) {
	if b.json != nil {
		b.json.Log(context.Background(), level, line)
		return
	}
	b.p.say("%s%s", before, line)
}

// time is what stands before a line of text.
func (b *logbook) time() string {
	if b.p.now == nil {
		return ""
	}
	return b.p.now().Format(logTime) + " "
}

// logTime has milliseconds and the zone, so that lines can be compared with those of other programs.
const logTime = "2006-01-02T15:04:05.000Z07:00"

// fields notes a change of state with a number of facts.
func (b *logbook) fields(line string, facts [][2]string) {
	if b.json == nil {
		for _, fact := range facts {
			b.p.say("  %-12s %s", fact[0], fact[1])
		}
		if b.p.now != nil {
			b.p.say("  %-12s %s", "time", b.p.now().Format(logTime))
		}
		b.p.say("%s", line)
		return
	}
	var all []any
	for _, fact := range facts {
		all = append(all, fact[0], fact[1])
	}
	b.json.Info(line, all...)
}

// failed notes why the broker ends.
func (b *logbook) failed(path string, err error) int {
	switch {
	case b.json == nil && b.ready:
		b.p.say("%s%s: %v", b.time(), path, err)
		return exitFailed
	case b.json == nil: // it is the error of a command, as others have it
		return b.p.failed(path, err)
	}
	b.json.Error(path + ": " + err.Error())
	return exitFailed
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

// warnOfOpenDoors names the addresses that others reach too: nobody is asked who he is there.
func (b *logbook) warnOfOpenDoors(s started) {
	for _, address := range s.addresses {
		if !isLoopback(address) && !slices.Contains(s.closed, address) {
			b.warn(address + " is open to other machines, and nobody is authenticated: who reaches it can read, write and delete everything; " +
				"barnabas start --tls asks clients who they are; or keep strangers out with a firewall, or listen on localhost")
		}
	}
	for _, address := range s.meeting {
		if !isLoopback(address) && !slices.Contains(s.closed, address) {
			b.warn(address + " is open to other machines, for the nodes of this cluster, and nobody is authenticated: have it speak TLS with ssl.client.auth=required, or keep strangers out with a firewall")
		}
	}
	if s.metrics != "" && !isLoopback(s.metrics) && !strings.HasPrefix(s.metricsURL, "https:") {
		b.warn("metrics at " + s.metrics + " are open to other machines without authentication: they show names of topics")
	}
}
