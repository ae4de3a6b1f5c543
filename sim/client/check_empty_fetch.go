package client

import (
	"fmt"

	"barnabas/core/protocol"
)

// checkEmptyFetch judges a fetch of one partition that was answered without records and without an error. If the same answer says that there are
// records at the position, something has gone wrong, as a read from the disk, and nobody was told.
func (c *Client) checkEmptyFetch(what string, row *protocol.FetchPartitionData, position, end int64) {
	const here = -1 // not at another replica
	if len(row.Records.Bytes) == 0 && row.ErrorCode == protocol.ErrNone && row.PreferredReadReplica == here && row.DivergingEpoch.Epoch < 0 && position < end {
		c.Hooks().Violate("RecordsWithheld", fmt.Sprintf("%s at offset %d: no records and no error, and the same answer says that there are some up to offset %d",
			what, position, end-1))
	}
}
