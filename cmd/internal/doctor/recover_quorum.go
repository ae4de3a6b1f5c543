package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/core/quorum"
)

const recoverHelp = `Rebuilds the metadata quorum after a majority of the voters was lost, or restored from a backup.
Stop all nodes first. Run it once, with the config of one controller, whose data directory may be
empty. Each DIRECTORY is the data directory of another surviving node, or a copy, and is only read.
List every survivor, including brokers.

The command compares the metadata logs, prints what would be lost and which partitions that affects,
and asks for confirmation. It then archives all of them in the controller's directory, gives that
node the metadata of the longest log, and makes it the only voter. No partition log is changed. If
that log lacks topics that another node has committed in a different history, --from must choose
between them.

Start that controller first, then the other nodes, and add voters with barnabas cluster voter add.
A voter that was given up as lost must return with an empty directory.
` + newHistoryHelp

const recoverDirectoryHelp = `Prepares a data directory from a backup or a snapshot, for a restore or for a test copy. Run it
before the first start, as the broker's user and with the broker's config. A copy of the files
recovers without it, but a volume that was rolled back in place looks as after a restart.

For a cluster, copy back the directories of all nodes. Run it once, with the config of one
controller. Each DIRECTORY is the data directory of another node, and is only read. As with
recover-quorum, that controller gets the newest metadata, and becomes the only voter. Start it
first, then the other nodes, and add voters with barnabas cluster voter add. Never run it for one
node of a cluster whose other nodes keep their state.
` + newHistoryHelp

const newHistoryHelp = `
The cluster begins a new history, which needs a correct clock. It skips the offsets, producer IDs,
epochs and schema IDs that the old one may have issued, fences transactional producers, ends their
transactions, and forgets the nodes' addresses. Retention, compaction and changes of the object
store wait for barnabas cluster confirm-recovery.

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

// recoverCommand is the wording of a command. A directory that was copied back is a stale controller,
// so both commands do the same.
type recoverCommand struct{ path, question, result string }

var (
	recoverQuorum    = recoverCommand{"barnabas recover-quorum", "rebuild the quorum?", "rebuilt the quorum"}
	recoverDirectory = recoverCommand{"barnabas recover-directory", "begin a new history?", "began a new history"}
)

// recoverFlags are the flags of a recoverCommand.
type recoverFlags struct {
	dataDir, configFile, from string
	set                       []string
	dryRun, yes               bool
}

func (c recoverCommand) prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f recoverFlags
	flags.StringVar(&f.dataDir, "data", "", "the controller's data directory `path` (default: log.dirs)")
	flags.StringVar(&f.configFile, "config", "", "the controller's properties `file`")
	flags.StringArrayVar(&f.set, "set", nil, "set a broker config: `key=value` (repeatable)")
	flags.StringVar(&f.from, "from", "", "use the metadata in this directory `path`, even if another log is longer")
	flags.BoolVar(&f.dryRun, "dry-run", false, "print the plan, and write nothing")
	flags.BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	output := cli.OutputFlag(flags)
	return func() int {
		settings, code := start.LoadConfig(p, c.path, f.configFile, f.set, f.dataDir)
		if settings == nil {
			return code
		}
		if !settings.IsVoter() {
			return p.FailUsage(c.path, cli.Usagef("process.roles does not include controller: "+
				"use a controller's config, and pass this node's data directory as an argument"))
		}
		plan, err := planRecovery(settings, flags.Args(), f.from)
		if err != nil {
			return p.Fail(c.path, err)
		}
		if code := p.Print(output.Choose(plan.describe(), plan.view())); code != cli.ExitOK || f.dryRun {
			return code
		}
		if err := plan.checkUnambiguous(); err != nil && f.from == "" {
			return p.FailUsage(c.path, err)
		}
		if err := plan.checkOneQuorum(); err != nil && f.from == "" {
			return p.FailUsage(c.path, err)
		}
		if err := p.ConfirmOn(context.Background(), cli.DataDirTarget(settings.DataDir()), f.yes, c.question); err != nil {
			return p.FailUsage(c.path, err)
		}
		if err := plan.write(); err != nil {
			return p.Fail(c.path, err)
		}
		archive := cli.EscapeControls(plan.archivePath())
		text := fmt.Sprintf("%s; the previous metadata logs are in %s\n%s", c.result, archive, plan.nextSteps())
		steps := strings.Split(strings.TrimSpace(plan.nextSteps()), "\n")
		return p.Print(output.Choose(text, map[string]any{"archive": plan.archivePath(), "next_steps": steps}))
	}
}

func (plan *recoveryPlan) nextSteps() string {
	first := fmt.Sprintf("start node %d first, then the other nodes\n", plan.nodeID)
	if slices.Equal(plan.Source.Image.Brokers.Keys(), []int32{plan.nodeID}) && plan.Source.IsSoleVoter {
		first = "start the broker\n"
	}
	if rivals := plan.RivalQuorum(plan.nodeID); rivals != nil {
		first += fmt.Sprintf("never start the nodes %d with their current directories: they would lead a second cluster\n", rivals)
	}
	return first + "then restart the applications, check the configs, and run barnabas cluster confirm-recovery\n"
}

// recoveryPlan is a quorum.Recovery with its directories.
type recoveryPlan struct {
	quorum.Recovery
	dirs []string // of the survivors

	// the controller that becomes the only voter
	settings *config.Settings
	nodeID   int32
}

// planRecovery reads the controller's directory, unless it is new, and the other ones.
func planRecovery(settings *config.Settings, others []string, from string) (*recoveryPlan, error) {
	plan := &recoveryPlan{settings: settings, nodeID: int32(settings.Int("node.id"))}
	if _, err := os.Stat(filepath.Join(settings.DataDir(), propertiesFile)); !errors.Is(err, fs.ErrNotExist) {
		own, err := plan.add(settings.DataDir())
		if err != nil {
			return nil, err
		}
		if own.NodeID != plan.nodeID {
			return nil, fmt.Errorf("%s belongs to node %d, but node.id is %d: pass that node's config with --config",
				cli.EscapeControls(settings.DataDir()), own.NodeID, plan.nodeID)
		}
	}
	for _, dir := range others {
		if _, err := plan.add(dir); err != nil {
			return nil, err
		}
	}
	var err error
	if from != "" {
		plan.Source, err = plan.add(from)
	} else if len(plan.Survivors) > 0 {
		plan.Source = quorum.LongestLog(plan.Survivors)
	}
	if err == nil && (plan.Source == nil || plan.Source.Image.Features.Len() == 0) {
		err = errors.New("no readable metadata was found: list the data directories of the surviving nodes")
	}
	return plan, err
}

// add reads a survivor's directory, unless the plan already has it.
func (plan *recoveryPlan) add(dir string) (*quorum.Survivor, error) {
	dir = filepath.Clean(dir)
	if i := slices.Index(plan.dirs, dir); i >= 0 {
		return plan.Survivors[i], nil
	}
	s, err := readSurvivor(dir)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", cli.EscapeControls(dir), cli.EscapeControls(err.Error()))
	}
	plan.dirs, plan.Survivors = append(plan.dirs, dir), append(plan.Survivors, s)
	if first := plan.Survivors[0]; s.ClusterID != first.ClusterID {
		return nil, fmt.Errorf("%s belongs to cluster %q, but %s to cluster %q",
			cli.EscapeControls(dir), s.ClusterID, cli.EscapeControls(plan.dirs[0]), first.ClusterID)
	}
	return s, nil
}

// checkUnambiguous returns an error if a survivor has committed another history than the source,
// with topics of its own. The longer log may then be that of a restored controller.
func (plan *recoveryPlan) checkUnambiguous() error {
	for i, s := range plan.Survivors {
		if s.FirstMissingFrom(plan.Source) < s.Committed && len(plan.MissingTopics(s)) > 0 {
			return cli.Usagef("nodes %d and %d have committed different metadata: choose the one to keep with --from %s or --from %s",
				s.NodeID, plan.Source.NodeID, cli.EscapeControls(plan.dirs[i]),
				cli.EscapeControls(plan.dirs[slices.Index(plan.Survivors, plan.Source)]))
		}
	}
	return nil
}

// compareLogs returns a table of the survivors.
func (plan *recoveryPlan) compareLogs() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tEPOCH\tEND\tCOMMITTED\tTOPICS\tDIRECTORY")
	for i, s := range plan.Survivors {
		fmt.Fprintf(table, "%d\t%d\t%d\t%d\t%d\t%s\n", s.NodeID, s.LastEpoch, s.End, s.Committed, s.Image.Topics.Len(),
			cli.EscapeControls(plan.dirs[i]))
	}
	_ = table.Flush() // a strings.Builder does not fail
	return text.String()
}

// describe returns the comparison of the logs, and what the recovery would lose.
func (plan *recoveryPlan) describe() string {
	var text strings.Builder
	text.WriteString(plan.compareLogs())
	fmt.Fprintf(&text, "\nnode %d becomes the only voter, with the metadata of node %d below offset %d\n",
		plan.nodeID, plan.Source.NodeID, plan.Source.Image.End)
	losses := plan.losses()
	if len(losses) == 0 {
		losses = []string{"nothing in these directories is lost"}
	}
	for _, line := range append(losses, plan.warnings()...) {
		text.WriteString(cli.EscapeControls(line) + "\n")
	}
	return text.String()
}

func (plan *recoveryPlan) losses() (lines []string) {
	for _, s := range plan.Survivors {
		if from := s.FirstMissingFrom(plan.Source); from < s.End {
			lines = append(lines, fmt.Sprintf("lost: metadata offsets %d to %d of node %d", from, s.End-1, s.NodeID))
		}
		if names := plan.MissingTopics(s); len(names) > 0 {
			lines = append(lines, fmt.Sprintf("lost, unless deleted on purpose: topics that node %d knows: %s",
				s.NodeID, strings.Join(names, ", ")))
		}
		for _, l := range plan.UnassignedLogs(s) {
			lines = append(lines, fmt.Sprintf("no longer served: the replica of %s on node %d, with %s",
				l.Name, s.NodeID, cli.Pluralize(int(l.End()-l.Start()), "offset")))
		}
	}
	if names := affectedPartitions(plan.Source, plan.Survivors); len(names) > 0 {
		lines = append(lines, "may lose acknowledged records, because the nodes disagree on their leaders or ISRs: "+strings.Join(names, ", "),
			"replicas set aside what the next leader lacks: after the start, run barnabas quarantine list and barnabas cluster verify")
	}
	return lines
}

func (plan *recoveryPlan) warnings() (lines []string) {
	for _, s := range plan.Survivors {
		if s.Err != nil {
			lines = append(lines, fmt.Sprintf("warning: the metadata of node %d is unreadable from offset %d: %v",
				s.NodeID, s.Image.End, s.Err))
		}
	}
	if warning := plan.voterWarning(); warning != "" {
		lines = append(lines, "warning: "+warning)
	}
	for id := range plan.Source.Image.Brokers.All {
		if !slices.ContainsFunc(plan.Survivors, func(s *quorum.Survivor) bool { return s.NodeID == id }) {
			lines = append(lines, fmt.Sprintf("warning: broker %d was not compared, and may have newer metadata", id))
		}
	}
	return lines
}
