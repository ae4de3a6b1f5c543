package storage

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Identity holds the contents of a log directory's meta.properties.
type Identity struct {
	ClusterID string
	NodeID    int32
	Directory [16]byte
}

const (
	identityFile = segment.MetaPropertiesFile
	// exclusiveVersion is used while this broker owns the directory. Apache Kafka rejects it, as it
	// must, because it would miss the writes that are only in the journal (rule K1).
	exclusiveVersion = 2
	// sharedVersion is Kafka's version: Kafka owns the directory, or a clean shutdown left it
	// complete.
	sharedVersion     = 1
	maxSmallFileBytes = 64 << 10
)

// MetadataDir is the partition directory of the metadata log.
const MetadataDir = "__cluster_metadata-0"

var uuidEncoding = base64.RawURLEncoding

// openIdentity reads the identity and version of the directory, or generates an identity for a new
// one. Open writes a new identity last, so a directory with an identity always has a journal.
func openIdentity(t *task.Task, e env.Env, o Options) (id Identity, version int, fresh bool, err error) {
	name := o.Dir + "/" + identityFile
	p, err := readFile(t, e.Disk, name, maxSmallFileBytes)
	if errors.Is(err, env.ErrNotExist) {
		id, err := newIdentity(t, e, o)
		return id, exclusiveVersion, true, err
	}
	if err == nil {
		id, version, err = parseIdentity(p)
	} else if !errors.Is(err, env.ErrIO) {
		return Identity{}, 0, false, err
	}
	switch {
	case errors.Is(err, env.ErrIO): // it names the file
	case err != nil:
		err = fmt.Errorf("%s: %w", name, err)
	case id.NodeID != o.NodeID:
		err = fmt.Errorf("%s: the directory belongs to node %d, but this is node %d: set node.id or use another directory",
			name, id.NodeID, o.NodeID)
	case o.ClusterID != "" && id.ClusterID != o.ClusterID:
		err = fmt.Errorf("%s: the directory belongs to cluster %s, not %s", name, id.ClusterID, o.ClusterID)
	}
	if err != nil { // the file has no checksum, so each of these errors can be corruption
		err = fmt.Errorf("%w. If the file is corrupt, move it aside, and the next start explains how to rebuild it; or %w", err, damage.ErrRestore)
	}
	return id, version, false, err
}

func parseIdentity(p []byte) (Identity, int, error) {
	m, err := segment.DecodeMetaProperties(p)
	switch {
	case errors.Is(err, segment.ErrVersion):
		return Identity{}, 0, errors.New("the directory was written by Apache Kafka in ZooKeeper mode, which is not supported: upgrade it to Kafka 4 first")
	case err != nil:
		return Identity{}, 0, err
	case m.Version > exclusiveVersion:
		return Identity{}, 0, fmt.Errorf("unsupported version %d: use a newer version with this directory", m.Version)
	case m.Directory == [16]byte{}:
		return Identity{}, 0, errors.New("directory.id is missing, so Apache Kafka wrote it before version 3.7: start Kafka 4 on the directory once")
	}
	return Identity{ClusterID: m.ClusterID, NodeID: m.NodeID, Directory: m.Directory}, m.Version, nil
}

// newIdentity generates an identity, and removes the files of an interrupted first start. It fails
// if the directory holds a nonempty journal or the records of a topic.
func newIdentity(t *task.Task, e env.Env, o Options) (Identity, error) {
	names, err := e.Disk.List(o.Dir).Wait(t)
	if err != nil {
		return Identity{}, err
	}
	if orphan := findDirWithRecords(t, e.Disk, o.Dir, names); orphan != "" {
		return Identity{}, missingIdentityError(t, e.Disk, o.Dir, "records in "+orphan, names)
	}
	journals := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !removal.IsJournalFile(name) })
	if len(journals) > 0 {
		blank, err := journal.IsBlank(t, e.Disk, o.Dir, journals)
		if err != nil {
			return Identity{}, fmt.Errorf("%s holds a journal but no %s: %w", o.Dir, identityFile, err)
		}
		if !blank {
			return Identity{}, missingIdentityError(t, e.Disk, o.Dir, "a journal", names)
		}
	}
	for _, name := range journals {
		if _, err := removal.In(&e, o.Dir).Remove(removal.UnusedJournal, o.Dir+"/"+name).Wait(t); err != nil {
			return Identity{}, err
		}
	}
	id := Identity{ClusterID: o.ClusterID, NodeID: o.NodeID, Directory: e.Random.UUID(env.StreamDirectoryID)}
	if id.ClusterID == "" && o.FindCluster != nil {
		if id.ClusterID, err = o.FindCluster(t); err != nil {
			return Identity{}, err
		}
	}
	if id.ClusterID == "" {
		cluster := e.Random.UUID(env.StreamClusterID)
		id.ClusterID = uuidEncoding.EncodeToString(cluster[:])
	}
	return id, nil
}

// missingIdentityError explains how to rebuild meta.properties, because the directory may have the
// only copy of its records. The broker does not do that itself: the journal has only the directory
// ID, and a wrong data path would give another node's records this node's identity. names are the
// directory's entries.
func missingIdentityError(t *task.Task, disk env.Disk, dir, contents string, names []string) error {
	err := fmt.Errorf("%s holds %s but no %s: files were removed from the directory", dir, contents, identityFile)
	id, ok := journal.DirectoryID(t, disk, dir)
	if !ok {
		return fmt.Errorf("%w; %w", err, damage.ErrRestore)
	}
	version := fmt.Sprintf("%d (%d if Apache Kafka used the directory last)", exclusiveVersion, sharedVersion)
	if slices.Contains(names, segment.CleanShutdownFile) { // its signature tells who used the directory last
		version = fmt.Sprint(sharedVersion)
	}
	return fmt.Errorf("%w. To keep the records, create that file with four lines: directory.id=%s, version=%s, and the node.id and "+
		"cluster.id of the broker that wrote them. If other brokers have all of them, you can give this one an empty directory instead",
		err, uuidEncoding.EncodeToString(id[:]), version)
}

// findDirWithRecords returns the first partition directory among names that holds records, or "". A
// new log directory knows no topics, so a new topic of that name would overwrite them.
func findDirWithRecords(t *task.Task, disk env.Disk, dir string, names []string) string {
	for _, name := range names {
		f, err := segment.ParsePartitionDir(name)
		if err != nil || f.State != segment.Live || name == MetadataDir {
			continue // an interrupted first start may have left a metadata log
		}
		files, err := disk.List(dir + "/" + name).Wait(t)
		if err != nil {
			continue // not a directory
		}
		if slices.ContainsFunc(files, isSegmentFile) {
			return name
		}
	}
	return ""
}

// writeIdentity durably writes meta.properties with the given version.
func writeIdentity(t *task.Task, e env.Env, dir string, id Identity, version int) error {
	text := segment.EncodeMetaProperties(segment.MetaProperties{
		Version: version, ClusterID: id.ClusterID, NodeID: id.NodeID, Directory: id.Directory,
	})
	err := replaceRootFile(t, e, dir, identityFile, text)
	if err == nil {
		_, err = e.Disk.SyncDir(dir).Wait(t)
	}
	if errors.Is(err, env.ErrNoSpace) {
		// A restart on a full disk must not need space, and the two versions differ in one byte.
		// Only a first start needs space. If the temporary file remains, the next write removes it.
		_, _ = removal.In(&e, dir).Remove(removal.Derived, dir+"/"+identityFile+".tmp").Wait(t)
		if again := overwriteIdentity(t, e, dir, text); !errors.Is(again, env.ErrNotExist) {
			err = again
		}
	}
	return damage.Mark(damage.Identity, err)
}

// overwriteIdentity overwrites meta.properties in place. The file must have the same length.
func overwriteIdentity(t *task.Task, e env.Env, dir string, text []byte) error {
	file, err := e.Disk.Open(dir+"/"+identityFile, env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err == nil && size != int64(len(text)) {
		err = fmt.Errorf("%s/%s: %w to write a new version", dir, identityFile, env.ErrNoSpace)
	}
	if err != nil {
		return err
	}
	if _, err := file.WriteAt(text, 0).Wait(t); err != nil {
		return err
	}
	_, err = file.Sync().Wait(t)
	return err
}

// replaceRootFile writes a temporary file and renames it to base. It does not sync the directory.
func replaceRootFile(t *task.Task, e env.Env, dir, base string, text []byte) error {
	name := dir + "/" + base
	// A power loss during an earlier rename may have left both names, in which case the temporary
	// name is a link to the file itself.
	if _, err := removal.In(&e, dir).Remove(removal.Derived, name+".tmp").Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	file, err := e.Disk.Open(name+".tmp", env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteAt(text, 0).Wait(t); err != nil {
		return err
	}
	if _, err := file.Sync().Wait(t); err != nil {
		return err
	}
	_, err = e.Disk.Rename(name+".tmp", name).Wait(t)
	return err
}
