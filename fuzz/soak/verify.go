//go:build unix

package main

import (
	"cmp"
	"fmt"
	"slices"
)

// observation is a record as a consumer received it.
type observation struct {
	offset int64
	id     recordID
}

// view is what one consumer received from each partition, in order.
type view [partitions][]observation

// views are the three reads of a round's topic. Each covers the whole topic.
type views struct {
	uncommitted view // read_uncommitted, after the last fault
	committed   view // read_committed, after the last fault
	live        view // read_committed, during the faults
}

// verify checks the views against the history and against each other, and returns the first
// anomaly. The producers must have stopped.
func verify(h history, v views) error {
	if err := verifyView(h, v.uncommitted, false); err != nil {
		return fmt.Errorf("read_uncommitted after the faults: %w", err)
	}
	if err := verifyView(h, v.committed, true); err != nil {
		return fmt.Errorf("read_committed after the faults: %w", err)
	}
	if err := verifyView(h, v.live, true); err != nil {
		return fmt.Errorf("read_committed during the faults: %w", err)
	}
	// The history allows a transaction in doubt to end either way, but all consumers must agree.
	if err := verifySubset(v.live, v.committed); err != nil {
		return fmt.Errorf("inconsistent reads: %w was read during the faults and not after them", err)
	}
	if err := verifySubset(v.committed, v.live); err != nil {
		return fmt.Errorf("inconsistent reads: %w was read after the faults and not during them", err)
	}
	return nil
}

func verifyView(h history, v view, isReadCommitted bool) error {
	seen := make([][]bool, len(h))
	for i, p := range h {
		seen[i] = make([]bool, len(p.records))
	}
	for partition, observations := range v {
		if err := verifyPartition(h, partition, observations, seen); err != nil {
			return err
		}
	}
	for i, p := range h {
		if err := verifyProducer(p, uint32(i), seen[i], isReadCommitted); err != nil {
			return err
		}
	}
	return nil
}

// verifyPartition checks each record that was received, and marks it in seen.
func verifyPartition(h history, partition int, observations []observation, seen [][]bool) error {
	nextOffset, nextSequence := int64(0), make([]uint32, len(h))
	for _, o := range observations {
		anomaly := func(format string, args ...any) error {
			return fmt.Errorf("%v at offset %d of partition %d: %s",
				o.id, o.offset, partition, fmt.Sprintf(format, args...))
		}
		producer, sequence := o.id.producer, o.id.sequence
		if int(producer) >= len(h) || int(sequence) >= len(h[producer].records) {
			return anomaly("never produced")
		}
		switch s := h[producer].records[sequence]; {
		case int(s.partition) != partition:
			return anomaly("wrong partition: produced to %d", s.partition)
		case seen[producer][sequence]:
			return anomaly("duplicate")
		case o.offset < nextOffset:
			return anomaly("offsets do not increase: follows offset %d", nextOffset-1)
		case sequence < nextSequence[producer]:
			return anomaly("reordered: follows record %d", nextSequence[producer]-1)
		case s.acknowledged && s.offset != o.offset:
			return anomaly("moved: acknowledged at offset %d", s.offset)
		}
		seen[producer][sequence], nextOffset, nextSequence[producer] = true, o.offset+1, sequence+1
	}
	return nil
}

// verifyProducer checks that exactly the right records of a producer were received.
func verifyProducer(h *producerHistory, producer uint32, seen []bool, isReadCommitted bool) error {
	firstSeen := map[int32]bool{} // for each transaction in doubt, whether its first record was received
	for sequence, s := range h.records {
		id, result := recordID{producer, uint32(sequence)}, committed
		if isReadCommitted && s.transaction != noTransaction {
			result = h.outcomes[s.transaction]
		}
		switch {
		case result == committed && s.acknowledged && !seen[sequence]:
			return fmt.Errorf("lost: %v, acknowledged at offset %d of partition %d", id, s.offset, s.partition)
		case result == aborted && seen[sequence]:
			return fmt.Errorf("aborted read: %v in partition %d, of transaction %d", id, s.partition, s.transaction)
		case result == inDoubt:
			if first, known := firstSeen[s.transaction]; !known {
				firstSeen[s.transaction] = seen[sequence]
			} else if first != seen[sequence] {
				return fmt.Errorf("torn transaction: only part of transaction %d of producer %d is visible",
					s.transaction, producer)
			}
		}
	}
	return nil
}

// verifySubset returns an error that names the first observation of part that whole lacks.
func verifySubset(part, whole view) error {
	for partition, observations := range part {
		for _, o := range observations {
			_, found := slices.BinarySearchFunc(whole[partition], o.offset, func(w observation, offset int64) int {
				return cmp.Compare(w.offset, offset)
			})
			if !found {
				return fmt.Errorf("%v at offset %d of partition %d", o.id, o.offset, partition)
			}
		}
	}
	return nil
}
