package clustertest

import (
	"path"
	"runtime"
	"slices"
	"strings"
)

// goroutine is one of a bubble, as the runtime prints it.
type goroutine struct {
	state     string  // what it waits for
	frames    []frame // the innermost first
	createdBy frame   // that started it
}

// frame is a function that has not returned.
type frame struct {
	function string // with its package: barnabas/core.(*Broker).start
	location string // FILE:LINE
}

// String returns where it is.
func (f frame) String() string { return f.location + " in " + path.Base(f.function) }

// currentBubble returns how the runtime names the bubble of the calling goroutine.
func currentBubble() string {
	head, _, _ := strings.Cut(stacks(false), "\n")
	if at := strings.Index(head, "synctest bubble "); at >= 0 {
		return strings.TrimRight(head[at:], "]:")
	}
	return ""
}

// bubbleGoroutines returns those of a bubble.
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

// stacks returns the stack of the calling goroutine, or of all.
func stacks(all bool) string {
	for size := 64 << 10; ; size *= 4 {
		text := make([]byte, size)
		if n := runtime.Stack(text, all); n < size {
			return string(text[:n])
		}
	}
}

// parseGoroutine reads the lines behind the first: a function with its arguments, then its place.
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

// waitsForLock says whether a sync.Mutex or sync.RWMutex is held by somebody else.
func (g *goroutine) waitsForLock() bool {
	return strings.HasPrefix(g.state, "sync.Mutex") || strings.HasPrefix(g.state, "sync.RWMutex")
}

// isDurablyBlocked says whether virtual time may go on while the goroutine waits.
func (g *goroutine) isDurablyBlocked() bool { return strings.HasSuffix(g.state, "(durable)") }

// isRunning says whether the goroutine does something, or will as soon as there is a processor.
func (g *goroutine) isRunning() bool {
	return strings.HasPrefix(g.state, "run") || g.state == "preempted"
}

// caller returns the innermost function that is not of a package in which everybody waits.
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

// receiverOf returns the function without its own name: the type that it is a method of, or the function that a closure stands in.
func receiverOf(function string) string {
	if at := strings.Index(function, ")."); at >= 0 {
		return function[:at]
	}
	outer, _, _ := strings.Cut(function, ".func")
	return outer
}
