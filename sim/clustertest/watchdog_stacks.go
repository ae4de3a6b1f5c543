package clustertest

import (
	"path"
	"runtime"
	"slices"
	"strings"
)

// goroutine is a goroutine parsed from the runtime's stack dump.
type goroutine struct {
	state     string  // the goroutine's wait reason
	frames    []frame // innermost first
	createdBy frame
}

// frame is a stack frame.
type frame struct {
	function string // fully qualified, such as barnabas/core.(*Broker).start
	location string // FILE:LINE
}

// String returns the frame's location and function.
func (f frame) String() string { return f.location + " in " + path.Base(f.function) }

// currentBubble returns the runtime's name for the calling goroutine's synctest bubble.
func currentBubble() string {
	head, _, _ := strings.Cut(stacks(false), "\n")
	if at := strings.Index(head, "synctest bubble "); at >= 0 {
		return strings.TrimRight(head[at:], "]:")
	}
	return ""
}

// bubbleGoroutines returns the goroutines of a bubble.
func bubbleGoroutines(bubble string) (all []goroutine) {
	for text := range strings.SplitSeq(stacks(true), "\n\n") {
		head, rest, _ := strings.Cut(text, "\n")
		_, state, _ := strings.Cut(strings.TrimSuffix(head, "]:"), "[")
		if parts := strings.Split(state, ", "); slices.Contains(parts, bubble) {
			all = append(all, parseGoroutine(parts[0], rest))
		}
	}
	return all
}

// stacks returns the stack of the calling goroutine, or of all goroutines.
func stacks(all bool) string {
	for size := 64 << 10; ; size *= 4 {
		text := make([]byte, size)
		if n := runtime.Stack(text, all); n < size {
			return string(text[:n])
		}
	}
}

// parseGoroutine parses a stack trace without its header line. Each frame has a line for the
// function and one for the location.
func parseGoroutine(state, text string) goroutine {
	g := goroutine{state: state}
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i := 0; i+1 < len(lines); i += 2 {
		place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
		if function, made := strings.CutPrefix(lines[i], "created by "); made {
			function, _, _ = strings.Cut(function, " in goroutine")
			g.createdBy = frame{function, place}
			break
		}
		function := lines[i]
		if end := strings.LastIndexByte(function, '('); end > 0 {
			function = function[:end]
		}
		g.frames = append(g.frames, frame{function, place})
	}
	return g
}

// waitsForLock reports whether the goroutine is blocked on a sync.Mutex or sync.RWMutex.
func (g *goroutine) waitsForLock() bool {
	return strings.HasPrefix(g.state, "sync.Mutex") || strings.HasPrefix(g.state, "sync.RWMutex")
}

// isDurablyBlocked reports whether virtual time can advance while the goroutine is blocked.
func (g *goroutine) isDurablyBlocked() bool { return strings.HasSuffix(g.state, "(durable)") }

// isRunning reports whether the goroutine is running or runnable.
func (g *goroutine) isRunning() bool {
	return strings.HasPrefix(g.state, "run") || g.state == "preempted"
}

// caller returns the innermost frame outside the standard library's blocking primitives.
func (g *goroutine) caller() frame {
	for _, f := range g.frames {
		switch pkg := packageOf(f.function); {
		case strings.HasPrefix(pkg, "internal/"):
		case slices.Contains([]string{"runtime", "sync", "time", "os", "net", "io", "bufio"}, pkg):
		default:
			return f
		}
	}
	return frame{}
}

// packageOf returns the import path of a function's package.
func packageOf(function string) string {
	slash := strings.LastIndexByte(function, '/') + 1
	name, _, _ := strings.Cut(function[slash:], ".")
	return function[:slash] + name
}

// receiverOf returns the qualified receiver type of a method, or the enclosing function of a
// closure.
func receiverOf(function string) string {
	if at := strings.Index(function, ")."); at >= 0 {
		return function[:at]
	}
	outer, _, _ := strings.Cut(function, ".func")
	return outer
}
