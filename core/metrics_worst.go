package core

import "slices"

// worstRows keeps the SeriesMax worst of the rows that are added, in bounded memory. Among equal
// rows it keeps the first, so that the series of a healthy broker do not change between scrapes.
type worstRows[Row any] struct {
	compare func(a, b Row) int // positive if a is worse
	rows    []Row
	omitted int
}

func (w *worstRows[Row]) add(row Row) {
	if w.omitted > 0 && w.compare(row, w.rows[SeriesMax-1]) <= 0 { // the first SeriesMax rows are sorted
		w.omitted++
		return
	}
	w.rows = append(w.rows, row)
	if len(w.rows) == 2*SeriesMax {
		w.trim()
	}
}

func (w *worstRows[Row]) trim() {
	if len(w.rows) > SeriesMax {
		slices.SortStableFunc(w.rows, func(a, b Row) int { return w.compare(b, a) })
		w.omitted += len(w.rows) - SeriesMax
		w.rows = w.rows[:SeriesMax]
	}
}

// finish returns the rows, and counts the omitted ones in m.
func (w *worstRows[Row]) finish(m *Metrics) []Row {
	w.trim()
	m.LeftOut += w.omitted
	return w.rows
}
