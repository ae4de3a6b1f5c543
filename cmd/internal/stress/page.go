package stress

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"math"
	"os"
	"time"

	"barnabas/cmd/internal/stress/workload"
)

//go:embed page.html
var pageTemplate string

// The plot's layout, in the units of its view box. The latency axis is logarithmic.
const (
	plotWidth      = 860
	decadeHeight   = 40
	decades        = 6
	highestLatency = 100 * time.Second
	laneHeight     = 22
	timeTicks      = 6
)

// mark is an element of the plot.
type mark struct {
	X, Y, Width int
	Text        string
}

type plot struct {
	Width, Height, ViewHeight                       int
	Rows, Times                                     []mark // the axes
	Faults, Medians, Maxima, LeaderChanges, Outages []mark
}

func (r *result) plot() plot {
	x := func(at float64) int { return int(plotWidth * min(1, at/r.Seconds)) }
	y := func(latency float64) int {
		return int(math.Round(decadeHeight * min(decades, max(0, math.Log10(highestLatency.Seconds()/latency)))))
	}
	bar := func(s span, y int, what any) mark {
		return mark{x(s.From), y, max(1, x(s.To)-x(s.From)), fmt.Sprintf("%v, from %.1fs to %.1fs", what, s.From, s.To)}
	}
	p := plot{Width: plotWidth}
	for latency := highestLatency; len(p.Rows) <= decades; latency /= 10 {
		p.Rows = append(p.Rows, mark{Y: y(latency.Seconds()), Text: latency.String()})
	}
	for _, b := range r.latencies {
		p.Medians = append(p.Medians, mark{X: x(b.at), Y: y(b.median), Text: fmt.Sprintf("%.1f ms", 1000*b.median)})
		p.Maxima = append(p.Maxima, mark{X: x(b.at), Y: y(b.highest), Text: fmt.Sprintf("%.1f ms", 1000*b.highest)})
	}
	lane := (decades + 1) * decadeHeight
	p.Rows = append(p.Rows, mark{Y: lane, Text: "leader changes"})
	for _, at := range r.leaderChanges {
		p.LeaderChanges = append(p.LeaderChanges, mark{X: x(at.Seconds()), Y: lane})
	}
	for index := range r.setup.Partitions {
		lane += laneHeight
		name := fmt.Sprintf("%s-%d", workload.Producers, index)
		p.Rows = append(p.Rows, mark{Y: lane, Text: name})
		for _, o := range r.Outages {
			if o.Partition == name {
				p.Outages = append(p.Outages, bar(o.span, lane, name+" unavailable"))
			}
		}
	}
	for _, name := range r.otherWorkloads() {
		lane += laneHeight
		p.Rows = append(p.Rows, mark{Y: lane, Text: name})
		for _, s := range r.WorkloadOutages[name] {
			p.Outages = append(p.Outages, bar(s, lane, name+" unavailable"))
		}
	}
	p.Height, p.ViewHeight = lane+laneHeight, lane+3*laneHeight
	for _, f := range r.Timeline {
		p.Faults = append(p.Faults, bar(f.span, 0, f))
	}
	for at := 0.0; at <= r.Seconds; at += max(1, math.Floor(r.Seconds/timeTicks)) {
		p.Times = append(p.Times, mark{X: x(at), Y: p.Height, Text: (time.Duration(at) * time.Second).String()})
	}
	return p
}

// writePage omits the user's commands, which may contain credentials.
func (v *invocation) writePage(r *result) error {
	if v.pageFile == noFile {
		return nil
	}
	var html bytes.Buffer
	data := map[string]any{"Result": r, "Plot": r.plot(), "Command": v.checkCommand()}
	if err := template.Must(template.New("page").Parse(pageTemplate)).Execute(&html, data); err != nil {
		return err
	}
	if err := os.WriteFile(v.pageFile, html.Bytes(), 0o666); err != nil {
		return err
	}
	v.logf("latency and unavailability: %s", v.pageFile)
	return nil
}
