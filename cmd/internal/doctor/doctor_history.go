package doctor

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/tier"
	"barnabas/disk"
)

const listPage = 1000

// checkHistory reports whether the object store belongs to the directory's cluster and history.
func (d *doctor) checkHistory(found *recoveryResult) {
	if d.store == nil || found.metadata == nil || found.metadata.Err != nil {
		return
	}
	cluster := found.directory.Identity.ClusterID
	writers, err := d.listWriters(cluster)
	is := ""
	if err == nil {
		is, err = compareWriters(found.metadata, writers)
	}
	if err != nil {
		d.failHistory(err, "upload, evict and delete nothing")
		return
	}
	for _, l := range found.directory.Logs().All {
		if err := d.checkRemoteRecords(cluster, l); err != nil {
			d.failHistory(err, "be unable to serve remote records")
			return
		}
	}
	d.addItem("store", "", field("history", is))
}

// compareWriters returns an error if a broker with the node's metadata would stop tiering (rules R9,
// R10), and otherwise the finding.
func compareWriters(node *quorum.Survivor, writers []tier.Writer) (is string, err error) {
	const waysOut = `correct remote.log.storage.url, run barnabas restore, or see "Backups and copies" in TIERED.md`
	is, prefix := "ok", tier.WritersPrefix(node.ClusterID)
	for _, w := range writers {
		if node.Image.HasRegistered(w.Incarnation, w.Epoch) {
			continue
		}
		unknown := "object " + prefix + w.Name() + " is unknown to this directory's metadata, " +
			"as happens when a cluster is copied, or restarted from a backup or an empty disk"
		if !mayBeStale(node, w) {
			return "", errors.New(unknown + "; " + waysOut)
		}
		is = "undecided: " + unknown + ", but also if other nodes ran after this one; if none did, " + waysOut
	}
	last, hasLast := tier.ParseWriter(node.Image.LastWriter())
	if hasLast && !slices.ContainsFunc(writers, func(w tier.Writer) bool { return w.Implies(last) }) {
		return "", fmt.Errorf("the object store lacks %s%s, so it is not the one that this cluster uses; "+
			"correct remote.log.storage.url or, if the store was lost, create that object empty", prefix, last.Name())
	}
	return is, nil
}

// mayBeStale reports whether the cluster can have recorded the writer without this node.
func mayBeStale(node *quorum.Survivor, w tier.Writer) bool {
	return !node.IsSoleVoter && w.Broker != node.NodeID
}

func (d *doctor) failHistory(err error, consequence string) {
	d.addItem("store", "", field("history", "FAILED: "+err.Error()))
	d.failStore(consequence)
}

func (d *doctor) listWriters(cluster string) (writers []tier.Writer, err error) {
	prefix := tier.WritersPrefix(cluster)
	for page, after := (env.Listing{More: true}), ""; page.More; {
		if page, err = d.list(prefix, after, listPage); err != nil {
			return nil, err
		}
		for _, o := range page.Objects {
			after = o.Name
			if w, ok := tier.ParseWriter(strings.TrimPrefix(o.Name, prefix)); ok {
				writers = append(writers, w)
			}
		}
	}
	return writers, nil
}

// checkRemoteRecords returns an error if the store has nothing of a log that relies on it.
func (d *doctor) checkRemoteRecords(cluster string, l *storage.Log) error {
	if !l.HasRemote() {
		return nil
	}
	prefix := tier.PartitionPrefix(cluster, l.TopicID, l.Partition)
	page, err := d.list(prefix, "", 1)
	if err == nil && len(page.Objects) == 0 {
		return fmt.Errorf("the records of %s below offset %d are remote, but there is no object under %s; "+
			"unless they were deleted after this node stopped, correct remote.log.storage.url", l.Name, l.LocalStart(), prefix)
	}
	return err
}

// list takes a directory store that does not exist yet for an empty one, as a broker does.
func (d *doctor) list(prefix, after string, limit int) (env.Listing, error) {
	page, err := d.store.List(prefix, after, limit)
	if errors.Is(err, disk.ErrStoreNotCreated) {
		return env.Listing{}, nil
	}
	return page, err
}
