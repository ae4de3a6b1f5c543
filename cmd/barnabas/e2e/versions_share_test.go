package e2e

import "github.com/twmb/franz-go/pkg/kmsg"

// testShareAPI asks one of the requests of share groups and of streams groups. Those about states and offsets name none, and have an answer without rows.
func (v *versionTester) testShareAPI(key, version int16) {
	v.t.Helper()
	group, member := "crew", "member"
	request := kmsg.RequestForKey(key)
	switch r := request.(type) {
	case *kmsg.ShareFetchRequest:
		r.GroupID, r.MemberID = &group, &member
	case *kmsg.ShareAcknowledgeRequest: // in the session that the last fetch has begun
		r.GroupID, r.MemberID, r.ShareSessionEpoch = &group, &member, int32(version)
	}
	switch response := v.rawConn.roundTrip(version, request).(type) {
	case *kmsg.ShareFetchResponse:
		v.checkCode(response.ErrorCode, errorNone, response)
	case *kmsg.ShareAcknowledgeResponse:
		v.checkCode(response.ErrorCode, errorNone, response)
	}
}
