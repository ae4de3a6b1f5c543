package topic

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const trimHelp = `Deletes the records before a place, so that the topic begins there. The place (--to) counts for each partition:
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

const trimPath = "barnabas topic trim"

func prepareTrim(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	to := flags.String("to", "", "the place: end, `N`, -N or @TIME, see below")
	dryRun := flags.Bool("dry-run", false, "show what would change, and change nothing")
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		position, err := client.ParsePosition(*to)
		if *to == "" {
			err = cli.Usagef("say up to where: --to end, N, -N or @TIME")
		}
		wanted, errTopics := client.ParsePartitions(flags.Args())
		if err = errors.Join(f.Load(), requireTopics(flags), err, errTopics); err != nil {
			return p.FailUsage(trimPath, cli.Usagef("%s", strings.NewReplacer("--offset", "--to", "--topic ", "").Replace(err.Error())))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(trimPath, err)
		}
		defer s.Close()
		trims, err := planTrim(s, wanted, position)
		if err != nil {
			return p.Fail(trimPath, err)
		}
		if len(trims) == 0 {
			p.Logf("nothing to delete: there are no records before that")
			return cli.ExitOK
		}
		if code := p.Print(formatTrims(trims, f.JSON())); *dryRun || code != cli.ExitOK {
			return code
		}
		if err := p.Confirm(*yes, "delete the records before NEW?"); err != nil {
			return p.FailUsage(trimPath, err)
		}
		return deleteRecords(p, s, trims)
	}
}

// partitionTrim is the current and the new log start offset of a partition.
type partitionTrim struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"`
	NewStart  int64  `json:"new_start"`
}

// planTrim returns the partitions whose start offset would advance, sorted.
func planTrim(s *client.Session, wanted map[string][]int32, to client.Position) ([]partitionTrim, error) {
	partitions := make(map[string][]int32)
	for topic, numbers := range wanted {
		found, err := (&client.Selection{Topics: []string{topic}, Partitions: numbers}).ListPartitions(s)
		if err != nil {
			return nil, err
		}
		partitions[topic] = found[topic]
	}
	discard := func(string, ...any) {} // no warning about deleted offsets: the START column shows them
	starts, err := (&client.Selection{}).ListRanges(s, partitions, discard)
	if err != nil {
		return nil, err
	}
	targets, err := (&client.Selection{From: to}).ListRanges(s, partitions, discard)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "choose another with -o, or partitions with -p", "choose another with --to"))
	}
	var trims []partitionTrim
	for _, topic := range slices.Sorted(maps.Keys(targets)) {
		for _, n := range slices.Sorted(maps.Keys(targets[topic])) {
			c := partitionTrim{topic, n, starts[topic][n].Start, targets[topic][n].Start}
			if c.NewStart > c.Start {
				trims = append(trims, c)
			}
		}
	}
	return trims, nil
}

// deleteRecords sends DeleteRecords and reports the partitions that failed.
func deleteRecords(p *cli.Program, s *client.Session, trims []partitionTrim) int {
	offsets := make(kadm.Offsets)
	for _, c := range trims {
		offsets.AddOffset(c.Topic, c.Partition, c.NewStart, -1)
	}
	response, err := s.Admin.DeleteRecords(s.Ctx, offsets)
	if err != nil && len(response) == 0 {
		return p.Fail(trimPath, client.ExplainUnsupported(err, "DeleteRecords"))
	}
	code := cli.ExitOK
	for _, c := range trims {
		row, found := response[c.Topic][c.Partition]
		switch {
		case !found:
			code = p.Fail(trimPath, fmt.Errorf("%s[%d]: its leader did not answer", c.Topic, c.Partition))
		case row.Err != nil:
			code = p.Fail(trimPath, fmt.Errorf("%s[%d]: %w", c.Topic, c.Partition, client.BrokerError(row.Err, "")))
		}
	}
	return code
}

// formatTrims returns one line per trimmed partition.
func formatTrims(trims []partitionTrim, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "TOPIC\tPARTITION\tSTART\tNEW")
	}
	for _, c := range trims {
		if asJSON {
			cli.WriteJSON(&b, c)
		} else {
			fmt.Fprintf(table, "%s\t%d\t%d\t%d\n", c.Topic, c.Partition, c.Start, c.NewStart)
		}
	}
	_ = table.Flush()
	return b.String()
}
