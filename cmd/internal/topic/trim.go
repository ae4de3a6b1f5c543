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
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const trimHelp = `Deletes the records before a position by advancing the log start offset. --to applies to each
partition:

  end      the latest offset: delete all records
  N        offset N
  -N       keep the last N committed records
  @TIME    the first record at or after TIME: -1h (an hour ago; the @ is optional),
           2006-01-02 (UTC), 2006-01-02T15:04:05Z, or Unix milliseconds; not in the future

Counting records needs the Read permission. --count-offsets keeps N offsets instead, and needs none.
Transaction markers, aborted records and compacted ones have offsets too, so it may keep no record.

The command prints the changes and asks for confirmation; without a terminal it needs --yes.
--dry-run only prints them. Disk space is freed in whole segments, after file.delete.delay.ms.

  barnabas topic trim orders --to -7d        keep the last seven days
  barnabas topic trim orders:3 --to 5000     make partition 3 start at offset 5000

Exit codes: 0 success, 1 a partition could not be trimmed (see stderr), 2 usage error or not
confirmed.
`

const trimPath = "barnabas topic trim"

func prepareTrim(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f client.ClusterFlags
	f.Register(p, flags)
	to := flags.String("to", "", "new start `position`: end, N, -N or @TIME")
	countsOffsets := flags.Bool("count-offsets", false, "with --to -N, keep N offsets instead of N records")
	dryRun := flags.Bool("dry-run", false, "print the changes without applying them")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		position, err := client.ParseTarget(*to)
		wanted, errTopics := client.ParsePartitions(flags.Args())
		if err = errors.Join(f.Load(), requireTopics(flags), err, errTopics); err != nil {
			return p.FailUsage(trimPath, cli.Usagef("%s", strings.NewReplacer("--to start, ", "--to ", "--topic ", "").Replace(err.Error())))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(trimPath, err)
		}
		defer s.Close()
		trims, earlier, err := planTrim(s, wanted, position, *countsOffsets)
		if err != nil {
			return p.Fail(trimPath, err)
		}
		limit := position.String()
		if *countsOffsets {
			limit = strings.Replace(limit, "record", "offset", 1)
		}
		action := fmt.Sprintf("delete the records of %s up to %s", cli.SafeNames(flags.Args()), limit)
		if *dryRun {
			s.Announce("dry run: would " + action)
		} else if err := awaitEarlierTrims(s, earlier); err != nil {
			return p.Fail(trimPath, err)
		}
		if len(trims) == 0 {
			p.Logf("nothing to delete: there are no records before that position, %s", limit)
			return cli.ExitOK
		}
		if code := p.Print(formatTrims(trims, f.JSON())); *dryRun || code != cli.ExitOK {
			return code
		}
		if err := s.Confirm(*yes, action+"?"); err != nil {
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

// planTrim returns the partitions whose start offset would advance, sorted, and the start offsets of
// those that have already been trimmed far enough.
func planTrim(
	s *client.Session, wanted map[string][]int32, to client.Position, countsOffsets bool,
) (trims []partitionTrim, earlier kadm.Offsets, err error) {
	partitions := make(map[string][]int32)
	for topic, numbers := range wanted {
		found, err := (&client.Selection{Topics: []string{topic}, Partitions: numbers}).ListPartitions(s)
		if err != nil {
			return nil, nil, err
		}
		partitions[topic] = found[topic]
	}
	discard := func(string, ...any) {} // no warning about deleted offsets: the START column shows them
	starts, err := (&client.Selection{}).ListRanges(s, partitions, discard)
	if err != nil {
		return nil, nil, err
	}
	// Counting only committed records keeps enough for consumers of both isolation levels.
	keepsRecords := to.Kind == client.BeforeEnd && to.Value > 0 && !countsOffsets
	targets, err := (&client.Selection{From: to, ReadCommitted: keepsRecords, CountsOffsets: countsOffsets}).ListRanges(s, partitions, discard)
	if errors.Is(err, client.ErrCannotCount) {
		return nil, nil, fmt.Errorf("%w; if the topic has neither transactions nor compaction, --count-offsets has the same result", err)
	} else if err != nil {
		return nil, nil, errors.New(strings.ReplaceAll(err.Error(), "choose another with -o, or partitions with -p", "choose another with --to"))
	}
	for _, topic := range slices.Sorted(maps.Keys(targets)) {
		for _, n := range slices.Sorted(maps.Keys(targets[topic])) {
			c := partitionTrim{topic, n, starts[topic][n].Start, targets[topic][n].Start}
			if c.NewStart > c.Start {
				trims = append(trims, c)
			} else if c.Start > 0 {
				earlier.AddOffset(topic, n, c.Start, -1)
			}
		}
	}
	return trims, earlier, nil
}

// awaitEarlierTrims waits until the followers have the leaders' start offsets. A leader reports a new
// start offset at once, so an interrupted trim looks complete although a failover could undo it.
// Deleting up to that offset again deletes nothing, but waits like the first request.
func awaitEarlierTrims(s *client.Session, starts kadm.Offsets) error {
	if len(starts) == 0 {
		return nil
	}
	response, err := s.Admin.DeleteRecords(s.Ctx, starts)
	if errors.As(err, new(*kadm.AuthError)) { // this user cannot have started a trim
		return nil
	}
	for _, row := range response.Sorted() {
		if kerr.IsRetriable(row.Err) { // other errors mean that the partition cannot be trimmed
			err = fmt.Errorf("%s[%d]: %w", row.Topic, row.Partition, client.BrokerError(row.Err, ""))
			break
		}
	}
	if err != nil {
		return fmt.Errorf("an earlier deletion is unfinished or could not be confirmed: %w", err)
	}
	return nil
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
			code = p.Fail(trimPath, fmt.Errorf("%s[%d]: the leader did not respond", c.Topic, c.Partition))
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
