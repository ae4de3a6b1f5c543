package main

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

// clusterFile stands in the data folder of a cluster that runs in one process, beside the folders of its brokers. It is there before any
// of them, so that a start which was cut off is finished with the same cluster.
const clusterFile = "cluster.properties"

// clusterFolder is the data folder of such a cluster.
type clusterFolder struct {
	folder  string
	brokers int
	id      string // of the cluster
	isNew   bool   // nothing of it is on the disk yet
}

// ofBroker returns a broker's own data folder. Brokers count from 1.
func (c clusterFolder) ofBroker(number int) string {
	return filepath.Join(c.folder, "broker-"+strconv.Itoa(number))
}

// findCluster finds the cluster in the folder, or makes one up. Errors: it is the folder of one broker, or of another number of them.
func findCluster(folder string, brokers int) (clusterFolder, error) {
	found, err := readClusterFolder(folder)
	switch {
	case err == nil && found.brokers != brokers:
		return found, fmt.Errorf("%s holds a cluster of %d brokers, not of %d: start it with --brokers %d, or take another folder with --data",
			folder, found.brokers, brokers, found.brokers)
	case err == nil || !errors.Is(err, os.ErrNotExist):
		return found, err
	}
	if _, err := os.Stat(filepath.Join(folder, "meta.properties")); err == nil {
		return found, fmt.Errorf("%s is the folder of a single broker, which can't become a cluster: start it without --brokers, or take another folder with --data",
			folder)
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // it can't fail: the process would end instead
	id[0] &= 1<<7 - 1       // the text must not begin with a dash, which command lines take for a flag
	return clusterFolder{folder: folder, brokers: brokers, id: base64.RawURLEncoding.EncodeToString(id[:]), isNew: true}, nil
}

// readClusterFolder reads what is said of the cluster. Errors: os.ErrNotExist if there is none; the file is damaged.
func readClusterFolder(folder string) (clusterFolder, error) {
	c := clusterFolder{folder: folder}
	name := filepath.Join(folder, clusterFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return c, err
	}
	pairs, err := config.Properties(name, string(text))
	for _, pair := range pairs {
		switch pair.Name {
		case "brokers":
			c.brokers, _ = strconv.Atoi(pair.Value)
		case "cluster.id":
			c.id = pair.Value
		}
	}
	if err != nil || c.brokers < 1 || c.id == "" {
		return c, fmt.Errorf("%s does not say which cluster this is: write brokers=N, and the cluster.id of %s/meta.properties",
			name, c.ofBroker(1))
	}
	return c, nil
}

// keep has the file of a new cluster appear, whole and durable.
func (c clusterFolder) keep() error {
	if !c.isNew {
		return nil
	}
	rights := disk.Rights(c.folder)
	if err := os.MkdirAll(filepath.Dir(c.folder), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(c.folder, rights); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	name := filepath.Join(c.folder, clusterFile)
	file, err := os.OpenFile(name+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, rights&0o666)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "brokers=%d\ncluster.id=%s\n", c.brokers, c.id)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(name+".tmp", name); err != nil {
		return err
	}
	above, err := os.Open(c.folder)
	if err != nil {
		return err
	}
	return errors.Join(above.Sync(), above.Close())
}

// checkAlone refuses to start one broker in the folder of several.
func checkAlone(folder string) error {
	if _, err := os.Stat(filepath.Join(folder, clusterFile)); err != nil {
		return nil // it is none of several, or it can't be opened, which the broker finds out itself
	}
	c, err := readClusterFolder(folder)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s holds a cluster of %d brokers: start it with --brokers %d, or take another folder with --data",
		folder, c.brokers, c.brokers)
}
