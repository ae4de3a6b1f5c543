package campaign

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"barnabas/net/textfile"
	"barnabas/sim"
)

//go:embed report.html
var reportSource string

//go:embed comparison.html
var comparisonSource string

var reportTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("report").Funcs(template.FuncMap{
		"percent": percent, "byCount": byCount, "preferred": sim.PreferredName,
	}).Parse(reportSource + comparisonSource))
})

// Limits on the examples' files that the HTML report embeds, so that a browser opens it quickly.
const (
	maxEmbeddedFileBytes  = 2 << 20
	maxEmbeddedTotalBytes = 16 << 20
)

// htmlFinding is a group with its variants.
type htmlFinding struct {
	*Group
	Summary  string
	Variants []htmlSignature
}

// htmlSignature is a variant with the contents of its files; each is "" if it is not embedded.
type htmlSignature struct {
	*Finding
	Number           int
	Facts            []fact
	Page, Plan, Test string
}

// htmlFindings returns the groups with as many of their files as fit into room bytes.
func (r *Report) htmlFindings(room int) (findings []htmlFinding) {
	embed := func(e *Example, name string) string {
		content, err := textfile.ReadBytes(filepath.Join(e.Dir, name), int64(min(room, maxEmbeddedFileBytes)))
		if err != nil {
			return "" // the report still names the file
		}
		room -= len(content)
		return string(content)
	}
	for i := range r.Groups {
		g := htmlFinding{Group: &r.Groups[i], Summary: r.describeGroup(&r.Groups[i])}
		for n, f := range g.variants {
			v := htmlSignature{Finding: f, Number: n + 1, Facts: r.findingFacts(f)}
			if e := f.Example; e != nil {
				v.Page, v.Plan, v.Test = embed(e, pageFile), embed(e, planFile), embed(e, testFile)
			}
			g.Variants = append(g.Variants, v)
		}
		findings = append(findings, g)
	}
	return findings
}

// WriteHTML writes the report as one HTML file that loads nothing and runs no script.
func (r *Report) WriteHTML(w io.Writer) error {
	var foundAt []time.Duration
	for i := range r.Groups {
		first := slices.MinFunc(r.Groups[i].variants, func(a, b *Finding) int { return cmp.Compare(a.FoundAt, b.FoundAt) })
		foundAt = append(foundAt, first.FoundAt)
	}
	slices.Sort(foundAt)
	return reportTemplate().Execute(w, map[string]any{
		"Report": r, "Facts": r.facts(), "Findings": r.htmlFindings(maxEmbeddedTotalBytes), "Plots": []plot{
			newPlot("Coverage probes", r.Probes.ReachedAt, r.Probes.Total, r.CPU),
			newPlot("Feature-fault pairs", r.Pairs.ReachedAt, r.Pairs.Total, r.CPU),
			newPlot("Distinct findings", foundAt, len(foundAt), r.CPU),
		},
	})
}

// plot is a step chart of a count over CPU time. report.html draws its axes.
type plot struct {
	Title       string
	Count, Top  int
	Path        string // in a box of plotWidth by plotHeight
	Middle, End string // labels of the time axis
	Last        string // when the count last rose
}

const plotWidth, plotHeight = 280, 130

func newPlot(title string, steps []time.Duration, top int, total time.Duration) plot {
	p := plot{Title: title, Count: len(steps), Top: max(top, 1), Middle: formatDuration(total / 2), End: formatDuration(total)}
	p.Path = fmt.Sprintf("M0 %d", plotHeight)
	for i, at := range steps {
		if i+1 == len(steps) || steps[i+1] != at {
			p.Path += fmt.Sprintf("H%.1fV%.1f", plotWidth*float64(at)/float64(max(total, 1)), plotHeight*(1-float64(i+1)/float64(p.Top)))
			p.Last = formatDuration(at)
		}
	}
	p.Path += fmt.Sprintf("H%d", plotWidth)
	return p
}

// byCount lists names with their counts, the most frequent first. Invariants get their preferred names.
func byCount(counts map[string]uint64) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%d)", sim.PreferredName(name), counts[name])
	}
	return strings.Join(names, ", ")
}
