// Package backup implements "barnabas backup", which copies a running cluster to an archive.
//
// A job (job.go) takes a cut of all partitions (cut.go), decides what is still valid of the earlier
// copies (partition.go), and fetches the rest (schedule.go, pass.go). docs/internals/DESIGN.md argues why the
// result is consistent, and package archive has the format.
//
// # What invalidates a copy
//
// After each read, the job asks the leader what it has removed. It takes a new cut, and keeps what
// was copied, in these cases:
//
//   - The log start passes the copy, or the topic is deleted. Input is then gone, and its output is
//     beyond the cut.
//   - Compaction passes the cut's last stable offset. A value is then gone, and its successor is
//     beyond the cut or would be aborted.
//   - The leader changes. The new one may have copied a log that was compacted further.
//
// It copies a partition again in these cases:
//
//   - A purge passes the copy's end and its clean end. A deleted key or an aborted record would
//     return.
//   - The leader lacks the high watermark of the last read in the same epoch, or has another last
//     batch. Two histories would be joined.
//   - The log starts before the copy. Records that have returned would be left out.
//
// It copies everything again if the metadata has another history, as after any recovery.
//
// Unlike a follower, a backup may miss a marker below its clean end. Aborted records were gone
// before it read that range, and a commit marker is purged only after all its records are
// superseded. So the outcome no longer affects any key.
//
// Partitions that lack little share their fetches and their objects, so a pass costs about as much
// as its bytes. Topics that have overtaken a pass are copied first in the next.
package backup

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/cli"
)

// Command returns the "backup" command.
func Command() *cli.Command {
	return &cli.Command{
		Name: "backup", Short: "copy a running cluster to a directory or S3, and manage the restore points", Default: "create",
		Subcommands: []*cli.Command{
			{
				Name: "create", Short: "add a restore point; the word create is optional",
				Usage: "--to LOCATION [flags]", Long: createHelp, Prepare: prepareCreate,
			},
			{Name: "list", Short: "list the restore points", Usage: "--from LOCATION [flags]", Long: listHelp, Prepare: prepareList},
			{
				Name: "verify", Short: "read restore points, and check their checksums",
				Usage: "--from LOCATION [flags]", Long: verifyHelp, Prepare: prepareVerify,
			},
			{
				Name: "prune", Short: "delete old restore points",
				Usage: "--from LOCATION [flags]", Long: pruneHelp, Prepare: preparePrune,
			},
		},
	}
}

// withArchive declares the flags of a command that needs only an archive. What run writes is printed
// even if it fails.
func withArchive(
	p *cli.Program, path string, flags *pflag.FlagSet, run func(a *archive.Archive, out *strings.Builder, asJSON bool) error,
) func() int {
	var location archive.Location
	flags.StringVar(&location.Path, "from", "", "the backup's `location`: a directory or s3://BUCKET/PREFIX")
	location.RegisterS3(flags)
	output := flags.String("output", "table", "output `format`: table or json")
	var timeout time.Duration
	cli.DurationVar(flags, &timeout, "timeout", archive.DefaultTimeout, "give up if the store is unavailable for this `duration`")
	return func() int {
		if timeout <= 0 {
			return p.FailUsage(path, cli.Usagef("--timeout must be positive"))
		}
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage(path, err)
		}
		if location.Path == "" {
			return p.FailUsage(path, cli.Usagef("specify the backup with --from DIRECTORY or --from s3://BUCKET/PREFIX"))
		}
		a, err := location.Open(p.Getenv)
		if err != nil {
			return p.FailUsage(path, err)
		}
		defer a.Store.Close()
		a.Timeout, a.Progress = timeout, archive.NewProgress(p, "verified") // verify and prune read records
		var out strings.Builder
		err = run(a, &out, *output == "json")
		a.Progress.Finish()
		code := p.Print(out.String())
		if errors.As(err, new(cli.UsageError)) {
			return p.FailUsage(path, err)
		}
		if err != nil {
			return p.Fail(path, err)
		}
		return code
	}
}

type pointView struct {
	Point      string    `json:"point"`
	Time       time.Time `json:"time"`
	ClusterID  string    `json:"cluster_id"`
	Topics     []string  `json:"topics"`
	Partitions int       `json:"partitions"`
	Bytes      int64     `json:"bytes"`
}

func newPointView(p *archive.Point) pointView {
	return pointView{
		Point: p.ID, Time: p.Time, ClusterID: p.ClusterID, Topics: cli.NonNil(p.Image.Topics.Keys()),
		Partitions: len(p.Logs), Bytes: p.Bytes,
	}
}
