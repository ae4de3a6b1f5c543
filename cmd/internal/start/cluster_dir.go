package start

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"barnabas/core/config"
	"barnabas/disk"
	"barnabas/net/textfile"
)

// clusterFileName is the file that marks the data directory of an in-process cluster. It is written
// before the brokers' subdirectories, so that an interrupted first start resumes with the same
// cluster ID.
const clusterFileName = "cluster.properties"

// ClusterDir is the data directory of a cluster started with --brokers.
type ClusterDir struct {
	path      string
	Brokers   int
	clusterID string
	isNew     bool // not written to disk yet
}

// BrokerDir returns a broker's data directory. Brokers are numbered from 1.
func (c ClusterDir) BrokerDir(number int) string {
	return filepath.Join(c.path, "broker-"+strconv.Itoa(number))
}

// openClusterDir reads the cluster in dir, or generates an ID for a new one. It fails if dir
// belongs to a single broker or to a cluster of another size.
func openClusterDir(dir string, brokers int) (ClusterDir, error) {
	found, err := ReadClusterDir(dir)
	switch {
	case err == nil && found.Brokers != brokers:
		return found, fmt.Errorf("%s holds a cluster of %d brokers, not %d: start it with --brokers %d, or choose another directory with --data",
			dir, found.Brokers, brokers, found.Brokers)
	case err == nil || !errors.Is(err, os.ErrNotExist):
		return found, err
	}
	if _, err := os.Stat(filepath.Join(dir, "meta.properties")); err == nil {
		return found, fmt.Errorf("%s belongs to a single broker and cannot become a cluster: start it without --brokers, or choose another directory with --data",
			dir)
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails; it crashes the process instead
	id[0] &= 1<<7 - 1       // the ID must not start with a dash, which would be parsed as a flag
	return ClusterDir{path: dir, Brokers: brokers, clusterID: base64.RawURLEncoding.EncodeToString(id[:]), isNew: true}, nil
}

// ReadClusterDir reads the cluster file in dir. It returns os.ErrNotExist if there is none, and
// another error if it is malformed.
func ReadClusterDir(dir string) (ClusterDir, error) {
	c := ClusterDir{path: dir}
	name := filepath.Join(dir, clusterFileName)
	text, err := textfile.ReadWithComments(name)
	if err != nil {
		return c, err
	}
	pairs, err := config.Properties(name, text)
	for _, pair := range pairs {
		switch pair.Name {
		case "brokers":
			c.Brokers, _ = strconv.Atoi(pair.Value)
		case "cluster.id":
			c.clusterID = pair.Value
		}
	}
	if err != nil || c.Brokers < 1 || c.clusterID == "" {
		return c, fmt.Errorf("%s is malformed: it needs brokers=N, and the cluster.id from %s/meta.properties",
			name, c.BrokerDir(1))
	}
	return c, nil
}

// persist atomically and durably writes the cluster file of a new cluster.
func (c ClusterDir) persist() error {
	if !c.isNew {
		return nil
	}
	mode := disk.DirMode(c.path)
	if err := os.MkdirAll(filepath.Dir(c.path), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(c.path, mode); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	name := filepath.Join(c.path, clusterFileName)
	file, err := os.OpenFile(name+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode&0o666)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "brokers=%d\ncluster.id=%s\n", c.Brokers, c.clusterID)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(name+".tmp", name); err != nil {
		return err
	}
	return disk.SyncDir(c.path)
}

// rejectClusterDir prevents a single broker from starting in a cluster's directory.
func rejectClusterDir(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, clusterFileName)); err != nil {
		return nil // not a cluster, or unreadable, which the broker reports itself
	}
	c, err := ReadClusterDir(dir)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s holds a cluster of %d brokers: start it with --brokers %d, or choose another directory with --data",
		dir, c.Brokers, c.Brokers)
}
