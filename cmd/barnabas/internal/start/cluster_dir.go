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
)

// clusterFileName stands in the data folder of a cluster that runs in one process, beside the folders of its brokers. It is there before any
// of them, so that a start which was cut off is finished with the same cluster.
const clusterFileName = "cluster.properties"

// ClusterDir is the data folder of such a cluster.
type ClusterDir struct {
	path      string
	Brokers   int
	clusterID string // of the cluster
	isNew     bool   // nothing of it is on the disk yet
}

// BrokerDir returns a broker's own data folder. Brokers count from 1.
func (c ClusterDir) BrokerDir(number int) string {
	return filepath.Join(c.path, "broker-"+strconv.Itoa(number))
}

// openClusterDir finds the cluster in the folder, or makes one up. Errors: it is the folder of one broker, or of another number of them.
func openClusterDir(dir string, brokers int) (ClusterDir, error) {
	found, err := ReadClusterDir(dir)
	switch {
	case err == nil && found.Brokers != brokers:
		return found, fmt.Errorf("%s holds a cluster of %d brokers, not of %d: start it with --brokers %d, or take another folder with --data",
			dir, found.Brokers, brokers, found.Brokers)
	case err == nil || !errors.Is(err, os.ErrNotExist):
		return found, err
	}
	if _, err := os.Stat(filepath.Join(dir, "meta.properties")); err == nil {
		return found, fmt.Errorf("%s is the folder of a single broker, which can't become a cluster: start it without --brokers, or take another folder with --data",
			dir)
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // it can't fail: the process would end instead
	id[0] &= 1<<7 - 1       // the text must not begin with a dash, which command lines take for a flag
	return ClusterDir{path: dir, Brokers: brokers, clusterID: base64.RawURLEncoding.EncodeToString(id[:]), isNew: true}, nil
}

// ReadClusterDir reads what is said of the cluster. Errors: os.ErrNotExist if there is none; the file is damaged.
func ReadClusterDir(dir string) (ClusterDir, error) {
	c := ClusterDir{path: dir}
	name := filepath.Join(dir, clusterFileName)
	text, err := os.ReadFile(name)
	if err != nil {
		return c, err
	}
	pairs, err := config.Properties(name, string(text))
	for _, pair := range pairs {
		switch pair.Name {
		case "brokers":
			c.Brokers, _ = strconv.Atoi(pair.Value)
		case "cluster.id":
			c.clusterID = pair.Value
		}
	}
	if err != nil || c.Brokers < 1 || c.clusterID == "" {
		return c, fmt.Errorf("%s does not say which cluster this is: write brokers=N, and the cluster.id of %s/meta.properties",
			name, c.BrokerDir(1))
	}
	return c, nil
}

// persist has the file of a new cluster appear, whole and durable.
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
	dir, err := os.Open(c.path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// rejectClusterDir refuses to start one broker in the folder of several.
func rejectClusterDir(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, clusterFileName)); err != nil {
		return nil // it is none of several, or it can't be opened, which the broker finds out itself
	}
	c, err := ReadClusterDir(dir)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s holds a cluster of %d brokers: start it with --brokers %d, or take another folder with --data",
		dir, c.Brokers, c.Brokers)
}
