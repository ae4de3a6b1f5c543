//go:build unix

package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"barnabas/linearizability"
)

// appendPartitionStates adds the states in the metadata log to a history file. The brokers must have
// shut down cleanly.
func (c *cluster) appendPartitionStates(path string, origin time.Time) error {
	log, err := c.committedMetadata()
	if err != nil {
		return err
	}
	events, err := partitionStates(log, origin.UnixMilli())
	if err != nil {
		return err
	}
	var lines []byte
	for _, e := range events {
		lines = append(e.AppendLine(lines), '\n')
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(lines)
	return errors.Join(err, file.Close())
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
		report, err = linearizability.CheckAll(h, linearizability.Windows{})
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
