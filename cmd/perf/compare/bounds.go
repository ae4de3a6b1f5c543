//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// boundable are the metrics that --at-most accepts. Times depend too much on the machine.
var boundable = []metric{ioCalls, allocations, readPerByte, writtenPerByte}

// bound is the most that a count of a row may be, in every round and on every system.
type bound struct {
	row    string
	metric metric
	most   float64
}

func parseBounds(texts []string) (bounds []bound, err error) {
	for _, text := range texts {
		id, rest, _ := strings.Cut(text, ":")
		name, number, _ := strings.Cut(rest, "=")
		exists := slices.ContainsFunc(loads, func(l load) bool { return l.hasRow(id) })
		most, err := strconv.ParseFloat(number, 64)
		if !exists || err != nil || !slices.Contains(boundable, metric(name)) {
			return nil, fmt.Errorf("--at-most %q: want ROW:COUNT=BOUND, with one of the counts %q", text, boundable)
		}
		bounds = append(bounds, bound{id, metric(name), most})
	}
	return bounds, nil
}

// checkBounds prints each count beside its bound. A count that was not measured is an error.
func checkBounds(w io.Writer, bounds []bound, results []result) (err error) {
	for _, b := range bounds {
		s := spreadOf(filter(results, func(r result) bool { return r.Row == b.row }), b.metric)
		text := fmt.Sprintf("%s: %s: got %v, want at most %v", b.row, b.metric, s, b.most)
		if s.n == 0 || !(s.high <= b.most) {
			err = errors.Join(err, errors.New(text))
		} else {
			fmt.Fprintln(w, text)
		}
	}
	return err
}
