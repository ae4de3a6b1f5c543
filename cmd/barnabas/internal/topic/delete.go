package topic

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

const deleteHelp = `On a terminal it asks first. Elsewhere it wants --yes.

Exit codes: 0 all were deleted, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareDelete(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic delete"
	var f client.ClusterFlags
	f.RegisterConnection(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	ifExists := flags.Bool("if-exists", false, "a topic that is not there is no failure")
	return func() int {
		if err := errors.Join(f.Load(), requireTopics(flags)); err != nil {
			return p.FailUsage(path, err)
		}
		topics := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if err := p.Confirm(*yes, "delete "+strings.Join(topics, ", ")+" and all their records?"); err != nil {
			return p.FailUsage(path, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		response, err := s.Admin.DeleteTopics(s.Ctx, topics...)
		if err != nil {
			return p.Fail(path, err)
		}
		code := cli.ExitOK
		for _, name := range topics {
			switch row, found := response[name]; {
			case !found:
				code = p.Fail(path, fmt.Errorf("topic %s: the broker said nothing of it", name))
			case *ifExists && errors.Is(row.Err, kerr.UnknownTopicOrPartition):
				p.Logf("there is no topic %s", name)
			case row.Err != nil:
				code = p.Fail(path, fmt.Errorf("topic %s: %w", name, client.BrokerError(row.Err, row.ErrMessage)))
			}
		}
		return code
	}
}
