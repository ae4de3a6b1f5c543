package nemesis

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"barnabas/sim/simdisk"
)

// This file tells apart the places at which a broker waits or calls its disk, by their stacks. The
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

	lines []sourceLine // those of the broker, innermost first
}

// sourceLine has only the last directory of its file, which is the same in every build.
type sourceLine struct {
	file string
	line int
}

// HasFile reports whether the file of any of the site's lines matches the pattern. As in
// sourceLine, only the last directory of the pattern counts, so a path of the checkout matches too.
func (s *callSite) HasFile(pattern string) bool {
	if dir, name := path.Split(pattern); dir != "" {
		pattern = path.Join(path.Base(dir), name)
	}
	return slices.ContainsFunc(s.lines, func(l sourceLine) bool { return simdisk.Match(pattern, l.file) })
}

// String returns the innermost lines above the layers that all disk operations pass through.
func (s *callSite) String() string {
	var shown []string
	for _, l := range s.lines {
		if len(shown) < 5 && !strings.HasPrefix(l.file, "iosched/") {
			shown = append(shown, fmt.Sprintf("%s:%d", l.file, l.line))
		}
	}
	return fmt.Sprintf("call site %d (%s)", s.Number, strings.Join(shown, " < "))
}

// callSiteTable has the sites that were seen. Its zero value is empty.
type callSiteTable struct {
	byStack map[[maxDepth]uintptr]*callSite // a cache, because resolving frames is slow
	byLines map[string]*callSite
}

// Visit counts a call from the caller's site, and returns that site. The site includes at most the
// given number of the broker's frames.
func (t *callSiteTable) Visit(maxFrames int) *callSite {
	var stack [maxDepth]uintptr
	depth := runtime.Callers(2, stack[:])
	site := t.byStack[stack]
	if site == nil {
		site = t.resolve(stack, depth, maxFrames)
	}
	site.Calls++
	return site
}

// HasFile reports whether any site has a file that matches the pattern.
func (t *callSiteTable) HasFile(pattern string) bool {
	for _, site := range t.byLines {
		if site.HasFile(pattern) {
			return true
		}
	}
	return false
}

func (t *callSiteTable) resolve(stack [maxDepth]uintptr, depth, maxFrames int) *callSite {
	if t.byStack == nil {
		t.byStack, t.byLines = make(map[[maxDepth]uintptr]*callSite), make(map[string]*callSite)
	}
	var lines []byte
	var own []sourceLine
	isInWait := false
	for frames, more := runtime.CallersFrames(stack[:depth]), true; more && len(own) < maxFrames; {
		var frame runtime.Frame
		frame, more = frames.Next()
		file := path.Join(path.Base(path.Dir(frame.File)), path.Base(frame.File))
		isOfLoop := strings.HasPrefix(file, "task/")
		isInWait = isOfLoop && (isInWait || strings.HasSuffix(frame.Function, ".await") || strings.HasSuffix(frame.Function, ".Sleep"))
		if isInWait {
			continue
		}
		// The callers of the event loop differ between a replay, a trace and the viewer.
		if isOfLoop {
			break
		}
		if strings.HasPrefix(frame.Function, "barnabas/core") {
			own = append(own, sourceLine{file, frame.Line})
		}
		lines = fmt.Appendf(lines, "%s:%d ", frame.File, frame.Line)
	}
	if t.byLines[string(lines)] == nil {
		t.byLines[string(lines)] = &callSite{Number: len(t.byLines), lines: own}
	}
	t.byStack[stack] = t.byLines[string(lines)]
	return t.byStack[stack]
}
