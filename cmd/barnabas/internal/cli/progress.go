package cli

import (
	"fmt"
	"strings"
	"time"
)

// Progress shows on a terminal how far long work is. Elsewhere it shows nothing.
type Progress struct {
	p          *Program
	unit       string
	startTime  time.Time
	nextUpdate time.Time
	visible    bool
	calls      int
}

const ProgressInterval = 200 * time.Millisecond

func (p *Program) NewProgress(what string) *Progress {
	now := time.Now()
	return &Progress{p: p, unit: what, startTime: now, nextUpdate: now.Add(5 * ProgressInterval)}
}

// Count says how much is done.
func (m *Progress) Count(n int) {
	m.calls++
	if !m.p.showProgress || m.calls%256 != 0 && n%256 != 0 {
		return
	}
	now := time.Now()
	if now.Before(m.nextUpdate) {
		return
	}
	m.nextUpdate = now.Add(ProgressInterval)
	m.Show(fmt.Sprintf("%d %s, %.0f a second", n, m.unit, float64(n)/now.Sub(m.startTime).Seconds()))
}

// Show replaces the line shown before.
func (m *Progress) Show(line string) {
	if m.p.showProgress {
		m.visible = true
		fmt.Fprintf(m.p.Stderr, "\r%s", line+strings.Repeat(" ", max(0, 60-len(line))))
	}
}

// Clear takes the line away.
func (m *Progress) Clear() {
	if m.visible {
		fmt.Fprintf(m.p.Stderr, "\r%s\r", strings.Repeat(" ", 60))
		m.visible = false
	}
}
