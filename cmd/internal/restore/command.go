// Package restore implements "barnabas restore", which rebuilds a data directory from a backup
// (point.go), or from the object store of a lost cluster. The logic of the latter is in core/restore.
package restore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/restore"
	"barnabas/core/task"
	"barnabas/net/host"
	"barnabas/net/objectstore"
)

const help = pointHelp + `Without --point, rebuilds one broker's directory from a lost cluster's object store. The tiered topics
keep their IDs, configs and offsets, and get one replica. No records are copied: the broker reads
them from the store. The directory must be new or empty, and restore never writes to the store.

The restored cluster only reads the store, so a rehearsal is safe while the old cluster runs. Once that
is gone for good, run barnabas cluster confirm-recovery --take-over-store.

Not restored: records that were not uploaded, compacted and other topics without tiered storage,
group offsets, users, ACLs, quotas and broker configs. Each partition ends at its own last upload.
If records have schema ids, restore reserves those in a new topic _schemas, and the schema registry
starts in IMPORT mode.

Broker configs come from the same sources as for barnabas start. Pass S3 keys in the --config file,
or as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.

Restore downloads and verifies every object. A gap or a corrupt object is an error that says what
--partial would do about it. If a partition's last objects were lost, no gap shows that.

Objects of two histories are an error too. If an unclean election or a topic that was created again
explains them, add --one-history. Otherwise move one history's objects out of the store.

--output json prints one object per line: the topics, then a summary.

Exit codes: 0 success, 1 failure, 2 usage error.
`

const path = "barnabas restore"

// slowVerificationBytes is the size from which the wait for the verification is announced.
const slowVerificationBytes = 100 << 20

// Command returns the "restore" command.
func Command() *cli.Command {
	return &cli.Command{
		Name:    "restore",
		Short:   "rebuild a data directory from a backup or from tiered storage",
		Usage:   "[--from LOCATION] [--point ID] [flags]",
		Long:    help,
		Prepare: prepare,
	}
}

// options are the flags of "barnabas restore".
type options struct {
	dataDir, configFile          string
	set                          []string
	from, clusterID, output      string
	dryRun, partial, noRetention bool
	oneHistory, noVerify         bool
	point                        pointOptions
}

func prepare(p *cli.Program, flags *pflag.FlagSet) func() int {
	var o options
	flags.StringVar(&o.from, "from", "", "the backup's `location`, or the lost cluster's remote.log.storage.url")
	flags.StringVar(&o.dataDir, "data", "", "data directory `path` (default: ./"+config.DefaultDataDir+")")
	flags.StringVar(&o.configFile, "config", "", "broker properties `file`")
	flags.StringArrayVar(&o.set, "set", nil, "set a broker config: `key=value` (repeatable)")
	flags.StringVar(&o.clusterID, "cluster-id", "", "the `ID` of the cluster to restore, if the store holds several")
	flags.BoolVar(&o.dryRun, "dry-run", false, "print what would be restored, and write nothing")
	flags.BoolVar(&o.noRetention, "no-retention", false, "set retention.ms and retention.bytes to -1, so that no restored record expires")
	flags.BoolVar(&o.partial, "partial", false, "restore what is intact, even if objects are missing or corrupt")
	flags.BoolVar(&o.oneHistory, "one-history", false, "of conflicting objects, keep the highest leader epoch and the last topic of a name")
	flags.BoolVar(&o.noVerify, "no-verify", false, "do not download the objects, and so miss corrupt ones; with --point, only in a dry run")
	flags.StringVar(&o.output, "output", "table", "output `format`: table or json")
	o.point.register(flags)
	return func() int {
		if o.point.timeout <= 0 {
			return p.FailUsage(path, cli.Usagef("--timeout must be positive"))
		}
		if o.usesPoint(flags) {
			return o.runPoint(p, flags)
		}
		settings, code := o.loadConfig(p)
		if settings == nil {
			return code
		}
		store, err := objectstore.Open(settings, objectstore.Options{Getenv: p.Getenv})
		if err != nil {
			return p.FailUsage(path, err)
		}
		defer store.Close()
		r, err := o.run(p, settings, store)
		if err != nil {
			return p.Fail(path, err)
		}
		return p.Print(r.format(o.output == "json"))
	}
}

// loadConfig returns the restored broker's config, or nil and the exit code.
func (o *options) loadConfig(p *cli.Program) (*config.Settings, int) {
	if err := cli.OneOf("output", o.output, "table", "json"); err != nil {
		return nil, p.FailUsage(path, err)
	}
	o.set = append(o.set, "remote.log.storage.system.enable=true")
	if o.from != "" {
		o.set = append(o.set, "remote.log.storage.url="+o.from)
	}
	settings, code := start.LoadConfig(p, path, o.configFile, o.set, o.dataDir)
	switch {
	case settings == nil:
		return nil, code
	case !settings.HasTieredStorage():
		return nil, p.FailUsage(path, cli.Usagef("specify the object store with --from s3://BUCKET/PREFIX or --from file:///DIRECTORY"))
	case !settings.IsBroker() || !settings.IsVoter() || len(settings.Voters()) > 1:
		return nil, p.FailUsage(path, cli.Usagef("the restored node is its cluster's only broker and voter: "+
			"remove process.roles and the other nodes in controller.quorum.voters from the config, and add nodes afterwards"))
	}
	return settings, cli.ExitOK
}

func (o *options) run(p *cli.Program, settings *config.Settings, store *objectstore.Store) (*report, error) {
	if err := checkEmpty(settings.DataDir()); err != nil && !o.dryRun {
		return nil, err
	}
	ids := newSchemaIDs(o.noVerify)
	plan, err := o.readPlan(p, store, ids)
	if err != nil {
		return nil, err
	}
	for _, problem := range plan.Problems {
		p.Logf("%s: %s", path, cli.EscapeControls(describeProblem(problem)))
	}
	if err := o.checkAccepted(plan.Problems); err != nil {
		return nil, err
	}
	if len(plan.Topics) == 0 {
		return nil, fmt.Errorf("%s holds no records of cluster %s", store, plan.ClusterID)
	}
	if o.noRetention {
		for _, topic := range plan.Topics {
			topic.Configs.Set("retention.ms", "-1")
			topic.Configs.Set("retention.bytes", "-1")
		}
	}
	r := newReport(plan, settings, o.dryRun, o.startCommand(p))
	r.summary.IsVerified = !o.noVerify
	r.summary.Schemas = ids.protect(plan)
	if o.dryRun {
		return r, nil
	}
	if err := beginDataDir(settings, nil); err != nil {
		return nil, err
	}
	if err := writeDataDir(plan, settings); err != nil {
		return nil, fmt.Errorf("%w; delete everything in %s before you try again", err, settings.DataDir())
	}
	return r, nil
}

// checkAccepted returns an error unless the flags accept the workarounds of all problems.
func (o *options) checkAccepted(problems []restore.Problem) error {
	const conflict = "the store holds two histories, so nothing was written; " +
		"move the objects and start markers of one out of the store"
	switch {
	case slices.ContainsFunc(problems, func(p restore.Problem) bool { return p.Workaround == "" }):
		return errors.New(conflict)
	case slices.ContainsFunc(problems, func(p restore.Problem) bool { return p.IsConflict }) && !o.oneHistory:
		return errors.New(conflict + ", or add --one-history")
	case slices.ContainsFunc(problems, func(p restore.Problem) bool { return !p.IsConflict }) && !o.partial:
		return errors.New("objects are missing or corrupt, so nothing was written; add --partial to restore the rest")
	}
	return nil
}

// startCommand returns the command line that starts the restored broker, with a placeholder for
// each secret.
func (o *options) startCommand(p *cli.Program) string {
	words := []string{p.Invocation, "start"}
	if o.dataDir != "" {
		words = append(words, "--data", cli.ShellQuoteIfNeeded(o.dataDir))
	}
	if o.configFile != "" {
		words = append(words, "--config", cli.ShellQuoteIfNeeded(o.configFile))
	}
	for _, word := range o.set {
		name, value, _ := strings.Cut(word, "=")
		if name = strings.TrimSpace(name); config.TypeOf(config.ResourceBroker, name).IsSecret() {
			value = "SECRET"
		}
		words = append(words, "--set", name+"="+cli.ShellQuoteIfNeeded(value))
	}
	return strings.Join(words, " ")
}

// readPlan selects the cluster, and reads what the store has of it.
func (o *options) readPlan(p *cli.Program, store *objectstore.Store, ids *schemaIDs) (plan *restore.Plan, err error) {
	h := host.New(host.Options{})
	e := env.Env{Loop: h.Loop(), Store: store.OnLoop(h)}
	reading := restore.Options{SkipVerification: o.noVerify, OnBatches: ids.scan, OnVerify: func(objects int, bytes int64) {
		if bytes >= slowVerificationBytes {
			p.Logf("%s: verifying %d MiB in %s; --no-verify skips this", path, bytes>>20, cli.Pluralize(objects, "object"))
		}
	}}
	var warnedAt time.Time
	reading.Timeout, reading.OnRetry = o.point.timeout, func(err error) {
		if time.Since(warnedAt) >= time.Minute {
			p.Logf("warning: retrying for up to %v: %v", o.point.timeout, err)
			warnedAt = time.Now()
		}
	}
	err = runTask(h, func(t *task.Task) error {
		clusters, err := reading.Clusters(t, e)
		if err != nil {
			return err
		}
		cluster, err := o.chooseCluster(clusters, store)
		if err != nil {
			return err
		}
		plan, err = reading.Read(t, e, cluster)
		return err
	})
	return plan, err
}

func (o *options) chooseCluster(clusters []string, store fmt.Stringer) (string, error) {
	for _, id := range clusters {
		if id == o.clusterID || o.clusterID == "" && len(clusters) == 1 {
			return id, nil
		}
	}
	switch {
	case len(clusters) == 0:
		return "", fmt.Errorf("%s holds no tiered topics; --from must be the lost cluster's remote.log.storage.url, including its prefix; "+
			"for a backup, add --point", store)
	case o.clusterID != "":
		return "", fmt.Errorf("%s has no cluster %q, only %s", store, o.clusterID, cli.SafeNames(clusters))
	}
	return "", fmt.Errorf("%s holds %d clusters; choose one with --cluster-id: %s", store, len(clusters), cli.SafeNames(clusters))
}

// errDone stops the host's loop when its task has ended.
var errDone = errors.New("done")

// runTask runs the host's loop until do returns.
func runTask(h *host.Host, do func(*task.Task) error) (err error) {
	h.Loop().Go("restore", func(t *task.Task) {
		err = do(t)
		h.Fail(errDone)
	})
	if failed := h.Run(nil); !errors.Is(failed, errDone) {
		return failed
	}
	return err
}
