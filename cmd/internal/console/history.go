package console

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// A history holds at most maxSeries * historyWindow / minSpacing points of 16 bytes: 24 MB.
const (
	historyWindow = 10 * time.Minute
	minSpacing    = 800 * time.Millisecond // below the sampling interval, so that no burst is dropped
	maxSeries     = 2000
)

// point is a time in Unix milliseconds and a value.
type point [2]float64

// history keeps the recent values of named series.
type history struct {
	mu     sync.Mutex
	series map[string][]point
	pruned time.Time
}

// add appends a value. If the history is full, it drops the value of a new series, unless that
// series is being viewed: then it drops another series.
func (h *history) add(name string, at time.Time, value float64, isViewed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.series == nil {
		h.series = make(map[string][]point)
	}
	oldest := float64(at.Add(-historyWindow).UnixMilli())
	if at.Sub(h.pruned) > time.Minute {
		maps.DeleteFunc(h.series, func(_ string, s []point) bool { return s[len(s)-1][0] < oldest })
		h.pruned = at
	}
	s := h.series[name]
	switch {
	case s != nil && at.Sub(time.UnixMilli(int64(s[len(s)-1][0]))) < minSpacing:
		return
	case s == nil && len(h.series) >= maxSeries && !isViewed:
		return
	case s == nil && len(h.series) >= maxSeries:
		for other := range h.series {
			delete(h.series, other)
			break
		}
	}
	for len(s) > 0 && s[0][0] < oldest {
		s = s[1:]
	}
	h.series[name] = append(s, point{float64(at.UnixMilli()), value})
}

// points returns a series, oldest first.
func (h *history) points(name string) []point {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.series[name])
}

// trendPoints is the length of a sparkline.
const trendPoints = 20

// trend returns the last values of a series.
func (h *history) trend(name string) (values []float32) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.series[name]
	for _, p := range s[max(0, len(s)-trendPoints):] {
		values = append(values, float32(p[1]))
	}
	return values
}
