package inspect

import (
	"sort"
	"time"
)

// track is the history of one value. Its values are never modified.
type track[T any] struct {
	times  []time.Duration // ascending
	values []T
}

// at returns the value after all changes up to and including the instant, or the zero value.
func (t *track[T]) at(when time.Duration) (value T) {
	if n := sort.Search(len(t.times), func(i int) bool { return t.times[i] > when }); n > 0 {
		return t.values[n-1]
	}
	return value
}

// last returns the latest value, or the zero value.
func (t *track[T]) last() (value T) {
	if n := len(t.values); n > 0 {
		return t.values[n-1]
	}
	return value
}

// set records a change. Of the changes before the recording begins, only the last is kept.
func (t *track[T]) set(r *Recorder, value T) {
	when := max(r.now(), r.From)
	if n := len(t.times); n > 0 && t.times[n-1] == when {
		t.values[n-1] = value
		return
	}
	t.times, t.values = append(t.times, when), append(t.values, value)
	r.entries++
}
