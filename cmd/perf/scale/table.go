//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// table has a row for each result and a column for each size.
type table struct {
	title, unit string
	sizes       []int
	rows        []row
}

type row struct {
	name   string
	values []float64
}

func (t *table) find(name string) int {
	return slices.IndexFunc(t.rows, func(r row) bool { return r.name == name })
}

// add records a result of the last size, and reports it as progress.
func (t *table) add(name string, value float64) {
	if t.find(name) < 0 {
		t.rows = append(t.rows, row{name: name})
	}
	r := &t.rows[t.find(name)]
	r.values = append(r.values, value)
	fmt.Fprintf(os.Stderr, "%d %s: %s: %s\n", t.sizes[len(t.sizes)-1], t.unit, name, formatValue(value))
}

func (t *table) print(w io.Writer) {
	fmt.Fprintf(w, "| %s |", t.title)
	for _, size := range t.sizes {
		fmt.Fprintf(w, " %d %s |", size, t.unit)
	}
	fmt.Fprintf(w, " ratio |\n|---|%s\n", strings.Repeat("--:|", len(t.sizes)+1))
	for _, r := range t.rows {
		cells := make([]string, len(t.sizes)+1)
		for i, value := range r.values {
			cells[i] = formatValue(value)
		}
		if n := len(r.values); n > 1 && n == len(t.sizes) && r.values[0] > 0 {
			cells[n] = fmt.Sprintf("%.1f", r.values[n-1]/r.values[0])
		}
		fmt.Fprintf(w, "| %s | %s |\n", r.name, strings.Join(cells, " | "))
	}
	fmt.Fprintln(w)
}

func formatValue(value float64) string {
	if math.Abs(value) >= 100 {
		return fmt.Sprintf("%.0f", value)
	}
	return fmt.Sprintf("%.2f", value)
}

func parseBound(text string) (name string, bound float64, err error) {
	name, number, _ := strings.Cut(text, "=")
	if bound, err = strconv.ParseFloat(number, 64); err != nil {
		return "", 0, fmt.Errorf("--at-most %q: want ROW=BOUND", text)
	}
	return name, bound, nil
}

// check compares the results of the last size with the bounds.
func (t *table) check(bounds []string) (err error) {
	for _, text := range bounds {
		name, bound, _ := parseBound(text) // validated with the flags
		i := t.find(name)
		if i < 0 {
			err = errors.Join(err, fmt.Errorf("--at-most: row %q does not exist", name))
		} else if got := t.rows[i].values[len(t.sizes)-1]; !(got <= bound) {
			err = errors.Join(err, fmt.Errorf("%s: got %s, want at most %v", name, formatValue(got), bound))
		}
	}
	return err
}
