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

// What a page shows at most. A browser opens that within a second.
const (
	eventsMax = 10_000
	textMax   = 600 // of the characters of a text
	lanesMax  = 12  // of their own; the others share one
)

//go:embed page.html
var source string

var layout = template.Must(template.New("page").Parse(source))

// Write writes the page as one HTML file.
func (p *Page) Write(w io.Writer) error {
	p.sort()
	lanes := p.lanes()
	v := view{
		Title: p.Invariant, Promised: cut(p.promised()), Happened: cut(p.Happened), Command: p.Command, Facts: p.Facts,
		Lanes: lanes, Width: len(lanes) + 1,
	}
	shown := p.shown()
	v.Shown, v.Events = len(shown), len(p.Events)+p.LeftOut
	v.Items = items(shown, lanes)
	return layout.Execute(w, v)
}

// view is what the layout shows.
type view struct {
	Title, Promised, Happened, Command string
	Facts                              []Fact
	Lanes                              []string
	Width                              int
	Shown, Events                      int
	Items                              []item
}

// item is a row that stands out, or several others that can be opened.
type item struct {
	Proof  row
	Others []row
}

type row struct {
	Time, Who, Text string
	Mark            Mark
	From, To        int // lanes
}

// lanes returns the names of the lanes that are shown as such: those of what stands out.
func (p *Page) lanes() (names []string) {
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
	slices.SortStableFunc(order[len(p.Lanes):], func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	for _, name := range order {
		if wanted[name] && len(names) < lanesMax {
			names = append(names, name)
			wanted[name] = false
		}
	}
	return names
}

// rank has clients stand to the left of brokers, and each broker beside its disk.
func rank(lane string) int {
	for place, kind := range []string{"broker ", "disk "} {
		if number, ok := strings.CutPrefix(lane, kind); ok {
			n, _ := strconv.Atoi(number)
			return 1 + 2*n + place
		}
	}
	return 0
}

// shown returns the events that are shown, by their places: those that stand out, and the last ones of the others.
func (p *Page) shown() (shown []*Event) {
	room := eventsMax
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

func items(events []*Event, lanes []string) (all []item) {
	laneOf := func(name string) int {
		if at := slices.Index(lanes, name); at >= 0 {
			return at
		}
		return len(lanes)
	}
	for _, e := range events {
		r := row{Time: seconds(e.At), Who: e.Who, Text: cut(e.Text), Mark: e.Mark, From: laneOf(e.Who)}
		r.To = r.From
		if e.Whom != "" {
			r.To = laneOf(e.Whom)
		}
		if e.Mark == Answered {
			r.From, r.To = r.To, r.From
		}
		switch {
		case e.Proof:
			all = append(all, item{Proof: r})
		case len(all) == 0 || all[len(all)-1].Others == nil:
			all = append(all, item{Others: []row{r}})
		default:
			last := &all[len(all)-1]
			last.Others = append(last.Others, r)
		}
	}
	return all
}

// Class is what the layout calls the row: by its mark, and by where its arrow points.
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

// seconds writes a time to the microsecond, as the log of a replay does.
func seconds(d time.Duration) string { return fmt.Sprintf("%.6f", d.Seconds()) }

// cut shortens a text that would fill the page.
func cut(text string) string {
	if len(text) <= textMax {
		return text
	}
	return strings.ToValidUTF8(text[:textMax], "") + "…"
}
