package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/cmd/barnabas/internal/cli"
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
		v := verifier{a, archive.NewProgress(p, "verified"), map[archive.Chunk]*error{}}
		defer v.progress.Finish()
		damaged := 0
		for _, e := range entries {
			problems, err := v.verify(e)
			if err != nil {
				return err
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
			return fmt.Errorf("found %s; create a new one with barnabas backup --full", cli.Pluralize(damaged, "damaged restore point"))
		}
		return nil
	})
}

// verifier reads each chunk once, however many restore points share it.
type verifier struct {
	archive  *archive.Archive
	progress *archive.Progress
	results  map[archive.Chunk]*error
}

func isDamage(err error) bool {
	return errors.Is(err, archive.ErrCorrupt) || errors.Is(err, archive.ErrMissing)
}

// verify returns the damage of a restore point, or an error if it cannot tell.
func (v *verifier) verify(e archive.Entry) (problems []string, err error) {
	point, err := v.archive.ReadPoint(e)
	if isDamage(err) {
		return []string{cli.EscapeControls(err.Error())}, nil
	}
	if err != nil {
		return nil, err
	}
	if err := v.readChunks(point); err != nil {
		return nil, err
	}
	for name, topic := range point.Image.Topics.All {
		for index, p := range topic.Partitions.All {
			for _, c := range point.Log(p).Chunks {
				if err := *v.results[c]; err != nil {
					problems = append(problems, fmt.Sprintf("%s-%d, offsets %d to %d: %v", name, index, c.Base, c.End-1, err))
				}
			}
		}
	}
	return problems, nil
}

func (v *verifier) readChunks(point *archive.Point) error {
	v.progress.Expect(newPointView(point).Bytes)
	reads, ctx := errgroup.WithContext(context.Background())
	reads.SetLimit(archive.Parallelism)
	for _, l := range point.Logs {
		for _, c := range l.Chunks {
			if v.results[c] != nil || ctx.Err() != nil {
				v.progress.Add(c.Bytes, 0)
				continue
			}
			result := new(error)
			v.results[c] = result
			reads.Go(func() error {
				_, *result = v.archive.ReadChunk(l.LogID, c)
				v.progress.Add(c.Bytes, c.Bytes)
				if isDamage(*result) {
					return nil
				}
				return *result
			})
		}
	}
	return reads.Wait()
}
