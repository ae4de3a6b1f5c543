package chaos

import (
	"slices"
	"strings"

	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
	"barnabas/sim/page"
)

const (
	maxBars     = 16 // beyond that, only affected partitions get one
	maxBarNotes = 4
)

// bars returns a bar for each input partition, or none if no input is lost or duplicated.
func (r *seedRun) bars() (all []page.Bar) {
	indexes, kindByID := make(map[topicPartition]int), make(map[string]delivery.Kind)
	for _, v := range slices.Backward(r.result.Violations) {
		kindByID[v.ID] = v.Kind
	}
	for _, e := range r.found.entries {
		for _, in := range e.inputs {
			if _, exists := indexes[in.topicPartition]; !exists {
				indexes[in.topicPartition], all = len(all), append(all, r.newBar(in))
			}
			bar := &all[indexes[in.topicPartition]]
			bar.First, bar.End = min(bar.First, in.offset), max(bar.End, in.offset+1)
			switch kindByID[e.id] {
			case delivery.Lost:
				bar.Lost = extend(bar.Lost, in.offset)
			case delivery.Duplicated:
				bar.Duplicated = extend(bar.Duplicated, in.offset)
			}
		}
	}
	affected := slices.DeleteFunc(slices.Clone(all), func(b page.Bar) bool { return len(b.Lost)+len(b.Duplicated) == 0 })
	if len(affected) == 0 || len(all) > maxBars {
		return affected
	}
	return all
}

// newBar returns the bar of an input's partition, with the largest incidents as its notes.
func (r *seedRun) newBar(in position) page.Bar {
	bar := page.Bar{Records: page.Records{Partition: in.topicPartition.String(), First: in.offset}}
	if in.topic == inputCommandTopic {
		bar.Partition = "inputs"
	}
	isHere := func(x clustertest.Record) bool { return x.Topic == in.topic && x.Partition == in.partition }
	for _, i := range r.incidents {
		if !slices.ContainsFunc(i.Inputs, isHere) || len(bar.Notes) == maxBarNotes {
			continue
		}
		if slices.ContainsFunc(i.Inputs, func(x clustertest.Record) bool { return !isHere(x) }) {
			i.Summary = "across the partitions, " + i.Summary
		}
		var faults []string
		for _, f := range i.Faults {
			f.At, f.For = 0, 0 // the timeline has the time at which it struck
			faults = append(faults, formatFault(f))
		}
		bar.Notes = append(bar.Notes, page.Fact{Name: i.Summary, Value: strings.Join(faults, ", ")})
	}
	return bar
}

func extend(ranges []page.Records, offset int64) []page.Records {
	if last := len(ranges) - 1; last >= 0 && ranges[last].End == offset {
		ranges[last].End++
		return ranges
	}
	return append(ranges, page.Records{First: offset, End: offset + 1})
}
