package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
)

const topicDeleteHelp = `On a terminal it asks first. Elsewhere it wants --yes.

Exit codes: 0 all were deleted, 1 at least one was not (stderr says which and why), 2 wrong usage.
`

func prepareTopicDelete(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic delete"
	var f clusterFlags
	f.declareBrokers(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	ifThere := flags.Bool("if-exists", false, "a topic that is not there is no failure")
	return func() int {
		if err := errors.Join(f.check(), someTopics(flags)); err != nil {
			return p.misused(path, err)
		}
		topics := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if err := p.confirm(*yes, "delete "+strings.Join(topics, ", ")+" and all their records?"); err != nil {
			return p.misused(path, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		answer, err := s.admin.DeleteTopics(s.ctx, topics...)
		if err != nil {
			return p.failed(path, err)
		}
		code := exitDone
		for _, name := range topics {
			switch row, found := answer[name]; {
			case !found:
				code = p.failed(path, fmt.Errorf("topic %s: the broker said nothing of it", name))
			case *ifThere && errors.Is(row.Err, kerr.UnknownTopicOrPartition):
				p.say("there is no topic %s", name)
			case row.Err != nil:
				code = p.failed(path, fmt.Errorf("topic %s: %w", name, refusal(row.Err, row.ErrMessage)))
			}
		}
		return code
	}
}
