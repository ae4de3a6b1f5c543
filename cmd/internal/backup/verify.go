package backup

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
)

const verifyHelp = `Reads all records of the restore points, and names the offsets that are missing or corrupt. Later
restore points inherit corrupt records, until barnabas backup --full copies them again.

Exit codes: 0 intact, 1 damaged or unreadable, 2 usage error.
`

type verifiedView struct {
	Point    string   `json:"point"`
	Problems []string `json:"problems"`
}

func prepareVerify(p *cli.Program, flags *pflag.FlagSet) func() int {
	id := flags.String("point", "", "the `ID` of a restore point, or latest (default: all)")
	return withArchive(p, "barnabas backup verify", flags, func(a *archive.Archive, out *strings.Builder, asJSON bool) error {
		entries, err := a.Points()
		if err == nil && *id != "" {
			entries = entries[:1]
			entries[0], err = a.Find(*id)
		}
		if err != nil {
			return err
		}
		v, damaged := a.NewVerifier(), 0
		for _, e := range entries {
			problems, err := v.Verify(e)
			if err != nil {
				return err
			}
			for i, problem := range problems {
				problems[i] = cli.EscapeControls(problem)
			}
			damaged += min(len(problems), 1)
			switch {
			case asJSON:
				cli.WriteJSON(out, verifiedView{e.ID, cli.NonNil(problems)})
			case len(problems) == 0:
				fmt.Fprintf(out, "%s is intact\n", cli.SafeName(e.ID))
			default:
				fmt.Fprintf(out, "%s is damaged:\n  %s\n", cli.SafeName(e.ID), strings.Join(problems, "\n  "))
			}
		}
		if damaged > 0 {
			return fmt.Errorf("found %s; create a new one with barnabas backup --full, or if the cluster is lost, "+
				"see what is intact with barnabas restore --dry-run", cli.Pluralize(damaged, "damaged restore point"))
		}
		return nil
	})
}
