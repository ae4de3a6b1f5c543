package page

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Size limits of a page, so that a browser opens it within a second.
const (
	maxEvents    = 10_000
	maxTextBytes = 600 // per text
	maxLanes     = 12  // further lanes share one column
)

//go:embed page.html
var templateSource string

var pageTemplate = template.Must(template.New("page").Parse(templateSource))

// Write writes the page as one HTML file.
func (p *Page) Write(w io.Writer) error {
	p.sortEvents()
	lanes := p.visibleLanes()
	v := templateData{
		Title: p.Invariant, Promised: truncateText(p.guarantee()), Happened: truncateText(p.Happened), Command: p.Command, Facts: p.Facts,
		Lanes: lanes, Width: len(lanes) + 1,
	}
	shown := p.visibleEvents()
	v.Shown, v.Events = len(shown), len(p.Events)+p.LeftOut
	v.Items = groupRows(shown, lanes)
	return pageTemplate.Execute(w, v)
}

// templateData is the input of page.html.
type templateData struct {
	Title, Promised, Happened, Command string
	Facts                              []Fact
	Lanes                              []string
	Width                              int
	Shown, Events                      int
	Items                              []rowGroup
}

// rowGroup is either one evidence row, or a collapsed run of other rows.
type rowGroup struct {
	Proof  row
	Others []row
}

type row struct {
	Time, Who, Text string
	Mark            Mark
	From, To        int // lane indexes
}

// visibleLanes returns the lanes that get their own column: those with evidence.
func (p *Page) visibleLanes() (names []string) {
	wanted := make(map[string]bool)
	order := slices.Clone(p.Lanes)
	for i := range p.Events {
		if e := &p.Events[i]; e.Proof {
			for _, name := range []string{e.Who, e.Whom} {
				if name != "" && !wanted[name] {
					wanted[name] = true
					order = append(order, name)
				}
			}
		}
	}
	slices.SortStableFunc(order[len(p.Lanes):], func(a, b string) int { return cmp.Compare(laneRank(a), laneRank(b)) })
	for _, name := range order {
		if wanted[name] && len(names) < maxLanes {
			names = append(names, name)
			wanted[name] = false
		}
	}
	return names
}

// laneRank orders clients before brokers, and each broker next to its disk.
func laneRank(lane string) int {
	for place, kind := range []string{"broker ", "disk "} {
		if number, ok := strings.CutPrefix(lane, kind); ok {
			n, _ := strconv.Atoi(number)
			return 1 + 2*n + place
		}
	}
	return 0
}

// visibleEvents returns the events to show, in order: all evidence, and the most recent other
// events.
func (p *Page) visibleEvents() (shown []*Event) {
	room := maxEvents
	for i := range p.Events {
		if p.Events[i].Proof {
			room--
		}
	}
	for i := len(p.Events) - 1; i >= 0; i-- {
		if e := &p.Events[i]; e.Proof || room > 0 {
			shown = append(shown, e)
			if !e.Proof {
				room--
			}
		}
	}
	slices.Reverse(shown)
	return shown
}

func groupRows(events []*Event, lanes []string) (all []rowGroup) {
	laneOf := func(name string) int {
		if at := slices.Index(lanes, name); at >= 0 {
			return at
		}
		return len(lanes)
	}
	for _, e := range events {
		r := row{Time: formatSeconds(e.At), Who: e.Who, Text: truncateText(e.Text), Mark: e.Mark, From: laneOf(e.Who)}
		r.To = r.From
		if e.Whom != "" {
			r.To = laneOf(e.Whom)
		}
		if e.Mark == Answered {
			r.From, r.To = r.To, r.From
		}
		switch {
		case e.Proof:
			all = append(all, rowGroup{Proof: r})
		case len(all) == 0 || all[len(all)-1].Others == nil:
			all = append(all, rowGroup{Others: []row{r}})
		default:
			last := &all[len(all)-1]
			last.Others = append(last.Others, r)
		}
	}
	return all
}

// Class returns the row's CSS classes: its mark, and the direction of its arrow.
func (r row) Class() string {
	switch {
	case r.To > r.From:
		return r.Mark.String() + " right"
	case r.To < r.From:
		return r.Mark.String() + " left"
	default:
		return r.Mark.String()
	}
}

// formatSeconds formats a time with microsecond precision, like the event log.
func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.6f", d.Seconds()) }

// truncateText shortens a text that would fill the page.
func truncateText(text string) string {
	if len(text) <= maxTextBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxTextBytes], "") + "…"
}
