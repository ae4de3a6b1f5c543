package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
)

const topicTrimHelp = `Deletes the records before a place, so that the topic begins there. The place (--to) counts for each partition:
  end      after the last record: all are deleted
  N        offset N
  -N       N records before the end: so many are kept
  @TIME    the first record of that time or later: -1h (an hour ago; @ may be left away), 2006-01-02 (in UTC),
           2006-01-02T15:04:05Z, or ms since 1970

It first shows what would change. Then it asks on a terminal; elsewhere it wants --yes. With --dry-run it ends there.
Disk space is free when whole segments are gone, file.delete.delay.ms later.

  barnabas topic trim orders --to -7d        keep the last seven days
  barnabas topic trim orders:3 --to 5000     have partition 3 begin at offset 5000

Exit codes: 0 done, 1 a partition could not be trimmed (stderr says which and why), 2 wrong usage, or not confirmed.
`

const topicTrimPath = "barnabas topic trim"

func prepareTopicTrim(p *program, flags *pflag.FlagSet) func() int {
	var f clusterFlags
	f.declare(p, flags)
	to := flags.String("to", "", "the place: end, `N`, -N or @TIME, see below")
	dry := flags.Bool("dry-run", false, "show what would change, and change nothing")
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		where, err := parseBegin(*to)
		if *to == "" {
			err = usagef("say up to where: --to end, N, -N or @TIME")
		}
		wanted, errTopics := parsePartitions(flags.Args())
		if err = errors.Join(f.check(), someTopics(flags), err, errTopics); err != nil {
			return p.misused(topicTrimPath, usagef("%s", strings.NewReplacer("--offset", "--to", "--topic ", "").Replace(err.Error())))
		}
		s, err := f.open()
		if err != nil {
			return p.failed(topicTrimPath, err)
		}
		defer s.close()
		cuts, err := s.planTrim(wanted, where)
		if err != nil {
			return p.failed(topicTrimPath, err)
		}
		if len(cuts) == 0 {
			p.say("nothing to delete: there are no records before that")
			return exitDone
		}
		if code := p.print(showCuts(cuts, f.json())); *dry || code != exitDone {
			return code
		}
		if err := p.confirm(*yes, "delete the records before NEW?"); err != nil {
			return p.misused(topicTrimPath, err)
		}
		return p.trim(s, cuts)
	}
}

// cut is a partition that shall begin later.
type cut struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"`
	New       int64  `json:"new_start"`
}

// planTrim says which partitions would begin later, in order.
func (s *session) planTrim(wanted map[string][]int32, to begin) ([]cut, error) {
	partitions := make(map[string][]int32)
	for topic, some := range wanted {
		found, err := (&where{topics: []string{topic}, partitions: some}).list(s)
		if err != nil {
			return nil, err
		}
		partitions[topic] = found[topic]
	}
	silent := func(string, ...any) {} // of offsets that are gone already: they are shown as START
	starts, err := (&where{}).bounds(s, partitions, silent)
	if err != nil {
		return nil, err
	}
	places, err := (&where{begin: to}).bounds(s, partitions, silent)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "choose another with -o, or partitions with -p", "choose another with --to"))
	}
	var cuts []cut
	for _, topic := range slices.Sorted(maps.Keys(places)) {
		for _, n := range slices.Sorted(maps.Keys(places[topic])) {
			c := cut{topic, n, starts[topic][n].begin, places[topic][n].begin}
			if c.New > c.Start {
				cuts = append(cuts, c)
			}
		}
	}
	return cuts, nil
}

// trim deletes the records, and names the partitions that keep theirs.
func (p *program) trim(s *session, cuts []cut) int {
	offsets := make(kadm.Offsets)
	for _, c := range cuts {
		offsets.AddOffset(c.Topic, c.Partition, c.New, -1)
	}
	answer, err := s.admin.DeleteRecords(s.ctx, offsets)
	if err != nil && len(answer) == 0 {
		return p.failed(topicTrimPath, unserved(err, "DeleteRecords"))
	}
	code := exitDone
	for _, c := range cuts {
		row, found := answer[c.Topic][c.Partition]
		switch {
		case !found:
			code = p.failed(topicTrimPath, fmt.Errorf("%s[%d]: its leader did not answer", c.Topic, c.Partition))
		case row.Err != nil:
			code = p.failed(topicTrimPath, fmt.Errorf("%s[%d]: %w", c.Topic, c.Partition, refusal(row.Err, "")))
		}
	}
	return code
}

// showCuts is a line for each partition that begins later.
func showCuts(cuts []cut, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "TOPIC\tPARTITION\tSTART\tNEW")
	}
	for _, c := range cuts {
		if asJSON {
			writeJSON(&b, c)
		} else {
			fmt.Fprintf(table, "%s\t%d\t%d\t%d\n", c.Topic, c.Partition, c.Start, c.New)
		}
	}
	_ = table.Flush()
	return b.String()
}
