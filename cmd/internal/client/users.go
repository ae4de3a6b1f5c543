package client

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ListUsers returns the users that have SCRAM credentials, sorted by name. It asks with an empty
// list, because Kafka fails to build the error response for a null one, which kadm would send.
func (s *Session) ListUsers() ([]kmsg.DescribeUserSCRAMCredentialsResponseResult, error) {
	request := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	request.Users = []kmsg.DescribeUserSCRAMCredentialsRequestUser{}
	response, err := request.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(response.Results, func(a, b kmsg.DescribeUserSCRAMCredentialsResponseResult) int {
		return strings.Compare(a.User, b.User)
	})
	return response.Results, kerr.ErrorForCode(response.ErrorCode)
}
