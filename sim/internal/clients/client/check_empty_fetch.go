package client

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
)

// checkEmptyFetch checks a fetch response that has neither records nor an error for a partition. If
// the same response shows that records exist at position, the broker has swallowed a failure, such
// as a failed disk read. As in Kafka, a fetch of remote records does not wait for the object store
// beyond its maximum wait; the progress check bounds how often that may repeat.
func (c *Client) checkEmptyFetch(part ledger.Partition, address string, row *protocol.FetchPartitionData, position, end int64) {
	const here = -1 // no redirect to another replica
	if len(row.Records.Bytes) == 0 && row.ErrorCode == protocol.ErrNone && row.PreferredReadReplica == here && row.DivergingEpoch.Epoch < 0 &&
		position < end && !c.isRemote(part, address, position) {
		c.Hooks().reportf("RecordsWithheld", "fetch of %s at offset %d: no records and no error, although the response reports records up to offset %d",
			part, violation.Offset(position), end-1)
	}
}
