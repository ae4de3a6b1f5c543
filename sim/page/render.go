package page

import (
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"barnabas/sim/internal/checks/violation"
)

// Size limits of a page, so that a browser opens it within a second.
const (
	maxEvents             = 10_000
	maxTextBytes          = 600  // per text
	maxEvidenceFieldBytes = 3000 // per decoded request or response that is evidence
	maxOtherFieldBytes    = 300  // per other one
	maxLanes              = 12   // further lanes share one column
)

//go:embed page.html
var templateSource string

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Parse(templateSource))
})

// Write writes the page as one HTML file.
func (p *Page) Write(w io.Writer) error {
	p.sortEvents()
	lanes := p.visibleLanes()
	v := templateData{
		Title: cmp.Or(p.Heading, "Invariant violated: "+violation.PreferredName(p.Invariant)), Listings: p.Listings,
		Promised: truncateText(p.guarantee()), Happened: truncateText(p.Happened), Command: p.Command, Facts: p.Facts,
		Lanes: lanes, Width: len(lanes) + 1, Configs: p.Configs, Comparison: compare(p.Happened), Subject: truncateText(p.subject.String()),
		Cause: truncateText(p.Cause), Bars: layOutBars(p.Bars),
		Script: template.JS(filterScript), ScriptHash: filterScriptHash(),
		HasContext:  slices.ContainsFunc(p.Events, func(e Event) bool { return e.isContext && !e.Proof }),
		HasEvidence: slices.ContainsFunc(p.Events, func(e Event) bool { return e.Proof && e.Mark != Broken && e.Mark != Fault }),
	}
	shown := p.visibleEvents()
	v.Shown, v.Events = len(shown), len(p.Events)+p.LeftOut
	subjects := subjectTable{indexes: make(map[string]int)}
	v.Items = groupRows(shown, lanes, &subjects)
	v.Subjects = subjects.String()
	return pageTemplate().Execute(w, v)
}

// templateData is the input of page.html.
type templateData struct {
	Title, Promised, Happened, Command string
	Facts, Configs, Listings           []Fact
	Cause                              string
	Bars                               []barRow
	Comparison                         *comparison
	Subject, Subjects                  string
	HasEvidence, HasContext            bool
	Script                             template.JS
	ScriptHash                         string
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
	Time, Who, Text   string
	Request, Response string
	Subject           int // index in the subjectTable
	Mark              Mark
	From, To          int // lane indexes
}

// visibleLanes returns the lanes that get their own column: those with evidence.
func (p *Page) visibleLanes() (names []string) {
	wanted := make(map[string]bool)
	order := slices.Clone(p.Lanes)
	for i := range p.Events {
		if e := &p.Events[i]; e.standsOut() {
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

// visibleEvents returns the events to show, in order: all evidence, the most recent related events
// in up to half of the room, and the most recent others.
func (p *Page) visibleEvents() (shown []*Event) {
	isShown, room := make([]bool, len(p.Events)), maxEvents
	choose := func(reserved int, wanted func(*Event) bool) {
		for i := len(p.Events) - 1; i >= 0 && room > reserved; i-- {
			if !isShown[i] && wanted(&p.Events[i]) {
				isShown[i], room = true, room-1
			}
		}
	}
	choose(math.MinInt, func(e *Event) bool { return e.standsOut() })
	choose(maxEvents/2, func(e *Event) bool { return e.isRelated || e.Mark == Fault || e.Mark == Logged })
	choose(0, func(*Event) bool { return true })
	for i := range p.Events {
		if isShown[i] {
			shown = append(shown, &p.Events[i])
		}
	}
	return shown
}

func groupRows(events []*Event, lanes []string, subjects *subjectTable) (all []rowGroup) {
	laneOf := func(name string) int {
		if at := slices.Index(lanes, name); at >= 0 {
			return at
		}
		return len(lanes)
	}
	for _, e := range events {
		r := row{Time: formatSeconds(e.At), Who: e.Who, Text: truncateText(e.Text), Mark: e.Mark, From: laneOf(e.Who)}
		limit := maxOtherFieldBytes
		if e.standsOut() {
			limit = maxEvidenceFieldBytes
		}
		r.Request, r.Response, r.Subject = truncate(e.Request, limit), truncate(e.Response, limit), subjects.add(e)
		r.To = r.From
		if e.Whom != "" {
			r.To = laneOf(e.Whom)
		}
		if e.Mark == Answered {
			r.From, r.To = r.To, r.From
		}
		switch {
		case e.standsOut():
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

// formatSeconds formats a time exactly, so that "sim replay --at" shows the state after its event.
func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.9f", d.Seconds()) }

// truncateText shortens a text that would fill the page.
func truncateText(text string) string { return truncate(text, maxTextBytes) }

func truncate(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
