package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
	"barnabas/disk"
)

const rebuildHelp = `For a single broker that does not start, because its journal is damaged, missing, or older than its
partition logs. Leave the journal-* files in place.

The command reads the whole data directory, prints what a rebuild would lose or set aside, and asks
for confirmation. It then creates the empty file rebuild-journal there, and changes nothing else.
The next start rebuilds the journal from its intact commits and the partition logs, and keeps the
damaged one as rebuild-N.journal-*. An interrupted rebuild resumes at the next start. It needs space
for a new journal, and for the batches that it copies.

Lost offsets become gaps, and the logs continue after them. A rebuild can lose more than the damage:

  - The metadata changes after a lost one are lost too, so later topics are set aside.
  - A transaction whose marker may be lost is aborted in that partition. A transaction that has
    lost records is partial.
  - Batches whose partition is unknown are set aside as the topic __unknown.
  - Deleted records can return, and a partition whose records had all expired can restart at
    offset 0.

The command cannot list these losses:

  - The last records of a partition, if no trace of them is left.
  - A corrupt leader epoch, unless the next batch is intact.
  - The end of a compacted or newly imported segment that was truncated between two batches, if the
    checkpoints or durable-commit are lost or outdated too, or Apache Kafka may have used the
    directory since. That passes for compaction.
  - If a compaction's sync has failed and its input is corrupt too, the rebuild relies on an output
    that a later power loss can damage.

A node of a cluster, a broker with tiered topics and one without readable metadata are rejected.

Exit codes: 0 success, 1 a rebuild is impossible or unnecessary, 2 usage error or not confirmed.
`

const (
	rebuildPath = "barnabas rebuild-journal"
	// rebuildFile makes the next start rebuild the journal.
	rebuildFile = "rebuild-journal"
)

// errRebuildPending ends a dry run once it has planned a rebuild.
var errRebuildPending = errors.New("the next start rebuilds the journal")

func prepareRebuild(p *cli.Program, flags *pflag.FlagSet) func() int {
	dataDir := flags.String("data", "", "data directory `path` (default: log.dirs)")
	configFile := flags.String("config", "", "broker properties `file`")
	set := flags.StringArray("set", nil, "set a broker config: `key=value` (repeatable)")
	dryRun := flags.Bool("dry-run", false, "print the losses, and write nothing")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	output := cli.OutputFlag(flags)
	return func() int {
		settings, code := start.LoadConfig(p, rebuildPath, *configFile, *set, *dataDir)
		if settings == nil {
			return code
		}
		d := &doctor{dir: settings.DataDir()}
		if *configFile != "" || len(*set) > 0 {
			d.settings = settings
		}
		losses, err := d.planRebuild()
		if err != nil {
			return p.Fail(rebuildPath, errors.New(cli.EscapeControls(err.Error())))
		}
		view := map[string][]string{"losses": cli.NonNil(losses), "warnings": {unlistedLosses}}
		if code := p.Print(output.Choose(describeRebuild(losses), view)); code != cli.ExitOK || *dryRun {
			return code
		}
		if err := p.ConfirmOn(context.Background(), cli.DataDirTarget(d.dir), *yes, "rebuild the journal?"); err != nil {
			return p.FailUsage(rebuildPath, err)
		}
		if err := errors.Join(os.WriteFile(filepath.Join(d.dir, rebuildFile), nil, 0o600), disk.SyncDir(d.dir)); err != nil {
			return p.Fail(rebuildPath, err)
		}
		const next = "start the broker, which rebuilds the journal"
		return p.Print(output.Choose(next+"\n", map[string][]string{"next_steps": {next}}))
	}
}

// planRebuild returns the losses of a rebuild. It fails unless a start would advise or perform one.
func (d *doctor) planRebuild() ([]string, error) {
	if _, err := os.Stat(filepath.Join(d.dir, propertiesFile)); err != nil {
		return nil, fmt.Errorf("not a data directory: %w", err)
	}
	seen, err := disk.Inspect(d.dir)
	if err != nil {
		return nil, err
	}
	if seen.Locked != nil {
		return nil, fmt.Errorf("%w; stop the broker first", seen.Locked)
	}
	found, err := d.dryRunRecovery()
	if err != nil && strings.Contains(err.Error(), rebuildPath) {
		d.assumesRebuild = true
		found, err = d.dryRunRecovery()
	}
	switch {
	case err == nil:
		return nil, fmt.Errorf("the journal of %s needs no rebuild; barnabas doctor shows what a start would do", d.dir)
	case !errors.Is(err, errRebuildPending):
		return nil, err
	}
	return found.rebuildLosses, nil
}

const unlistedLosses = "if the last commits of a partition are destroyed, their records are not listed, " +
	"and their offsets are used again"

func describeRebuild(losses []string) string {
	var text strings.Builder
	for _, line := range losses {
		text.WriteString(cli.EscapeControls(line) + "\n")
	}
	if len(losses) == 0 {
		text.WriteString("nothing that the journal or the partition logs show is lost\n")
	}
	return text.String() + "warning: " + unlistedLosses + "\n"
}
