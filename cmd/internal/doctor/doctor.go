package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/start"
	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/disk"
	"barnabas/net/host"
	"barnabas/net/objectstore"
	"barnabas/net/server"
)

const doctorHelp = `Inspects the data directory of a stopped broker. It runs the broker's own recovery with all writes
kept in memory, so nothing in the directory changes.

It verifies the metadata and every journal commit that a start would replay, and checks that segment
files exist and have the expected sizes. --deep also reads and verifies every batch. For a
directory of Apache Kafka, it runs a takeover's checks and lists the configs that will not apply.
A line "stranger" names a file that belongs to no log.

With --config or --set, it reads the broker's config as barnabas start does. If that enables tiered
storage, it also tests the object store, even while the broker runs: it puts, lists, reads and
deletes one small object. For a stopped broker, it checks that the store is this cluster's, and that
no copy of the cluster has written to it.

The last line is the verdict: what a start would do. --output json prints one object per line.

Exit codes: 0 a start would succeed, 1 the directory could not be inspected, 2 usage error, 6
corruption was found, a start would fail, or the object store failed.
`

// doctorFlags are the flags of "barnabas doctor".
type doctorFlags struct {
	dataDir string
	output  string
	deep    bool

	configFile string
	set        []string
}

const doctorPath = "barnabas doctor"

func prepareDoctor(p *cli.Program, flags *pflag.FlagSet) func() int {
	var f doctorFlags
	flags.StringVar(&f.dataDir, "data", config.DefaultDataDir, "data directory `path`")
	flags.StringVar(&f.configFile, "config", "", "broker properties `file`, for the object store, log.dirs and a takeover")
	flags.StringArrayVar(&f.set, "set", nil, "set a broker config: `key=value` (repeatable)")
	flags.BoolVar(&f.deep, "deep", false, "verify every batch in the segment files")
	flags.StringVar(&f.output, "output", "table", "output `format`: table or json")
	return func() int {
		if err := cli.OneOf("output", f.output, "table", "json"); err != nil {
			return p.FailUsage(doctorPath, err)
		}
		if f.configFile == "" && len(f.set) == 0 {
			return runDoctor(p, f, nil)
		}
		if !flags.Changed("data") {
			f.dataDir = ""
		}
		settings, code := start.LoadConfig(p, doctorPath, f.configFile, f.set, f.dataDir)
		if settings == nil {
			return code
		}
		f.dataDir = settings.DataDir()
		return runDoctor(p, f, settings)
	}
}

// runDoctor prints the report. settings is nil if no config was given.
func runDoctor(p *cli.Program, f doctorFlags, settings *config.Settings) int {
	if c, err := start.ReadClusterDir(f.dataDir); err == nil {
		return p.Fail(doctorPath, fmt.Errorf("%s holds a cluster of %d brokers with one directory each; inspect them one at a time, as in --data %s",
			f.dataDir, c.Brokers, c.BrokerDir(1)))
	}
	d := &doctor{dir: f.dataDir, deep: f.deep, settings: settings}
	if settings != nil && settings.HasTieredStorage() {
		store, err := objectstore.Open(settings, objectstore.Options{Getenv: p.Getenv})
		if err != nil {
			return p.Fail(doctorPath, err)
		}
		defer store.Close()
		d.checkStore(store)
	} else if settings != nil {
		d.addItem("store", "", field("is", "none: tiered storage is off"))
	}
	if _, err := os.Stat(d.dir); settings != nil && errors.Is(err, fs.ErrNotExist) {
		d.addVerdict("create the data directory " + d.dir) // a config can be tested before the first start
	} else if err := d.examine(); err != nil {
		return p.Fail(doctorPath, err)
	}
	show := writeItem
	if f.output == "json" {
		show = writeItemJSON
	}
	var text strings.Builder
	for _, i := range d.items {
		_ = show(&text, i)
	}
	switch code := p.Print(text.String()); {
	case code != cli.ExitOK:
		return code
	case d.problems > 0, d.inUse, d.unsupported, d.storeFailure != "":
		return cli.ExitViolation
	}
	return cli.ExitOK
}

// doctor collects the findings about one data directory.
type doctor struct {
	dir         string
	deep        bool
	settings    *config.Settings // nil if no config was given
	items       []storage.Item
	problems    int  // number of items that report corruption
	inUse       bool // locked by a running broker, so nothing was inspected
	unsupported bool // a start rejects the directory for a reason other than corruption

	assumesRebuild bool // the dry run behaves as if rebuildFile existed

	store        *objectstore.Store // nil unless it can be listed
	storeFailure string             // the consequence of the first store operation that failed, or ""
}

// addItem appends a finding. problem describes corruption, or is "".
func (d *doctor) addItem(kind, problem string, fields ...storage.Field) {
	if problem != "" {
		d.problems++
	}
	d.items = append(d.items, storage.Item{Kind: kind, Problem: problem, Fields: fields})
}

func field(name string, value any) storage.Field { return storage.Field{Name: name, Value: value} }

// examine runs all checks. It returns an error only if the directory cannot be inspected.
func (d *doctor) examine() error {
	info, err := os.Stat(d.dir)
	if err != nil {
		return fmt.Errorf("%w: specify the data directory with --data", err)
	}
	if !info.IsDir() {
		return fmt.Errorf("%s is not a directory: specify the data directory with --data", d.dir)
	}
	seen, err := disk.Inspect(d.dir)
	if err != nil {
		return err
	}
	d.reportFileSystem(seen)
	d.checkPermissions()
	if seen.Locked == nil {
		seen.Locked = server.CheckKafkaStopped(d.dir)
	}
	if seen.Locked != nil {
		d.inUse = true
		if d.store != nil {
			d.addItem("store", "", field("history", "not checked while the broker runs; barnabas topic describe reports stalls"))
		}
		d.addItem("lock", "", field("is", "in use: "+seen.Locked.Error()))
		d.addVerdict("fail: " + seen.Locked.Error() + "; stop the broker first, because the directory changes while it runs")
		return nil
	}
	d.addItem("lock", "", field("is", "free"))
	if err := server.CheckRestoreComplete(d.dir); err != nil {
		d.unsupported = true
		d.addVerdict("fail: " + err.Error())
		return nil
	}
	if err := d.checkMetaProperties(); err != nil {
		return err
	}
	if err := d.checkCheckpoints(); err != nil {
		return err
	}
	found, err := d.dryRunRecovery()
	switch {
	case errors.Is(err, fs.ErrPermission):
		return err
	case errors.Is(err, errRebuildPending):
		for _, loss := range found.rebuildLosses {
			d.addItem("rebuild", loss)
		}
		d.addVerdict("rebuild the journal from its intact commits and the partition logs")
		return nil
	case errors.As(err, new(*storage.ImportError)) && errors.Is(err, errors.ErrUnsupported):
		d.unsupported = true
		d.addItem("recovery", "", field("is", "not attempted: Barnabas does not take over this Kafka directory"))
		d.addVerdict("fail: " + err.Error())
		return nil
	case err != nil:
		d.addItem("recovery", err.Error())
		d.addVerdict("fail: " + err.Error())
		return nil
	}
	d.reportTakeover(found.takeover)
	d.checkHistory(found)
	return d.reportRecovery(found)
}

// reportTakeover lists what a takeover would keep without applying it. takeover may be nil.
func (d *doctor) reportTakeover(takeover *core.Takeover) {
	if takeover == nil {
		return
	}
	for _, state := range append(takeover.IgnoredConfigs, takeover.IgnoredState) {
		if state != "" {
			d.addItem("ignored", "", field("is", state))
		}
	}
}

// reportFileSystem reports the directory's file system and its durability.
func (d *doctor) reportFileSystem(seen disk.DirInfo) {
	guarantee := "synced data survives a power loss"
	if !seen.Durable {
		guarantee = "nothing survives a power loss, because the file system is in memory"
	}
	d.addItem("folder", "", field("path", d.dir), field("file system", seen.FileSystem), field("free bytes", seen.FreeBytes),
		field("promise", guarantee))
}

// addVerdict appends the last line, which states what a start would do.
func (d *doctor) addVerdict(action string) {
	if d.storeFailure != "" {
		action += "; with this object store the broker would " + d.storeFailure
	}
	d.items = append(d.items, storage.Item{Kind: "verdict", Fields: []storage.Field{field("a start would:", action)}})
}

// recoveryResult is the outcome of the recovery dry run.
type recoveryResult struct {
	directory       *storage.Directory
	report          storage.Report
	logLines        []string         // logged during recovery
	batches, bytes  int64            // valid batches and their size, with --deep
	batchesErr      error            // why reading the batches stopped early
	metadata        *quorum.Survivor // nil without a metadata log
	takeover        *core.Takeover   // nil unless Apache Kafka used the directory last
	rebuildLosses   []string         // set with errRebuildPending
	segmentsMissing int
}

// errDone stops the host's loop when the inspection is complete.
var errDone = errors.New("inspection complete")

// dryRunRecovery runs the broker's recovery on an in-memory overlay of the directory. An error
// means that a start would fail.
func (d *doctor) dryRunRecovery() (*recoveryResult, error) {
	return d.withRecovered(func(t *task.Task, found *recoveryResult) error {
		if d.deep {
			found.batches, found.bytes, found.batchesErr = found.directory.VerifyBatches(t)
		}
		// The report comes first, because a repair of the metadata writes all logs back to the overlay.
		found.report = found.directory.Report()
		if found.directory.Find(protocol.MetadataTopicID(), 0) != nil {
			s, err := quorum.ReadSurvivor(t, found.directory)
			if err != nil {
				return err
			}
			found.metadata = s
			for i, l := range found.directory.Report().Logs { // the read may have found or repaired ranges
				found.report.Logs[i].CorruptRanges = l.CorruptRanges
			}
		}
		return nil
	})
}

// withRecovered calls inspect while the directory is open on the overlay.
func (d *doctor) withRecovered(inspect func(*task.Task, *recoveryResult) error) (*recoveryResult, error) {
	pairs := []config.Pair{start.FlagPair("--data", "log.dirs", d.dir)}
	if m, err := d.nodeID(); err == nil {
		pairs = append(pairs, start.FlagPair("--data", "node.id", fmt.Sprint(m)))
	}
	settings, _, err := config.Parse(pairs)
	if err != nil {
		return nil, err
	}
	found := &recoveryResult{}
	h := host.New(host.Options{Log: event.Func(func(line string) { found.logLines = append(found.logLines, line) })})
	overlay, hasPlannedRebuild := newOverlayDisk(h), false
	if d.assumesRebuild {
		overlay.files[filepath.Join(d.dir, rebuildFile)] = &overlayInode{}
	}
	e := h.Env(overlay, nil)
	options := core.StorageOptions(core.Options{Settings: settings, Dir: d.dir})
	if d.settings != nil && d.settings.Origin("node.id").Source != config.FromTable {
		options.NodeID = int32(d.settings.Int("node.id"))
	}
	options.ValidateImport = func(t *task.Task, dir *storage.Directory) (err error) {
		found.takeover, err = core.CheckTakeover(t, dir, cmp.Or(d.settings, settings))
		if err != nil || !dir.IsRebuilt {
			return err
		}
		found.rebuildLosses, hasPlannedRebuild = dir.RebuildLosses(), true
		for _, name := range found.takeover.StrayLogs {
			found.rebuildLosses = append(found.rebuildLosses, "set aside: "+name+", which the metadata lacks")
		}
		return errRebuildPending // the rebuild's writes could exceed the memory
	}
	return found, runTask(h, func(t *task.Task) (err error) {
		found.directory, err = storage.Open(t, e, options)
		if hasPlannedRebuild {
			return errRebuildPending
		}
		if err != nil {
			return err
		}
		return inspect(t, found)
	})
}

// runTask runs the host's loop until do returns.
func runTask(h *host.Host, do func(*task.Task) error) (err error) {
	h.Loop().Go("doctor", func(t *task.Task) {
		err = do(t)
		h.Fail(errDone)
	})
	if failed := h.Run(nil); !errors.Is(failed, errDone) {
		return failed
	}
	return err
}
