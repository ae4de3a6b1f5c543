package page

import "fmt"

// Bar shows which offsets of a partition a failure affects.
type Bar struct {
	Records          // the whole partition
	Lost, Duplicated []Records
	Notes            []Fact // ranges, each with its faults
}

// barRow is a Bar for the template.
type barRow struct {
	Bar
	Last  int64
	Spans []span
}

// span has its position in percent of its bar.
type span struct{ Class, Title, Left, Width string }

func layOutBars(bars []Bar) (rows []barRow) {
	for _, b := range bars {
		row := barRow{Bar: b, Last: b.End - 1}
		percent := func(offsets int64) string {
			return fmt.Sprintf("%.2f", 100*float64(offsets)/float64(max(1, b.End-b.First)))
		}
		add := func(class string, ranges []Records) {
			for _, r := range ranges {
				title := fmt.Sprintf("%s: %d to %d", class, r.First, r.End-1)
				row.Spans = append(row.Spans, span{class, title, percent(r.First - b.First), percent(r.End - r.First)})
			}
		}
		add("duplicated", b.Duplicated)
		add("lost", b.Lost)
		rows = append(rows, row)
	}
	return rows
}
