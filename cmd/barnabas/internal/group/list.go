package main

import (
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const groupListHelp = `Exit codes: 0 done, 1 the cluster could not be asked, 2 wrong usage.
`

func prepareGroupList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas group list"
	return p.onCluster(path, flags, func(s *session, f *clusterFlags) int {
		groups, err := s.admin.ListGroups(s.ctx)
		if err != nil {
			return p.failed(path, refusal(err, ""))
		}
		return p.print(showGroups(groups.Sorted(), s.groupProtocols(), f.json()))
	})
}

// groupProtocols returns which protocol each group speaks: classic, consumer, share or streams, as far as brokers tell.
func (s *session) groupProtocols() map[string]string {
	found := make(map[string]string)
	for _, shard := range s.RequestSharded(s.ctx, kmsg.NewPtrListGroupsRequest()) {
		if answer, ok := shard.Resp.(*kmsg.ListGroupsResponse); ok && shard.Err == nil {
			for i := range answer.Groups {
				found[answer.Groups[i].Group] = answer.Groups[i].GroupType
			}
		}
	}
	return found
}
