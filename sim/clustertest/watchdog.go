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

// watchdogInterval is how often it looks, in real time.
var watchdogInterval = 5 * time.Second

// A test that takes longest in virtual time, and busy in real time, waits for something that never comes.
const (
	maxVirtualDuration = 24 * time.Hour
	maxRealDuration    = time.Minute
)

// watchdog watches over one test.
type watchdog struct {
	testName string // of the test
	bubble   string
	driver   atomic.Pointer[driver] // nil before there is a cluster
	quit     chan struct{}

	mu      sync.Mutex
	logTail []string // the last ones of the log, which is lost when the process ends
}

func newWatchdog(test string) *watchdog {
	l := &watchdog{testName: test, quit: make(chan struct{})}
	go l.monitor()
	return l
}

// attach is told of the cluster, from within the bubble.
func (l *watchdog) attach(d *driver) {
	l.bubble = currentBubble()
	l.driver.Store(d)
}

// recordLine remembers a line of the log.
func (l *watchdog) recordLine(line string) {
	const maxLines = 30
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.logTail) == maxLines {
		l.logTail = slices.Delete(l.logTail, 0, 1)
	}
	l.logTail = append(l.logTail, line)
}

// abort ends the process: nothing else ends a test that waits.
func (l *watchdog) abort(reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	panic(fmt.Sprintf("clustertest: %s %sWhat happened before:\n%s\n", l.testName, reason, strings.Join(l.logTail, "\n")))
}

func (l *watchdog) monitor() {
	began, last, still := time.Now(), uint64(0), 0 // for so many looks time has stood still
	for {
		select {
		case <-l.quit:
			return
		case <-time.After(watchdogInterval):
		}
		d := l.driver.Load()
		if d == nil {
			continue
		}
		turns := d.rounds.Load()
		switch {
		case turns != last:
			last, still = turns, 0
			if virtual := time.Duration(d.virtualTime.Load()); virtual > maxVirtualDuration && time.Since(began) > maxRealDuration {
				l.abort("waits for a virtual day already:\n" + testLocation(bubbleGoroutines(l.bubble)))
			}
		case still < 2:
			if still++; still < 2 {
				continue // it may be a slow machine
			}
			reason, forever := diagnoseHang(bubbleGoroutines(l.bubble))
			if reason == "" {
				still = 0
			} else {
				reason = "hangs, since virtual time stands still:\n" + reason
				if forever {
					l.abort(reason)
				}
				fmt.Printf("clustertest: %s %s", l.testName, reason)
			}
		}
	}
}

// diagnoseHang says what keeps virtual time from going on, and whether that can't change any more. It says nothing while somebody works.
func diagnoseHang(all []goroutine) (reason string, forever bool) {
	forever = true
	for i := range all {
		g := &all[i]
		switch {
		case g.isRunning():
			return "", false
		case g.isDurablyBlocked():
		case g.waitsForLock():
			reason += fmt.Sprintf("\t%s: waits for a lock\n", g.caller())
			if holder := findLockHolder(g.caller(), all); holder != nil {
				reason += fmt.Sprintf("\t%s: holds it, as it seems, and waits (%s)\n", holder.frame, holder.state)
			}
		default:
			reason += fmt.Sprintf("\t%s: waits for something real (%s), which takes no virtual time\n", g.caller(), g.state)
			forever = false
		}
	}
	if strings.Contains(reason, "lock") {
		reason += "Hold no lock while you wait for a client, a channel or time.\n"
	}
	return reason, forever
}

// lockHolder is where somebody waits who holds a lock.
type lockHolder struct {
	frame frame
	state string
}

// findLockHolder finds who probably holds the lock that another goroutine waits for: whoever is in the same function, or in another one of the same
// type, and waits for something else.
func findLockHolder(waiting frame, all []goroutine) *lockHolder {
	for _, same := range []func(string) string{func(function string) string { return function }, receiverOf, packageOf} {
		for _, g := range all {
			at := slices.IndexFunc(g.frames, func(f frame) bool { return same(f.function) == same(waiting.function) })
			if at >= 0 && g.isDurablyBlocked() {
				return &lockHolder{g.frames[at], strings.TrimSuffix(g.state, " (durable)")}
			}
		}
	}
	return nil
}

// testLocation returns where the test itself waits.
func testLocation(all []goroutine) string {
	for _, g := range all {
		body := slices.IndexFunc(g.frames, func(f frame) bool { return strings.HasPrefix(f.function, thisPackage+".run.") }) - 1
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

const thisPackage = "barnabas/sim/clustertest"

// describeLeakedGoroutines names the goroutines that are left when a test has ended, by what started them.
func describeLeakedGoroutines(all []goroutine) string {
	var lines []string
	for _, g := range all {
		if line := fmt.Sprintf("\t%s, started at %s\n", path.Base(g.caller().function), g.createdBy); len(g.frames) > 0 && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	const maxLines = 10
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], fmt.Sprintf("\tand %d others\n", len(lines)-maxLines))
	}
	return strings.Join(lines, "")
}
