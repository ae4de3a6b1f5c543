package clustertest

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// A goroutine that waits for a lock keeps virtual time from going on. If who holds the lock waits for time, for a broker's answer say, the
// test hangs without a word. Nothing inside its bubble could notice, so a lookout stands outside.

// lookEvery is how often it looks, in real time.
var lookEvery = 5 * time.Second

// A test that takes longest in virtual time, and busy in real time, waits for something that never comes.
const (
	longestTest = 24 * time.Hour
	longestBusy = time.Minute
)

// lookout watches over one test.
type lookout struct {
	name   string // of the test
	bubble string
	driver atomic.Pointer[driver] // nil before there is a cluster
	over   chan struct{}

	mu    sync.Mutex
	lines []string // the last ones of the log, which is lost when the process ends
}

func newLookout(test string) *lookout {
	l := &lookout{name: test, over: make(chan struct{})}
	go l.look()
	return l
}

// watch is told of the cluster, from within the bubble.
func (l *lookout) watch(d *driver) {
	l.bubble = bubbleOfMine()
	l.driver.Store(d)
}

// note remembers a line of the log.
func (l *lookout) note(line string) {
	const most = 30
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.lines) == most {
		l.lines = slices.Delete(l.lines, 0, 1)
	}
	l.lines = append(l.lines, line)
}

// giveUp ends the process: nothing else ends a test that waits.
func (l *lookout) giveUp(why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	panic(fmt.Sprintf("clustertest: %s %sWhat happened before:\n%s\n", l.name, why, strings.Join(l.lines, "\n")))
}

func (l *lookout) look() {
	began, last, still := time.Now(), uint64(0), 0 // for so many looks time has stood still
	for {
		select {
		case <-l.over:
			return
		case <-time.After(lookEvery):
		}
		d := l.driver.Load()
		if d == nil {
			continue
		}
		turns := d.turns.Load()
		switch {
		case turns != last:
			last, still = turns, 0
			if virtual := time.Duration(d.reached.Load()); virtual > longestTest && time.Since(began) > longestBusy {
				l.giveUp("waits for a virtual day already:\n" + ownLine(goroutinesOf(l.bubble)))
			}
		case still < 2:
			if still++; still < 2 {
				continue // it may be a slow machine
			}
			why, forever := standstill(goroutinesOf(l.bubble))
			if why == "" {
				still = 0
			} else {
				why = "hangs, since virtual time stands still:\n" + why
				if forever {
					l.giveUp(why)
				}
				fmt.Printf("clustertest: %s %s", l.name, why)
			}
		}
	}
}

// standstill says what keeps virtual time from going on, and whether that can't change any more. It says nothing while somebody works.
func standstill(all []goroutine) (why string, forever bool) {
	forever = true
	for i := range all {
		g := &all[i]
		switch {
		case g.works():
			return "", false
		case g.isDurable():
		case g.waitsForLock():
			why += fmt.Sprintf("\t%s: waits for a lock\n", g.caller())
			if holder := holderOf(g.caller(), all); holder != nil {
				why += fmt.Sprintf("\t%s: holds it, as it seems, and waits (%s)\n", holder.frame, holder.state)
			}
		default:
			why += fmt.Sprintf("\t%s: waits for something real (%s), which takes no virtual time\n", g.caller(), g.state)
			forever = false
		}
	}
	if strings.Contains(why, "lock") {
		why += "Hold no lock while you wait for a client, a channel or time.\n"
	}
	return why, forever
}

// holder is where somebody waits who holds a lock.
type holder struct {
	frame frame
	state string
}

// holderOf finds who probably holds the lock that another goroutine waits for: whoever is in the same function, or in another one of the same
// type, and waits for something else.
func holderOf(waiting frame, all []goroutine) *holder {
	for _, same := range []func(string) string{func(function string) string { return function }, typeOf, packageOf} {
		for _, g := range all {
			at := slices.IndexFunc(g.frames, func(f frame) bool { return same(f.function) == same(waiting.function) })
			if at >= 0 && g.isDurable() {
				return &holder{g.frames[at], strings.TrimSuffix(g.state, " (durable)")}
			}
		}
	}
	return nil
}

// ownLine returns where the test itself waits.
func ownLine(all []goroutine) string {
	for _, g := range all {
		body := slices.IndexFunc(g.frames, func(f frame) bool { return strings.HasPrefix(f.function, ownPackage+".run.") }) - 1
		if body < 0 {
			continue
		}
		for _, f := range g.frames {
			if packageOf(f.function) == packageOf(g.frames[body].function) {
				return "\t" + f.String() + "\n"
			}
		}
	}
	return ""
}

const ownPackage = "barnabas/sim/clustertest"

// leftovers names the goroutines that are left when a test has ended, by what started them.
func leftovers(all []goroutine) string {
	var lines []string
	for _, g := range all {
		if line := fmt.Sprintf("\t%s, started at %s\n", path.Base(g.caller().function), g.maker); len(g.frames) > 0 && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	const most = 10
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("\tand %d others\n", len(lines)-most))
	}
	return strings.Join(lines, "")
}
