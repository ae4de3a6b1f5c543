package main

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// The client appends a note to a result when it knows that an intended difference applies, so that
// the same error codes are not excused in other situations.
const (
	// noteWrongEpoch marks an InitProducerId whose epoch is not that of the ongoing transaction.
	noteWrongEpoch = " (not the epoch of the ongoing transaction)"
	// noteReplacedByV1 marks an EndTxn v5 whose successor epoch ended a transaction in the old
	// protocol.
	noteReplacedByV1 = " (replaced by a producer of the old protocol)"
	// noteUnrelatedBatch marks a batch that follows an unstored one which says nothing about its
	// sequence: the partition knows the producer's sequence, or the epochs differ.
	noteUnrelatedBatch = " (after an unrelated batch that was not stored)"
	// noteBeforeTransaction marks a batch that is acknowledged at an offset outside its transaction.
	noteBeforeTransaction = " (before the current transaction)"
)

func init() {
	// responded reports whether the first line of a result has the note and starts with one of the
	// codes.
	responded := func(result, note string, codes ...string) bool {
		line, _, _ := strings.Cut(result, "\n")
		code, _, _ := strings.Cut(line, " ")
		return strings.Contains(line, note) && slices.Contains(codes, code)
	}
	intendedDifferences = append(intendedDifferences, intendedDifference{
		name: "InitProducerId with a stale or future epoch during a transaction", diverges: true,
		matches: func(d difference) bool {
			return responded(d.kafka, noteWrongEpoch, "CONCURRENT_TRANSACTIONS") &&
				responded(d.barnabas, noteWrongEpoch, "PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH")
		},
	}, intendedDifference{
		name: "EndTxn v5 of a producer whose successor ended a transaction in the old protocol", diverges: true,
		matches: func(d difference) bool {
			return responded(d.kafka, noteReplacedByV1, "NONE", "INVALID_TXN_STATE") &&
				responded(d.barnabas, noteReplacedByV1, "PRODUCER_FENCED")
		},
	}, intendedDifference{
		name: "A transactional batch with the sequence numbers of a batch before its transaction",
		matches: func(d difference) bool {
			_, kafkaState, _ := strings.Cut(d.kafka, "\n")
			_, barnabasState, _ := strings.Cut(d.barnabas, "\n")
			return kafkaState == barnabasState && responded(d.kafka, noteBeforeTransaction, "NONE") &&
				responded(d.barnabas, "", "OUT_OF_ORDER_SEQUENCE_NUMBER")
		},
	}, intendedDifference{
		name: "Produce after a transactional batch that was not stored", diverges: true,
		matches: func(d difference) bool {
			outOfOrder := func(result string) bool {
				return responded(result, noteUnrelatedBatch, "OUT_OF_ORDER_SEQUENCE_NUMBER")
			}
			inOrder := func(result string) bool {
				return responded(result, noteUnrelatedBatch, "NONE", writeErrorName(kerr.InvalidTxnState.Code))
			}
			return outOfOrder(d.kafka) && inOrder(d.barnabas) || inOrder(d.kafka) && outOfOrder(d.barnabas)
		},
	})
}
