package archive

import (
	"fmt"
	"sync"
	"time"

	"barnabas/cmd/internal/cli"
)

// logInterval separates the progress lines if stderr is not a terminal.
const logInterval = 10 * time.Second

// Progress shows on stderr how far a transfer is. Its methods may be called concurrently. On a nil
// Progress, Expect, Add and Logf do nothing.
type Progress struct {
	mu      sync.Mutex
	program *cli.Program
	line    *cli.Progress
	verb    string

	began, shown, logged time.Time
	done, total, bytes   int64
}

// NewProgress returns a Progress whose lines begin with the verb.
func NewProgress(p *cli.Program, verb string) *Progress {
	now := time.Now()
	return &Progress{program: p, line: p.NewProgress(""), verb: verb, began: now, shown: now, logged: now}
}

// Expect sets the work that remains, in any unit.
func (p *Progress) Expect(work int64) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total = p.done + work
}

// Add counts completed work, and the bytes that it has transferred.
func (p *Progress) Add(work, bytes int64) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done, p.bytes = p.done+work, p.bytes+bytes
	if time.Since(p.shown) < cli.ProgressInterval {
		return
	}
	p.shown = time.Now()
	percent := min(max(100*float64(p.done)/float64(max(p.total, 1)), 0), 100)
	rate := int64(float64(p.bytes) / time.Since(p.began).Seconds())
	text := fmt.Sprintf("%s %s (%.0f%%), %s/s", p.verb, cli.FormatBytes(p.bytes), percent, cli.FormatBytes(rate))
	p.line.Show(text)
	if !p.line.IsVisible() && time.Since(p.logged) >= logInterval {
		p.logged = time.Now()
		p.program.Logf("%s", text)
	}
}

// Logf prints a line in place of the progress line.
func (p *Progress) Logf(format string, args ...any) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line.Clear()
	p.program.Logf("%s", cli.EscapeControls(fmt.Sprintf(format, args...)))
}

// Finish erases the progress line, and returns the bytes that were transferred.
func (p *Progress) Finish() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.line.Clear()
	return p.bytes
}
