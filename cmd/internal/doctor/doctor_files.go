package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/core/storage/inspect"

	"barnabas/cmd/internal/start"
	"barnabas/core/storage"
	"barnabas/disk"
)

// inspectFile parses one file as dump-log does, and returns its items of the given kind.
func (d *doctor) inspectFile(name, kind string) ([]storage.Item, error) {
	file, err := openInspected(filepath.Join(d.dir, name))
	if err != nil {
		return nil, err
	}
	defer file.close()
	var items []storage.Item
	_, err = inspect.Decode(file.File, inspect.Options{}, func(i storage.Item) error {
		if i.Kind == kind {
			items = append(items, i)
		}
		return nil
	})
	return items, err
}

// fieldValue returns the value of an item's field, or nil.
func fieldValue(i storage.Item, name string) any {
	for _, f := range i.Fields {
		if f.Name == name {
			return f.Value
		}
	}
	return nil
}

const propertiesFile = "meta.properties"

// nodeID returns the node ID from meta.properties.
func (d *doctor) nodeID() (any, error) {
	items, err := d.inspectFile(propertiesFile, "properties")
	if err != nil || len(items) == 0 || items[0].Problem != "" {
		return nil, errors.Join(errors.New("meta.properties has no node ID"), err)
	}
	return fieldValue(items[0], "node"), nil
}

// checkMetaProperties reports the identity in meta.properties.
func (d *doctor) checkMetaProperties() error {
	items, err := d.inspectFile(propertiesFile, "properties")
	if errors.Is(err, fs.ErrNotExist) {
		d.addItem("identity", "", field("is", "none: no broker has been started in this directory"))
		return nil
	}
	if err != nil {
		return err
	}
	for _, i := range items {
		d.addItem("identity", i.Problem, i.Fields...)
	}
	return nil
}

// checkCheckpoints reports the state of both journal checkpoints. An incomplete one is not
// corruption, because a crash can tear it.
func (d *doctor) checkCheckpoints() error {
	newest := uint64(0)
	var numbers [2]uint64
	var is [2]string
	for which, name := range checkpointNames {
		p, err := d.inspectFile(name, "header")
		switch {
		case errors.Is(err, fs.ErrNotExist):
			is[which] = "not there"
		case errors.Is(err, fs.ErrPermission):
			return err
		case err != nil:
			is[which] = "not readable (" + err.Error() + ")"
			d.addItem("checkpoint", err.Error(), field("name", name))
		case len(p) == 0:
			is[which] = "empty"
		case p[0].Problem != "":
			is[which] = "not whole (" + p[0].Problem + ")"
		default:
			numbers[which], _ = fieldValue(p[0], "number").(uint64)
			newest, is[which] = max(newest, numbers[which]), "whole"
		}
	}
	for which, name := range checkpointNames {
		fields := []storage.Field{field("name", name), field("is", is[which])}
		if is[which] == "whole" {
			fields = append(fields, field("number", numbers[which]), field("newest", numbers[which] == newest))
		}
		d.addItem("checkpoint", "", fields...)
	}
	return nil
}

var checkpointNames = [2]string{"journal-0.checkpoint", "journal-1.checkpoint"}

// expectedPaths is the set of relative paths that belong in the directory. "dir/*" covers all files
// in dir.
type expectedPaths map[string]bool

// checkSegments checks that a log's segment files exist and have the expected sizes. It returns the
// number that do not.
func (d *doctor) checkSegments(l *storage.LogReport, known expectedPaths) (missing int) {
	if len(l.Segments) == 0 { // a clean stop gives such a log an empty segment, for Apache Kafka
		for _, suffix := range []string{"log", "index", "timeindex"} {
			name := fmt.Sprintf("%s/%020d.%s", l.Name, l.End, suffix)
			info, err := os.Stat(filepath.Join(d.dir, name))
			known[name] = err == nil && info.Size() == 0
		}
	}
	for _, s := range l.Segments {
		name := l.Name + "/" + s.Name
		known[name] = true
		for _, derived := range s.Derived {
			known[l.Name+"/"+derived] = true
		}
		if s.Filled == 0 {
			continue
		}
		fields := []storage.Field{field("file", name), field("base", s.Base), field("last", s.End-1)}
		info, err := os.Stat(filepath.Join(d.dir, name))
		switch {
		case err != nil:
			missing++
			d.addItem("segment", fmt.Sprintf("the file is missing (%v)", err), fields...)
		case info.Size() < int64(s.Filled):
			missing++
			d.addItem("segment", fmt.Sprintf("file size: got %d bytes, want at least %d", info.Size(), s.Filled), fields...)
		case s.Sealed && info.Size() != int64(s.Bytes):
			missing++
			d.addItem("segment", fmt.Sprintf("file size: got %d bytes, but it was sealed at %d", info.Size(), s.Bytes), fields...)
		}
	}
	return missing
}

// reportUnknownFiles lists the files and directories that belong to no log in the journal. They are
// harmless.
func (d *doctor) reportUnknownFiles(known expectedPaths) error {
	root := disk.NativePath(d.dir)
	return filepath.WalkDir(root, func(at string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, at)
		if err != nil || name == "." {
			return err
		}
		name = filepath.ToSlash(name)
		_, isSetAside := storage.ParseQuarantineName(name)
		switch {
		case isSetAside:
			d.addItem("quarantine", "", field("file", name), field("is", "records that were set aside; see barnabas quarantine list"))
			if entry.IsDir() {
				return fs.SkipDir
			}
		case strings.HasPrefix(name, "quarantine-commit-"):
			d.addItem("quarantine", "", field("file", name), field("is", "a copy of a corrupt journal commit; it can be deleted"))
		case strings.HasPrefix(name, storage.QuarantinedBatchPrefix):
			d.addItem("quarantine", "", field("file", name), field("is", "a copy of a corrupt batch; the broker does not need it"))
		case known.has(name):
		case strings.HasPrefix(name, "rebuild-") && strings.Contains(name, ".journal-") && !entry.IsDir():
			d.addItem("quarantine", "", field("file", name), field("is", "part of a journal that a rebuild has replaced; it can be deleted"))
		case entry.IsDir():
			d.addItem("stranger", "", field("folder", name))
			return fs.SkipDir
		default:
			d.addItem("stranger", "", field("file", name))
		}
		return nil
	})
}

// metadataFiles are the files other than segments that belong in a partition directory, or at the
// top of a data directory that Apache Kafka may also use.
var metadataFiles = []string{
	"partition.metadata", "leader-epoch-checkpoint", "quorum-state", "recovery-point-offset-checkpoint",
	"log-start-offset-checkpoint", "replication-offset-checkpoint", ".kafka_cleanshutdown", "last-boot", "repair-blocks", "scrub-position", "takeover-begun", "tls.pem", "tls-authority.pem", "tls-authority-key.pem", "metrics-token", start.AdminPasswordFile, propertiesFile, propertiesFile + ".tmp",
	disk.StoreRecordFile, start.ConsoleTokenFile, "compaction-reserve", storage.CommitMarkFile, storage.LocationFile,
	storage.LastRunFile, storage.LastRunFile + ".tmp",
}

// has reports whether a path belongs in the directory.
func (k expectedPaths) has(name string) bool {
	base, parent := path.Base(name), path.Dir(name)
	switch {
	case k[name], k[parent+"/*"]:
		return true
	case parent == ".":
		return base == ".lock" || strings.HasPrefix(base, "journal-") || slices.Contains(metadataFiles, base)
	}
	isExported := path.Ext(base) == ".snapshot" || path.Ext(base) == ".txnindex" // by a clean stop, for Apache Kafka
	return k[parent] && (isExported || slices.Contains(metadataFiles, base))
}
