package records

import (
	"fmt"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/placement"
)

// slowScanNotice is how long the topic is read before the command says why it waits.
const slowScanNotice = 2 * time.Second

// checkPlacement rejects a key that has values in two partitions.
func checkPlacement(k *placement.Keys, key []byte) error {
	first, second, found := k.Conflict(key)
	if !found {
		return nil
	}
	return fmt.Errorf("not sent: the key has values in partitions %d and %d; choose one with --partition, "+
		"and delete the other value with a tombstone", first, second)
}

// loadPlacement reads the keys of the topic if it is compacted, and has several partitions.
func loadPlacement(k *placement.Keys, p *cli.Program, s *client.Session, t *targetTopic) error {
	if t.isNew || t.err == nil && !t.hasPolicy("compact") {
		return nil
	}
	w := &client.Selection{Topics: []string{t.name}}
	partitions, err := w.ListPartitions(s)
	if len(partitions[t.name]) == 1 {
		return nil
	}
	if t.err != nil {
		if err == nil { // otherwise the records will get the error
			p.Logf("%s: warning: cannot tell whether topic %s is compacted (%v), so keys go where Java's producer "+
				"puts them; choose with --partitioner", producePath, t.name, t.err)
		}
		return nil
	}
	notice := time.AfterFunc(slowScanNotice, func() {
		p.Logf("%s: reading compacted topic %s to find the partition of each key; --partitioner skips this", producePath, t.name)
	})
	defer notice.Stop()
	if err == nil {
		err = k.Load(s, t.name, partitions[t.name])
	}
	if err != nil {
		return fmt.Errorf("cannot find the partitions of the keys in compacted topic %s: %w; "+
			"name the client that writes it with --partitioner, or use --partition", t.name, err)
	}
	return nil
}
