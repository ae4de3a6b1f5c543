package quarantine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
)

const discardHelp = `NAME is from barnabas quarantine list. The records may have no other copy, so export them first. A
running broker notices the deletion within ten seconds.

Exit codes: 0 success, 1 failure, 2 usage error.
`

func prepareDiscard(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quarantine discard"
	dir := dataFlag(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	output := cli.OutputFlag(flags)
	return func() int {
		return withItems(p, path, *dir, flags.Args(), func(items []item) int {
			question := fmt.Sprintf("delete %s, whose records may have no other copy?", cli.Pluralize(len(items), "item"))
			if err := p.ConfirmOn(context.Background(), cli.DataDirTarget(*dir), *yes, question); err != nil {
				return p.FailUsage(path, err)
			}
			discarded, code := []string{}, cli.ExitOK
			for _, q := range items {
				if err := os.RemoveAll(filepath.Join(*dir, q.Name)); err != nil {
					code = p.Fail(path, err)
					continue
				}
				discarded = append(discarded, q.Name)
			}
			text := "discarded " + cli.Pluralize(len(discarded), "item") + "\n"
			return max(code, p.Print(output.Choose(text, map[string][]string{"discarded": discarded})))
		})
	}
}
