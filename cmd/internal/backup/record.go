package backup

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/protocol"
)

// The cluster's metadata records when and where backups were completed (core/api/backup.go). The time
// is a metric. The locations tell an unmounted directory from a new one.

// locationsFact is history.BackupLocations of core/internal/history.
const locationsFact = "backup.locations"

// locationKey identifies a location without disclosing it. A restored cluster inherits the recorded
// keys, but has another ID.
func (c *cluster) locationKey(address string) string {
	sum := sha256.Sum256([]byte(c.id + " " + address))
	return fmt.Sprintf("%x", sum[:8])
}

// hasBackedUpTo reports whether the cluster has recorded a backup to the archive.
func (c *cluster) hasBackedUpTo(a *archive.Archive) (bool, error) {
	state, err := c.queryAny(protocol.BackupQuery{ExportsMetadata: true})
	if err != nil {
		return false, err
	}
	image, err := archive.DecodeImage(state.Metadata, state.MetadataEnd)
	if err != nil {
		return false, err
	}
	keys, _ := image.BrokerSetting(archive.FactsBroker, locationsFact)
	isRecorded := func(address string) bool { return slices.Contains(strings.Split(keys, ","), c.locationKey(address)) }
	return slices.ContainsFunc(a.Addresses, isRecorded), nil
}

// recordBackup records a completed backup in the cluster.
func (c *cluster) recordBackup(a *archive.Archive) error {
	for _, address := range a.Addresses {
		state, err := c.queryAny(protocol.BackupQuery{CompletedTo: c.locationKey(address)})
		if err != nil {
			return err
		}
		if !state.IsRecorded {
			return errors.New("that needs an active controller, and a release after 0.8 on all nodes")
		}
	}
	return nil
}

// queryAny sends a query to one broker after another, until one responds.
func (c *cluster) queryAny(q protocol.BackupQuery) (state *protocol.BackupState, err error) {
	for _, address := range c.knownAddresses() {
		var b *broker
		b, err = c.connect(address)
		if err != nil {
			continue
		}
		state, err = b.query(q)
		b.Close()
		if err == nil || errors.As(err, new(permanentError)) {
			break
		}
	}
	return state, err
}
