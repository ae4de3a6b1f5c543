//go:build e2e

package e2e

import "github.com/twmb/franz-go/pkg/kmsg"

// testShareAPI tests a share group or streams group API. Requests about state and offsets name no
// partitions, and get an empty response.
func (v *versionTester) testShareAPI(key, version int16) {
	v.t.Helper()
	group, member := "crew", "member"
	request := kmsg.RequestForKey(key)
	switch r := request.(type) {
	case *kmsg.ShareFetchRequest:
		r.GroupID, r.MemberID = &group, &member
	case *kmsg.ShareAcknowledgeRequest: // in the session that the last fetch opened
		r.GroupID, r.MemberID, r.ShareSessionEpoch = &group, &member, int32(version)
	}
	switch response := v.rawConn.roundTrip(version, request).(type) {
	case *kmsg.ShareFetchResponse:
		v.checkCode(response.ErrorCode, errorNone, response)
	case *kmsg.ShareAcknowledgeResponse:
		v.checkCode(response.ErrorCode, errorNone, response)
	}
}
