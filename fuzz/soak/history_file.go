//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"barnabas/linearizability"
)

// save writes the history to a file. The clients must have ended. If the brokers have shut down
// cleanly, it includes the partition states from their metadata log.
func (r *recorder) save(path string, cleanShutdown bool) (err error) {
	setEpochs(r.history.Shares.Events, r.epochs)
	if cleanShutdown {
		var log []byte
		if log, err = r.cluster.committedMetadata(); err == nil {
			r.history.Replication, err = partitionStates(log, r.began.UnixMilli())
		}
	}
	file, createErr := os.Create(path)
	if createErr != nil {
		return errors.Join(err, createErr)
	}
	_, writeErr := r.history.WriteTo(file)
	return errors.Join(err, writeErr, file.Close())
}

// checkHistoryFile checks a file like "barnabas check --porcupine all", and returns what it covers.
// A file that lacks one of its parts fails.
func checkHistoryFile(path string) (linearizability.Checked, error) {
	file, err := os.Open(path)
	if err != nil {
		return linearizability.Checked{}, err
	}
	defer file.Close()
	h, err := linearizability.Read(file)
	var report *linearizability.Report
	if err == nil {
		report, err = linearizability.Examine(h, linearizability.Windows{})
	}
	if err != nil {
		return linearizability.Checked{}, fmt.Errorf("%s: %w", path, err)
	}
	checked := report.Checked
	if !report.Clean() {
		var text strings.Builder
		for i := range report.Findings {
			text.WriteString("\n" + h.Describe(&report.Findings[i]))
		}
		return checked, fmt.Errorf("%s has anomalies:%s", path, &text)
	}
	if min(checked.Batches, checked.Transactions, checked.ShareDeliveries, checked.PartitionChanges) == 0 {
		return checked, fmt.Errorf("%s is incomplete: it has %v", path, checked)
	}
	return checked, nil
}
