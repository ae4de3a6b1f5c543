//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// targetSuite selects what the table of targets needs.
const targetSuite = "targets"

// selection is a load with the columns to measure.
type selection struct {
	load
	columns []string
}

// selectLoads resolves the names of rows and suites. If only is not empty, it limits the systems.
// With hasBefore, the earlier binary takes the place of Kafka.
func selectLoads(names, only []string, hasBefore bool) (selected []selection, err error) {
	if i := slices.Index(names, "durability"); i >= 0 {
		names[i] = "single"
	}
	for _, name := range names {
		isKnown := slices.ContainsFunc(loads, func(l load) bool { return l.id == name || slices.Contains(l.suites, name) })
		if !isKnown && name != "all" && name != targetSuite && name != deviceLoad {
			return nil, fmt.Errorf("unknown row or suite %q", name)
		}
	}
	for _, l := range loads {
		var columns []string
		for _, column := range l.possibleColumns() {
			isWanted := slices.ContainsFunc(names, func(name string) bool { return l.isSelected(name, column, len(only) > 0) })
			system := systemOf(column)
			if !isWanted || len(only) > 0 && !slices.Contains(only, system) || hasBefore && system == kafka {
				continue
			}
			if columns = append(columns, column); hasBefore {
				columns = append(columns, column+beforeSuffix)
			}
		}
		if len(columns) > 0 {
			selected = append(selected, selection{l, columns})
		}
	}
	if len(selected) == 0 && !slices.Contains(names, deviceLoad) {
		return nil, errors.New("these rows run on none of these systems")
	}
	return selected, nil
}

// isSelected reports whether the name of a row or suite includes a column of the load.
func (l load) isSelected(name, column string, hasSystems bool) bool {
	needed := targetColumns(l.id)
	switch name {
	case targetSuite:
		return slices.Contains(needed, column)
	case l.id:
		return hasSystems || len(needed) == 0 || slices.Contains(needed, column)
	}
	return name == "all" || slices.Contains(l.suites, name)
}

// listLoads returns the rows and their suites, for the help text.
func listLoads() string {
	const format = "  %-20s%-53s%s\n"
	text := fmt.Sprintf(format, "ROW", "LOAD", "SUITES") + fmt.Sprintf(format, deviceLoad, "no broker", "every one")
	for _, l := range loads {
		suites := l.suites
		if len(targetColumns(l.id)) > 0 {
			suites = append([]string{targetSuite}, suites...)
		}
		text += fmt.Sprintf(format, l.id, l.title(), strings.Join(suites, ", "))
	}
	return text
}
