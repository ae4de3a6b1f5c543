package architecture

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// report collects violations and waivers. All build variants share one report, so each violation
// appears once.
type report struct {
	root     string
	findings map[string]bool
	waivers  map[position]*waiver
	checked  map[string]bool // files of core that some variant compiles
	broken   map[string]bool // directories already reported as not building
	limits   limitFacts
	parsed   map[string][]*ast.File // the results of parseAll, by pattern
}

// position is a line of a file, relative to the module's root.
type position struct {
	file string
	line int
}

// waiver is one //core:KIND comment.
type waiver struct {
	at           position
	pkg          string
	kind, reason string
	alone        bool // on its own line, so it covers the next line
	used         bool
}

func newReport(root string) *report {
	return &report{
		root: root, findings: map[string]bool{}, waivers: map[position]*waiver{}, checked: map[string]bool{},
		broken: map[string]bool{}, limits: newLimitFacts(), parsed: map[string][]*ast.File{},
	}
}

func (r *report) position(p token.Position) position {
	name := p.Filename
	if rel, err := filepath.Rel(r.root, name); err == nil && !strings.HasPrefix(rel, "..") {
		name = filepath.ToSlash(rel)
	}
	return position{name, p.Line}
}

// add records a violation that is not waived.
func (r *report) add(at position, format string, args ...any) {
	where := at.file
	if at.line > 0 {
		where = fmt.Sprintf("%s:%d", at.file, at.line)
	}
	r.findings[where+": "+fmt.Sprintf(format, args...)] = true
}

// waived reports whether a waiver of this kind covers the position, and marks the waiver as used.
func (r *report) waived(kind string, at position) bool {
	for _, above := range []bool{false, true} {
		from := at
		if above {
			from.line--
		}
		e := r.waivers[from]
		if e != nil && e.kind == kind && e.alone == above {
			e.used = true
			return true
		}
	}
	return false
}

// readWaivers collects the waivers of a file. The source distinguishes a trailing comment from one
// on its own line.
func (r *report) readWaivers(fset *token.FileSet, pkgName string, file *ast.File, source []byte) {
	lines := bytes.Split(source, []byte("\n"))
	for _, group := range file.Comments {
		for _, c := range group.List {
			text, ok := strings.CutPrefix(c.Text, "//core:")
			if !ok {
				continue
			}
			p := fset.Position(c.Pos())
			kind, reason, _ := strings.Cut(text, " ")
			e := &waiver{at: r.position(p), pkg: pkgName, kind: kind, reason: strings.TrimSpace(reason)}
			e.alone = len(bytes.TrimSpace(lines[p.Line-1][:p.Column-1])) == 0
			switch {
			case !slices.Contains(waiverKinds, kind):
				r.add(e.at, "unknown waiver //core:%s; the kinds are %s", kind, strings.Join(waiverKinds, ", "))
			case e.reason == "":
				r.add(e.at, "//core:%s needs a reason: say why it is harmless here", kind)
			case r.waivers[e.at] == nil: // otherwise another variant already added it
				r.waivers[e.at] = e
			}
		}
	}
}

// addUnused reports the waivers that no build variant used.
func (r *report) addUnused() {
	for _, e := range r.waivers { // findings are sorted later
		if !e.used && !r.broken[path.Dir(e.at.file)] {
			r.add(e.at, "//core:%s waives nothing: remove it", e.kind)
		}
	}
}

// counts returns the expected contents of testdata/exceptions.txt.
func (r *report) counts() string {
	number := map[string]int{"core same-layer": len(sameLayer)}
	for _, e := range r.waivers {
		number[strings.TrimSuffix("core/"+e.pkg, "/")+" "+e.kind]++
	}
	var lines []string
	for what, n := range number {
		lines = append(lines, fmt.Sprintf("%s %d\n", what, n))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

// checkCounts compares the waiver counts with the golden file, ignoring comments and empty lines.
func (r *report) checkCounts(golden string) {
	text, err := os.ReadFile(golden)
	if err != nil {
		r.add(position{file: golden}, "%v", err)
		return
	}
	var want strings.Builder
	for line := range strings.Lines(string(text)) {
		if line != "\n" && !strings.HasPrefix(line, "#") {
			want.WriteString(line)
		}
	}
	if got := r.counts(); got != want.String() {
		var list []string
		for _, e := range r.waivers {
			list = append(list, fmt.Sprintf("\t%s:%d: %s: %s\n", e.at.file, e.at.line, e.kind, e.reason))
		}
		slices.Sort(list)
		r.add(
			position{file: "core/architecture/testdata/exceptions.txt"},
			"the waiver counts changed. If that is intended, replace the file's lines with:\n%sThe waivers are:\n%s", got, strings.Join(list, ""),
		)
	}
}

// sorted returns the findings, sorted by file and line.
func (r *report) sorted() []string {
	var all []string
	for f := range r.findings {
		all = append(all, f)
	}
	slices.SortFunc(all, func(a, b string) int {
		fileA, lineA := split(a)
		fileB, lineB := split(b)
		if fileA != fileB {
			return strings.Compare(fileA, fileB)
		}
		if lineA != lineB {
			return lineA - lineB
		}
		return strings.Compare(a, b)
	})
	return all
}

func split(finding string) (file string, line int) {
	file, rest, _ := strings.Cut(finding, ":")
	_, _ = fmt.Sscanf(rest, "%d:", &line) // 0 if there is no line number
	return file, line
}
