package group

import (
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const listHelp = `Exit codes: 0 success, 1 failure, 2 usage error.
`

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas group list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		groups, err := s.Admin.ListGroups(s.Ctx)
		if err != nil {
			return p.Fail(path, client.BrokerError(err, ""))
		}
		return p.Print(formatList(groups.Sorted(), listProtocols(s), f.JSON()))
	})
}

// listProtocols returns the protocol of each group (classic, consumer, share or streams), where
// brokers report it.
func listProtocols(s *client.Session) map[string]string {
	found := make(map[string]string)
	for _, shard := range s.RequestSharded(s.Ctx, kmsg.NewPtrListGroupsRequest()) {
		if response, ok := shard.Resp.(*kmsg.ListGroupsResponse); ok && shard.Err == nil {
			for i := range response.Groups {
				found[response.Groups[i].Group] = response.Groups[i].GroupType
			}
		}
	}
	return found
}
