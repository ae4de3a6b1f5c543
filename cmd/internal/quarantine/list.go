package quarantine

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
	"barnabas/core/storage"
)

const listHelp = `A broker does not delete records only because another node lacks them. It sets them aside:

  tail       truncated records that were not known to be committed; they expire
  committed  truncated records, some of which were committed: a leader lacks them (DATA LOSS), they
             are of a lost history of the metadata, or a takeover has truncated them (CUT)
  batch      a corrupt batch that recovery has zeroed, or batches that a repair could not place;
             the file has their bytes if they were readable and the disk had space
  stray      a partition that the metadata lacks, although the broker has seen no deletion (STRAY):
             the quorum was restored or rebuilt, or the topic was deleted while the broker was down
             for two metadata snapshots. Also a reassigned partition whose new replicas lack
             committed records (LAST COPY)

END is the offset after the last record. The broker may be running. --output json prints one object
per line.

Exit codes: 0 success, 1 failure, 2 usage error.
`

type listRow struct {
	Name      string `json:"name"`
	Kind      string `json:"kind"`
	Topic     string `json:"topic"`
	TopicID   string `json:"topic_id"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"` // -1 for a stray, as is End
	End       int64  `json:"end"`
	Bytes     int64  `json:"bytes"`
}

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quarantine list"
	dir := dataFlag(flags)
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		rows, err := listRows(*dir)
		if err != nil {
			return p.Fail(path, err)
		}
		return p.Print(formatRows(rows, *output == "json"))
	}
}

func listRows(dir string) (rows []listRow, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if _, ok := storage.ParseQuarantineName(entry.Name()); !ok {
			continue
		}
		switch q, err := readItem(dir, entry.Name()); {
		case err == nil:
			rows = append(rows, listRow{
				q.Name, q.Kind, q.Topic, protocol.UUID(q.TopicID).String(), q.Partition, int64(q.Base), int64(q.End), q.Bytes,
			})
		case !errors.Is(err, os.ErrNotExist): // otherwise it has just expired
			return nil, err
		}
	}
	return rows, err
}

func formatRows(rows []listRow, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, r := range rows {
			cli.WriteJSON(&b, r)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "KIND\tPARTITION\tSTART\tEND\tBYTES\tNAME")
	for _, r := range rows {
		fmt.Fprintf(table, "%s\t%s[%d]\t%s\t%s\t%d\t%s\n", r.Kind, cli.SafeName(r.Topic), r.Partition,
			cli.NumberOr(r.Start, "-"), cli.NumberOr(r.End, "-"), r.Bytes, cli.SafeName(r.Name))
	}
	_ = table.Flush()
	return b.String()
}
