package restore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"barnabas/core/config"
	"barnabas/net/server"
	"barnabas/net/textfile"
)

// A restore from a backup resumes where its logs end. What the logs do not show is in the marker file:
// one line of JSON with the attempt, and then one for each loss that --partial has accepted.

// attempt holds the choices of the run that has begun a directory.
type attempt struct {
	Point string `json:"point"`
	Flags string `json:"flags"`
	Join  string `json:"join"`
	Node  int32  `json:"node"`

	losses []loss
}

func markerPath(dir string) string { return filepath.Join(dir, server.RestoreMarker) }

// readAttempt returns the unfinished restore in a directory, or nil if it has none that can resume.
func readAttempt(dir string) *attempt {
	data, _ := os.ReadFile(markerPath(dir)) // checkEmpty rejects any other marker
	first, rest, _ := bytes.Cut(data, []byte("\n"))
	a := &attempt{}
	if json.Unmarshal(first, a) != nil || a.Join == "" {
		return nil
	}
	for line := range bytes.Lines(rest) {
		var l loss
		if json.Unmarshal(line, &l) == nil { // a torn line precedes the write that it announces
			a.losses = append(a.losses, l)
		}
	}
	return a
}

// discardTornAttempt removes a marker that a run has created but not filled. Such a run has written
// nothing else.
func discardTornAttempt(dir string) error {
	entries, _ := os.ReadDir(dir) // checkEmpty reports an error
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == lostAndFound })
	if len(entries) != 1 || entries[0].Name() != server.RestoreMarker || readAttempt(dir) != nil {
		return nil
	}
	return os.Remove(markerPath(dir))
}

// checkNotRestored returns an error if the directory is the result of this restore. A run can be killed
// after it has removed its marker, but before it has printed the cluster ID.
func (p *pointPlan) checkNotRestored(dir string, node int32, join string) error {
	if server.CheckRestoreComplete(dir) != nil {
		return nil // checkEmpty reports it
	}
	meta := readMetaProperties(dir)
	// Only a restore derives the directory ID from the cluster ID and the node ID.
	id, err := p.newIdentity(p.point.ID, cmp.Or(join, meta["cluster.id"]))
	if err != nil || id.directoriesOf(node)[0].String() != meta["directory.id"] {
		return nil
	}
	return fmt.Errorf("%s is not empty: an earlier run has completed this restore there. Restore any other nodes with %s --join %s; "+
		"to restore again, choose a new or empty directory with --data", dir, p.flags(p.point.ID), id)
}

// readMetaProperties returns nothing if the directory's meta.properties is missing or malformed.
func readMetaProperties(dir string) map[string]string {
	path, values := filepath.Join(dir, "meta.properties"), map[string]string{}
	text, _ := textfile.ReadWithComments(path)
	pairs, _ := config.Properties(path, text)
	for _, pair := range pairs {
		values[pair.Name] = pair.Value
	}
	return values
}

func (a *attempt) encode() []byte {
	line, _ := json.Marshal(a) // it has only strings and numbers
	return line
}

// recordLosses durably adds losses to the marker.
func recordLosses(dir string, losses []loss) error {
	var lines []byte
	for _, l := range losses {
		line, _ := json.Marshal(l) // it has only strings and numbers
		lines = append(append(lines, '\n'), line...)
	}
	marker, err := os.OpenFile(markerPath(dir), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = marker.Write(lines)
	return errors.Join(err, marker.Sync(), marker.Close())
}

// mismatch returns the error for a run whose choices differ from the attempt's.
func (a *attempt) mismatch(dir string) error {
	return fmt.Errorf("%s holds an unfinished restore of node %d; to continue it, use the same release and config with %s --join %s, "+
		"or else delete everything in the directory", dir, a.Node, a.Flags, a.Join)
}
