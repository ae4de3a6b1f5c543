package cli

import (
	"fmt"
	"strings"
	"time"
)

// Progress is a progress line on stderr. It prints nothing unless stderr is a terminal.
type Progress struct {
	p          *Program
	unit       string
	startTime  time.Time
	nextUpdate time.Time
	width      int // of the line on the screen; 0 if there is none
	calls      int
}

// ProgressInterval is the minimum time between updates of the progress line.
const ProgressInterval = 200 * time.Millisecond

// NewProgress returns a Progress that counts the given unit. Count stays quiet for the first
// second.
func (p *Program) NewProgress(what string) *Progress {
	now := time.Now()
	return &Progress{p: p, unit: what, startTime: now, nextUpdate: now.Add(5 * ProgressInterval)}
}

// Count reports that n units are done. Updates are rate-limited.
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
	m.Show(fmt.Sprintf("%d %s, %.0f/s", n, m.unit, float64(n)/now.Sub(m.startTime).Seconds()))
}

// Show replaces the progress line.
func (m *Progress) Show(line string) {
	if m.p.showProgress {
		m.width = max(m.width, len(line), 60)
		fmt.Fprintf(m.p.Stderr, "\r%s", line+strings.Repeat(" ", m.width-len(line)))
	}
}

// IsVisible reports whether a progress line is on the screen.
func (m *Progress) IsVisible() bool { return m.width > 0 }

// Clear erases the progress line.
func (m *Progress) Clear() {
	if m.IsVisible() {
		fmt.Fprintf(m.p.Stderr, "\r%s\r", strings.Repeat(" ", m.width))
		m.width = 0
	}
}
