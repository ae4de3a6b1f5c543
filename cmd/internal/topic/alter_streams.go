package topic

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/group"
)

// A Kafka Streams application keeps per-partition state in internal topics that have as many
// partitions as its source topic. If the source topic grows, the counts differ and all instances
// shut down.

// confirmStreamsShutdown asks for confirmation if growing the topics would shut down Kafka Streams
// applications, or if that cannot be ruled out.
func confirmStreamsShutdown(p *cli.Program, s *client.Session, topics []string, partitions int32, yes bool) error {
	groups, err := affectedStreamsGroups(s, topics, partitions)
	if err != nil && len(groups) == 0 {
		p.Logf("warning: cannot tell whether Kafka Streams applications would shut down: %v", client.ExplainUnavailable(err))
		return p.Confirm(yes, fmt.Sprintf("add partitions to %s anyway?", strings.Join(topics, ", ")))
	}
	if len(groups) == 0 {
		return nil
	}
	what := "the Kafka Streams applications "
	if len(groups) == 1 {
		what = "the Kafka Streams application "
	}
	return p.Confirm(yes, fmt.Sprintf("add partitions to %s, which shuts down %s%s?", strings.Join(topics, ", "), what, cli.SafeName(strings.Join(groups, ", "))))
}

// affectedStreamsGroups returns the streams groups that would shut down, among those that the user may
// describe. With an error there may be others.
func affectedStreamsGroups(s *client.Session, topics []string, partitions int32) (groups []string, _ error) {
	listed, failure := s.Admin.ListGroupsByType(s.Ctx, []string{"streams"})
	maps.DeleteFunc(listed, func(_ string, g kadm.ListedGroup) bool { return g.ProtocolType != "streams" })
	if len(listed) == 0 {
		return nil, failure
	}
	details, err := s.Admin.ListTopics(s.Ctx, topics...)
	if err != nil {
		return nil, err
	}
	grow := slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return len(details[topic].Partitions) >= int(partitions) })
	for _, name := range listed.Groups() {
		switch d, _, err := group.DescribeStreams(s, name); {
		case client.IsDenied(err), errors.Is(err, kerr.GroupIDNotFound):
		case err != nil:
			failure = cmp.Or(failure, err)
		case d.Topology != nil && hasStateFor(d.Topology.Subtopologies, grow):
			groups = append(groups, name)
		}
	}
	return groups, failure
}

// hasStateFor reports whether a subtopology reads one of the topics and has changelog or
// repartition topics.
func hasStateFor(all []kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology, topics []string) bool {
	return slices.ContainsFunc(all, func(s kmsg.StreamsGroupDescribeResponseGroupTopologySubtopology) bool {
		reads := slices.ContainsFunc(s.SourceTopics, func(t string) bool { return slices.Contains(topics, t) })
		return reads && len(s.StateChangelogTopics)+len(s.RepartitionSinkTopics) > 0
	})
}
