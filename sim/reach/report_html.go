package reach

import (
	_ "embed"
	"html/template"
	"io"
	"path"
	"slices"
	"strings"
)

//go:embed report.html
var pageSource string

// contextLines is how many lines the page shows before and after a rare branch.
const contextLines = 6

// htmlFile is the excerpts of a file around its rare branches.
type htmlFile struct {
	Name  string
	Rare  int
	Lines []htmlLine
}

type htmlLine struct {
	Number     int
	FollowsGap bool
	Runs       []uint64 // of the rare branches that begin on the line
	Spans      []htmlSpan
}

// htmlSpan is a part of a line. Class is "never", "rare", or "" outside the rare branches.
type htmlSpan struct{ Class, Text string }

// WriteHTML writes the report as one HTML file that loads nothing and runs no script.
func (r *Report) WriteHTML(w io.Writer) error {
	files := map[string][]htmlFile{} // by package
	for rest := slices.SortedFunc(slices.Values(r.Rare), comparePositions); len(rest) > 0; {
		name, count := rest[0].File, 1
		for count < len(rest) && rest[count].File == name {
			count++
		}
		files[path.Dir(name)] = append(files[path.Dir(name)], htmlFile{name, count, excerpt(r.checkout.lines[name], rest[:count])})
		rest = rest[count:]
	}
	return template.Must(template.New("reach").Parse(pageSource)).Execute(w, map[string]any{"Report": r, "Files": files})
}

// excerpt returns the lines near a file's rare branches, which are in the order of their positions.
func excerpt(source []string, branches []RareBranch) (lines []htmlLine) {
	for i, text := range source {
		line, isNear, done := htmlLine{Number: i + 1}, false, 0
		for _, rare := range branches {
			start, end := rare.branch.Start, rare.branch.End
			isNear = isNear || start.Line-contextLines <= line.Number && line.Number <= end.Line+contextLines
			if line.Number < start.Line || line.Number > end.Line {
				continue
			}
			from, to, class := len(text)-len(strings.TrimLeft(text, "\t")), len(text), "rare"
			if line.Number == start.Line {
				from, line.Runs = start.Column-1, append(line.Runs, rare.Runs)
			}
			if line.Number == end.Line {
				to = end.Column - 1
			}
			if rare.Runs == 0 {
				class = "never"
			}
			if from = max(from, done); from < to {
				line.Spans, done = append(line.Spans, htmlSpan{"", text[done:from]}, htmlSpan{class, text[from:to]}), to
			}
		}
		if isNear {
			line.Spans = append(line.Spans, htmlSpan{"", text[done:]})
			line.FollowsGap = len(lines) > 0 && lines[len(lines)-1].Number != i
			lines = append(lines, line)
		}
	}
	return lines
}
