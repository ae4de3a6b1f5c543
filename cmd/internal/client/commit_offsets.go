package client

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
)

// CommitOffsets sets the offsets of a group without members. It first fetches them, because a cluster
// whose recovery is unconfirmed accepts offsets without a leader epoch only on a connection that has
// done so.
func (s *Session) CommitOffsets(ctx context.Context, group string, offsets kadm.Offsets) error {
	_, _ = s.Admin.FetchOffsets(ctx, group) // the group may be new, and the commit reports other errors
	return s.Admin.CommitAllOffsets(ctx, group, offsets)
}

// FetchOffsets returns the committed offsets of a group. It waits for a failover of the coordinator.
func (s *Session) FetchOffsets(group string) (kadm.OffsetResponses, error) {
	return RetryAtCoordinator(s.Ctx, s.Admin, func() (kadm.OffsetResponses, error) { return s.Admin.FetchOffsets(s.Ctx, group) })
}
