package nemesis

import (
	"fmt"
	"runtime"
	"strings"
)

// This file tells apart the places from which a broker calls its disk, by their stacks. The
// broker needs no annotations, so new code is covered at once and production pays nothing.
//
// A site is a chain of source lines, which inlining and the platform do not change. Sites are numbered
// in the order of their first calls, so no address, name or line number affects a run. The exception
// is a deferred call, whose line depends on the build, so a test keeps those away from the disk.

// maxDepth bounds the frames that identify a site.
const maxDepth = 32

// callSite is a place in the code, together with its callers.
type callSite struct {
	Number int
	Calls  int // including the current one
}

// callSiteTable has the sites that were seen. Its zero value is empty.
type callSiteTable struct {
	byStack map[[maxDepth]uintptr]*callSite // a cache, because resolving frames is slow
	byLines map[string]*callSite
}

// Visit counts a call from the caller's site, and returns that site.
func (t *callSiteTable) Visit() *callSite {
	var stack [maxDepth]uintptr
	depth := runtime.Callers(2, stack[:])
	site := t.byStack[stack]
	if site == nil {
		site = t.resolve(stack, depth)
	}
	site.Calls++
	return site
}

func (t *callSiteTable) resolve(stack [maxDepth]uintptr, depth int) *callSite {
	if t.byStack == nil {
		t.byStack, t.byLines = make(map[[maxDepth]uintptr]*callSite), make(map[string]*callSite)
	}
	var lines []byte
	for frames, more := runtime.CallersFrames(stack[:depth]), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		// The callers of the event loop differ between a replay, a trace and the viewer.
		if strings.Contains(frame.File, "/core/task/") {
			break
		}
		lines = fmt.Appendf(lines, "%s:%d ", frame.File, frame.Line)
	}
	if t.byLines[string(lines)] == nil {
		t.byLines[string(lines)] = &callSite{Number: len(t.byLines)}
	}
	t.byStack[stack] = t.byLines[string(lines)]
	return t.byStack[stack]
}
