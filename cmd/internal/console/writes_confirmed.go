package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cleanup"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	groupcommand "barnabas/cmd/internal/group"
)

// The writes in this file take two requests. The first changes nothing and returns a list of
// changes. The second repeats the first, and has that list as "confirmed".

// confirmation is the part that these requests have in common.
type confirmation[T any] struct {
	Confirmed []T `json:"confirmed"`
}

func changesView[T any](changes []T, w warnings) view {
	return view{data: map[string]any{"changes": cli.NonNil(changes)}, warnings: w}
}

// resetOffsets resets the group in the query, as "barnabas group reset" does. It commits the
// confirmed offsets, even if the position has moved since, as the end of a partition does.
func (c *console) resetOffsets(r *http.Request) (v view, err error) {
	var request struct {
		To     string   `json:"to"`
		Topics []string `json:"topics"` // TOPIC or TOPIC:PARTITION; none for all with offsets
		confirmation[groupcommand.OffsetChange]
	}
	t, err := c.beginWrite(r, &request)
	if err != nil {
		return view{}, err
	}
	withoutFlags := strings.NewReplacer(
		"; choose another with --to", "", " with --topic", "", "--topic", "topic", ": --to ", ": ", "--to", "position")
	to, err := client.ParseTarget(request.To)
	wanted, errTopics := client.ParsePartitions(request.Topics)
	if err = errors.Join(err, errTopics); err != nil {
		return view{}, badRequestf("%s", withoutFlags.Replace(err.Error()))
	}
	defer c.lags.expire()
	err = c.withWriter(t, func(ctx context.Context, writer *kgo.Client) error {
		s := &client.Session{Client: writer, Admin: client.NewAdmin(writer), Ctx: ctx}
		var w warnings
		reset, err := groupcommand.PlanReset(s, r.URL.Query().Get("name"), to, wanted, w.addf)
		if err != nil {
			return errors.New(withoutFlags.Replace(err.Error()))
		}
		if len(request.Confirmed) == 0 {
			v = changesView(reset.Changes, w)
			return nil
		}
		if !slices.EqualFunc(reset.Changes, request.Confirmed, func(a, b groupcommand.OffsetChange) bool {
			return a.Topic == b.Topic && a.Partition == b.Partition && a.Committed == b.Committed && b.New >= 0
		}) {
			return errChangedSinceReview
		}
		reset.Changes = request.Confirmed
		return reset.Apply(s)
	})
	return v, err
}

var errChangedSinceReview = statusError{http.StatusConflict, errors.New(
	"the state has changed since the review; nothing was changed")}

type configChange struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// alterConfig sets or removes a topic's override of one config.
func (c *console) alterConfig(r *http.Request) (view, error) {
	var request struct {
		Topic string  `json:"topic"`
		Name  string  `json:"name"`
		Value *string `json:"value"` // nil for the default
		confirmation[configChange]
	}
	t, err := c.beginWrite(r, &request)
	if err != nil {
		return view{}, err
	}
	current, err := c.describeConfigs(t.source, kmsg.ConfigResourceTypeTopic, request.Topic, request.Name)
	if err != nil {
		return view{}, client.TopicError(request.Topic, err, "")
	}
	if len(current) != 1 {
		return view{}, badRequestf("topic %s has no config %q", request.Topic, request.Name)
	}
	change := configChange{Name: request.Name, Old: client.StringOrEmpty(current[0].Value), New: "(default)"}
	alteration := kadm.AlterConfig{Op: kadm.DeleteConfig, Name: request.Name}
	if request.Value != nil {
		change.New = cli.NormalizeConfigValue(request.Name, *request.Value)
		alteration.Op, alteration.Value = kadm.SetConfig, &change.New
	}
	changes, alter := []configChange{change}, (*client.Admin).ValidateAlterTopicConfigs
	if len(request.Confirmed) > 0 {
		if alter = (*client.Admin).AlterTopicConfigs; !slices.Equal(changes, request.Confirmed) {
			return view{}, errChangedSinceReview
		}
	}
	var removals warnings
	err = c.withWriter(t, func(ctx context.Context, writer *kgo.Client) error {
		if len(request.Confirmed) == 0 {
			lines, err := cleanup.Change{Topics: []string{request.Topic}, Configs: []kadm.AlterConfig{alteration}}.Removals(ctx, writer, time.Now())
			if removals.add(lines...); err != nil {
				removals.addf("cannot tell which records the change deletes: %v", err)
			}
		}
		responses, err := alter(client.NewAdmin(writer), ctx, []kadm.AlterConfig{alteration}, request.Topic)
		if err != nil {
			return client.BrokerError(err, "")
		}
		response, err := responses.On(request.Topic, nil)
		return errors.Join(err, client.BrokerError(response.Err, response.ErrMessage))
	})
	return changesView(changes, removals), err
}

type leaderChange struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    int32  `json:"leader"`
	Preferred int32  `json:"preferred"`
}

// maxElections keeps the confirmation of an election below maxBodyBytes.
const maxElections = 5000

// electPreferred moves leadership to the preferred replicas that are up and in sync.
func (c *console) electPreferred(r *http.Request) (view, error) {
	var request confirmation[leaderChange]
	t, err := c.beginWrite(r, &request)
	if err != nil {
		return view{}, err
	}
	if len(request.Confirmed) == 0 {
		changes, w := t.electablePartitions(), warnings(nil)
		if len(changes) > maxElections {
			w.addf("these are the first %d of %d partitions; repeat the election for the others", maxElections, len(changes))
		}
		return changesView(changes[:min(len(changes), maxElections)], w), nil
	}
	var wanted kadm.TopicsSet
	for _, change := range request.Confirmed {
		wanted.Add(change.Topic, change.Partition)
	}
	defer c.topology.expire()
	return view{}, c.withWriter(t, func(ctx context.Context, writer *kgo.Client) error {
		results, err := client.NewAdmin(writer).ElectLeaders(ctx, kadm.ElectPreferredReplica, wanted)
		var failures []error
		for _, change := range request.Confirmed {
			if result := results[change.Topic][change.Partition]; result.Err != nil && !errors.Is(result.Err, kerr.ElectionNotNeeded) {
				cause := client.BrokerError(result.Err, result.ErrMessage)
				failures = append(failures, fmt.Errorf("%s-%d: %w", change.Topic, change.Partition, cause))
			}
		}
		if len(failures) > 0 {
			return fmt.Errorf("the election failed for %s, such as %w", cli.Pluralize(len(failures), "partition"), failures[0])
		}
		return client.BrokerError(err, "")
	})
}

func (t *topology) electablePartitions() (changes []leaderChange) {
	for _, x := range t.topics {
		for i := range x.partitions {
			if p := &x.partitions[i]; len(p.Replicas) > 0 {
				if preferred := p.Replicas[0]; p.Leader != preferred && slices.Contains(p.ISR, preferred) && !t.isDown(preferred) {
					changes = append(changes, leaderChange{x.name, p.Partition, p.Leader, preferred})
				}
			}
		}
	}
	return changes
}
