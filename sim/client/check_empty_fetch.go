package client

import (
	"fmt"

	"barnabas/core/protocol"
)

// checkEmptyFetch checks a fetch response that has neither records nor an error for a partition. If
// the same response shows that records exist at position, the broker has swallowed a failure, such
// as a failed disk read.
func (c *Client) checkEmptyFetch(what string, row *protocol.FetchPartitionData, position, end int64) {
	const here = -1 // no redirect to another replica
	if len(row.Records.Bytes) == 0 && row.ErrorCode == protocol.ErrNone && row.PreferredReadReplica == here && row.DivergingEpoch.Epoch < 0 && position < end {
		c.Hooks().Violate("RecordsWithheld", fmt.Sprintf("%s at offset %d: no records and no error, although the response reports records up to offset %d",
			what, position, end-1))
	}
}
