package backup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
)

const listHelp = `Lists the restore points, oldest first. They share their records, so the backup is smaller than the
sum of their sizes.
`

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	topic := flags.String("topic", "", "list only the restore points that have this `topic`")
	return withArchive(p, "barnabas backup list", flags, func(a *archive.Archive, out *strings.Builder, asJSON bool) error {
		entries, err := a.Points()
		if err != nil {
			return err
		}
		table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		if !asJSON {
			fmt.Fprintln(table, "POINT\tTIME\tTOPICS\tPARTITIONS\tBYTES")
		}
		var unreadable error
		for _, e := range entries {
			point, err := a.ReadSummary(e)
			if errors.Is(err, archive.ErrMissing) { // it was just pruned
				continue
			}
			if err != nil {
				unreadable = errors.Join(unreadable, err)
				continue
			}
			switch v := newPointView(point); {
			case *topic != "" && !slices.Contains(v.Topics, *topic):
			case asJSON:
				cli.WriteJSON(out, v)
			default:
				fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%d\n",
					cli.SafeName(v.Point), v.Time.Format(time.RFC3339), len(v.Topics), v.Partitions, v.Bytes)
			}
		}
		return errors.Join(unreadable, table.Flush())
	})
}
