package topic

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const deleteHelp = `The command asks for confirmation; without a terminal it needs --yes.

Exit codes: 0 success, 1 at least one topic was not deleted (see stderr), 2 usage error.
`

func prepareDelete(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic delete"
	var f change.Flags
	f.Register(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	ifExists := flags.Bool("if-exists", false, "succeed if a topic does not exist")
	return func() int {
		if err := errors.Join(f.Load(), requireTopics(flags)); err != nil {
			return p.FailUsage(path, err)
		}
		topics := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if i := slices.IndexFunc(topics, func(name string) bool { return strings.Contains(name, ",") }); i >= 0 {
			return p.FailUsage(path, cli.Usagef("%q is not a topic name; separate topics with spaces", topics[i]))
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		var response kadm.DeleteTopicResponses
		if f.IsDryRun {
			response, err = predictDeletion(s, topics)
		} else {
			if err := s.Confirm(*yes, "delete "+cli.SafeNames(topics)+" and all their records?"); err != nil {
				return p.FailUsage(path, err)
			}
			response, err = s.Admin.DeleteTopics(s.Ctx, topics...)
		}
		if err != nil {
			return p.Fail(path, err)
		}
		code := cli.ExitOK
		for _, name := range topics {
			switch row, found := response[name]; {
			case !found:
				code = p.Fail(path, fmt.Errorf("topic %s: missing from the broker's response", name))
			case *ifExists && errors.Is(row.Err, kerr.UnknownTopicOrPartition):
				p.Logf("topic %q does not exist", name)
			case row.Err != nil:
				code = p.Fail(path, client.TopicError(name, row.Err, row.ErrMessage))
			default:
				code = max(code, f.Print(change.Of(change.Delete, change.Named("topic", name))))
			}
		}
		return code
	}
}

// predictDeletion returns the results that depend on whether the topics exist. DeleteTopics has no
// validate-only form.
func predictDeletion(s *client.Session, topics []string) (kadm.DeleteTopicResponses, error) {
	details, err := s.Admin.ListTopics(s.Ctx, topics...)
	results := make(kadm.DeleteTopicResponses)
	for name, d := range details {
		results[name] = kadm.DeleteTopicResponse{Topic: name, Err: d.Err}
	}
	return results, err
}
