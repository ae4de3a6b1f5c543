package main

import (
	"fmt"
	"strings"
	"time"
)

// meter shows on a terminal how far long work is. Elsewhere it shows nothing.
type meter struct {
	p      *program
	what   string
	begun  time.Time
	next   time.Time
	shown  bool
	counts int
}

const meterPause = 200 * time.Millisecond

func (p *program) newMeter(what string) *meter {
	now := time.Now()
	return &meter{p: p, what: what, begun: now, next: now.Add(5 * meterPause)}
}

// count says how much is done.
func (m *meter) count(n int) {
	m.counts++
	if !m.p.shows || m.counts%256 != 0 && n%256 != 0 {
		return
	}
	now := time.Now()
	if now.Before(m.next) {
		return
	}
	m.next = now.Add(meterPause)
	m.show(fmt.Sprintf("%d %s, %.0f a second", n, m.what, float64(n)/now.Sub(m.begun).Seconds()))
}

// show replaces the line shown before.
func (m *meter) show(line string) {
	if m.p.shows {
		m.shown = true
		fmt.Fprintf(m.p.stderr, "\r%s", line+strings.Repeat(" ", max(0, 60-len(line))))
	}
}

// end takes the line away.
func (m *meter) end() {
	if m.shown {
		fmt.Fprintf(m.p.stderr, "\r%s\r", strings.Repeat(" ", 60))
		m.shown = false
	}
}
