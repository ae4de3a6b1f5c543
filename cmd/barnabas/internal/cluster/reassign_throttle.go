package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
)

// throttleConfigs names the configs of Kafka's replication throttle, for leaders and for followers.
var throttleConfigs = map[kmsg.ConfigResourceType][]string{
	kmsg.ConfigResourceTypeTopic:  {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"},
	kmsg.ConfigResourceTypeBroker: {"leader.replication.throttled.rate", "follower.replication.throttled.rate"},
}

// throttledResource is a topic or a broker.
type throttledResource struct {
	kind   kmsg.ConfigResourceType
	name   string
	values [2][]string // of its throttleConfigs
}

func (r throttledResource) String() string { return strings.ToLower(r.kind.String()) + " " + r.name }

// throttle is a replication throttle.
type throttle []throttledResource

const unthrottleCommand = reassignPath + " --unthrottle"

func (f *reassignFlags) validateThrottle(flags *pflag.FlagSet) error {
	others := []string{"to", "drain", "replication-factor", "no-wait", "balance", "throttle", "status", "cancel"}
	if f.unthrottle && (len(f.topics) > 0 || slices.ContainsFunc(others, flags.Changed)) {
		return cli.Usagef("--unthrottle applies to the whole cluster, and cannot be used with a TOPIC or a reassignment's flags")
	}
	if !flags.Changed("throttle") {
		return nil
	}
	rate, err := cli.ParseByteRate(f.throttle)
	if err != nil {
		return cli.Usagef("--throttle: %v", err)
	}
	f.throttleRate = int64(min(rate, 1<<62))
	return nil
}

// newThrottle returns the throttle for the copies of a plan. Any old replica may become their leader.
func newThrottle(plan *reassignmentPlan, live []int32, rate int64) (t throttle) {
	topics, isInvolved := make(map[string][2][]string), make(map[int32]bool)
	for _, p := range plan.partitions {
		if len(p.CopiedTo) == 0 {
			continue
		}
		lists := topics[p.Topic]
		for side, ids := range [][]int32{p.Replicas, p.CopiedTo} {
			for _, id := range ids {
				lists[side], isInvolved[id] = append(lists[side], fmt.Sprintf("%d:%d", p.Partition, id)), true
			}
		}
		topics[p.Topic] = lists
	}
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		t = append(t, throttledResource{kmsg.ConfigResourceTypeTopic, name, topics[name]})
	}
	value := []string{fmt.Sprint(rate)}
	for _, id := range live {
		if isInvolved[id] {
			t = append(t, throttledResource{kmsg.ConfigResourceTypeBroker, fmt.Sprint(id), [2][]string{value, value}})
		}
	}
	return t
}

// setThrottle throttles the copies of a plan, unless the rate is 0. It overwrites no other throttle,
// so removing this one restores the configs.
func setThrottle(s *client.Session, plan *reassignmentPlan, rate int64) (throttle, error) {
	if rate == 0 {
		return nil, nil
	}
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	if err != nil {
		return nil, err
	}
	t := newThrottle(plan, brokers.NodeIDs(), rate)
	existing, err := t.existing(s)
	if err != nil {
		return nil, err
	}
	if len(existing) > 0 {
		return nil, fmt.Errorf("%v already has a replication throttle; omit --throttle, or run %s", existing[0], unthrottleCommand)
	}
	if err := t.alter(s, kmsg.IncrementalAlterConfigOpSet); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot set the throttle: %w", err), t.remove(s))
	}
	return t, nil
}

// removeIfDone removes the throttle, unless one of the wanted reassignments may still be running.
func (t throttle) removeIfDone(p *cli.Program, s *client.Session, wanted kadm.AlterPartitionAssignmentsReq) error {
	if len(t) == 0 {
		return nil
	}
	ongoing, err := listReassignments(s)
	isWanted := func(x reassignment) bool { return wanted[x.Topic][x.Partition] != nil }
	if err != nil || slices.ContainsFunc(ongoing, isWanted) {
		p.Logf("the throttle stays in place; when the reassignments have ended, run %s", unthrottleCommand)
		return nil
	}
	return t.remove(s)
}

func (t throttle) remove(s *client.Session) error {
	if err := t.alter(s, kmsg.IncrementalAlterConfigOpDelete); err != nil {
		return fmt.Errorf("cannot remove the throttle; run %s later: %w", unthrottleCommand, err)
	}
	return nil
}

// unthrottle removes the throttles of all topics and live brokers.
func unthrottle(p *cli.Program, s *client.Session, f *reassignFlags) error {
	metadata, err := s.Admin.Metadata(s.Ctx)
	if err != nil {
		return err
	}
	var all throttle
	for _, name := range metadata.Topics.Names() {
		all = append(all, throttledResource{kind: kmsg.ConfigResourceTypeTopic, name: name})
	}
	for _, id := range metadata.Brokers.NodeIDs() {
		all = append(all, throttledResource{kind: kmsg.ConfigResourceTypeBroker, name: fmt.Sprint(id)})
	}
	existing, err := all.existing(s)
	if err != nil {
		return err
	}
	if len(existing) == 0 {
		p.Logf("nothing is throttled")
		return nil
	}
	for _, r := range existing {
		p.Logf("%v has a replication throttle", r)
	}
	if f.dryRun {
		return nil
	}
	if err := p.Confirm(f.yes, "remove these throttles?"); err != nil {
		return err
	}
	return existing.remove(s)
}

// maxResourcesPerRequest keeps a request for configs within what brokers accept at once.
const maxResourcesPerRequest = 100

// existing returns the resources that have throttle configs of their own.
func (t throttle) existing(s *client.Session) (found throttle, err error) {
	isOwn := func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		return c.Source == kmsg.ConfigSourceDynamicTopicConfig || c.Source == kmsg.ConfigSourceDynamicBrokerConfig
	}
	for part := range slices.Chunk(t, maxResourcesPerRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, r := range part {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: r.kind, ResourceName: r.name, ConfigNames: throttleConfigs[r.kind],
			})
		}
		response, err := request.RequestWith(s.Ctx, s.Client)
		if err != nil {
			return nil, err
		}
		for _, row := range response.Resources {
			r := throttledResource{kind: row.ResourceType, name: row.ResourceName}
			if err := r.errorFor(row.ErrorCode); err != nil {
				return nil, err
			}
			if slices.ContainsFunc(row.Configs, isOwn) {
				found = append(found, r)
			}
		}
	}
	return found, nil
}

// alter sets or deletes the configs. It continues after an error, so that it removes what it can.
func (t throttle) alter(s *client.Session, operation kmsg.IncrementalAlterConfigOp) error {
	var errs []error
	for part := range slices.Chunk(t, maxResourcesPerRequest) {
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		for _, r := range part {
			resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name}
			for side, name := range throttleConfigs[r.kind] {
				config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: operation}
				if operation == kmsg.IncrementalAlterConfigOpSet {
					config.Value = new(strings.Join(r.values[side], ","))
				}
				resource.Configs = append(resource.Configs, config)
			}
			request.Resources = append(request.Resources, resource)
		}
		response, err := request.RequestWith(s.Ctx, s.Client)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		for _, row := range response.Resources {
			errs = append(errs, throttledResource{kind: row.ResourceType, name: row.ResourceName}.errorFor(row.ErrorCode))
		}
	}
	return errors.Join(errs...)
}

// errorFor returns the error for a code. A topic that was deleted meanwhile is none.
func (r throttledResource) errorFor(code int16) error {
	if code == 0 || code == kerr.UnknownTopicOrPartition.Code {
		return nil
	}
	return fmt.Errorf("%v: %w", r, client.BrokerError(kerr.ErrorForCode(code), ""))
}
