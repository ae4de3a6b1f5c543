package group

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// DescribeStreams returns the description of a streams group and its coordinator's ID.
func DescribeStreams(s *client.Session, name string) (d *kmsg.StreamsGroupDescribeResponseGroup, coordinator int32, err error) {
	found := s.Admin.FindGroupCoordinators(s.Ctx, name)[name]
	if found.Err != nil {
		return nil, -1, found.Err
	}
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups = []string{name}
	response, err := s.Client.Broker(int(found.NodeID)).Request(s.Ctx, request)
	if err != nil {
		return nil, -1, err
	}
	resp, ok := response.(*kmsg.StreamsGroupDescribeResponse)
	if !ok || len(resp.Groups) != 1 {
		return nil, -1, kerr.GroupIDNotFound
	}
	return &resp.Groups[0], found.NodeID, kerr.ErrorForCode(resp.Groups[0].ErrorCode)
}
