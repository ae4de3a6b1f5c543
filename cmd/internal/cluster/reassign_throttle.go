package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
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
	values [2]string // of its throttleConfigs
}

func (r throttledResource) String() string { return strings.ToLower(r.kind.String()) + " " + r.name }

// throttle is a replication throttle.
type throttle []throttledResource

const unthrottleCommand = reassignPath + " --unthrottle"

func (f *reassignFlags) validateThrottle(flags *pflag.FlagSet) error {
	others := []string{"to", "drain", "replication-factor", "no-wait", "balance", "throttle", "allow", "status", "cancel"}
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

// maxConfigBytes is the longest config value that brokers store.
const maxConfigBytes = math.MaxInt16

// newThrottle returns the throttle for the copies that lead to the targets. Any old replica may
// become their leader. A list of replicas that is too long for a config is replaced with "*".
//
// An offline broker gets the rate if it has a new replica or an inherited rate. Otherwise it is left
// alone, because its configs cannot be read.
func newThrottle(c *clusterSnapshot, targets assignments, rate int64, inherited throttle) (t throttle) {
	isInvolved, receives := make(map[int32]bool), make(map[int32]bool)
	for _, topic := range slices.Sorted(maps.Keys(c.topics)) {
		var lists [2][]string
		for _, p := range c.topics[topic] {
			added := without(targets[p.topicPartition], p.replicas)
			if len(added) == 0 {
				continue
			}
			for _, id := range added {
				receives[id] = true
			}
			for side, ids := range [][]int32{p.replicas, added} {
				for _, id := range ids {
					lists[side], isInvolved[id] = append(lists[side], fmt.Sprintf("%d:%d", p.index, id)), true
				}
			}
		}
		if len(lists[0]) == 0 {
			continue
		}
		r := throttledResource{kind: kmsg.ConfigResourceTypeTopic, name: topic}
		for side, list := range lists {
			if r.values[side] = strings.Join(list, ","); len(r.values[side]) > maxConfigBytes {
				r.values[side] = "*"
			}
		}
		t = append(t, r)
	}
	value := fmt.Sprint(rate)
	for _, id := range slices.Sorted(maps.Keys(isInvolved)) {
		r := throttledResource{kmsg.ConfigResourceTypeBroker, fmt.Sprint(id), [2]string{value, value}}
		if b := c.brokers[id]; b.isLive || b.isRegistered && (receives[id] || inherited.has(r)) {
			t = append(t, r)
		}
	}
	return t
}

func (t throttle) has(r throttledResource) bool {
	return slices.ContainsFunc(t, func(x throttledResource) bool { return x.kind == r.kind && x.name == r.name })
}

func (t throttle) except(others throttle) throttle {
	return slices.DeleteFunc(slices.Clone(t), others.has)
}

func (t throttle) only(kind kmsg.ConfigResourceType) throttle {
	return slices.DeleteFunc(slices.Clone(t), func(r throttledResource) bool { return r.kind != kind })
}

func (t throttle) set(s *client.Session) error {
	if err := t.alter(s, kmsg.IncrementalAlterConfigOpSet); err != nil {
		return fmt.Errorf("cannot set the throttle: %w", err)
	}
	return nil
}

// removeIfDone removes the throttle, unless one of the reassignments may still be running.
func (t throttle) removeIfDone(p *cli.Program, s *client.Session, throttled assignments) error {
	if len(t) == 0 {
		return nil
	}
	if c, err := describeAssignments(s); err == nil {
		if running, _ := throttled.progress(c); len(running) == 0 {
			return t.remove(s)
		}
	}
	t.logKept(p)
	return nil
}

func (t throttle) logKept(p *cli.Program) {
	if len(t) > 0 {
		p.Logf("the throttle stays in place; when the reassignments have ended, run %s", unthrottleCommand)
	}
}

// warnOfThrottles names a throttle that no reassignment needs, such as that of an interrupted command.
// It skips the resources whose throttle was just removed, which brokers may still report.
func warnOfThrottles(p *cli.Program, s *client.Session, c *clusterSnapshot, removed ...throttledResource) {
	if slices.ContainsFunc(c.partitions(), func(x *partitionSnapshot) bool { return x.isRunning }) {
		return
	}
	if existing, _ := c.liveResources().except(removed).existing(s); len(existing) > 0 {
		p.Logf("%v still has a replication throttle; unless that is intended, run %s", existing[0], unthrottleCommand)
	}
}

// liveResources returns all topics and live brokers.
func (c *clusterSnapshot) liveResources() (all throttle) {
	for _, name := range slices.Sorted(maps.Keys(c.topics)) {
		all = append(all, throttledResource{kind: kmsg.ConfigResourceTypeTopic, name: name})
	}
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		if c.brokers[id].isLive {
			all = append(all, throttledResource{kind: kmsg.ConfigResourceTypeBroker, name: fmt.Sprint(id)})
		}
	}
	return all
}

// remove deletes the brokers' rates first, because after an interrupt only the topics' lists tell
// which rates belong to a reassignment.
func (t throttle) remove(s *client.Session) error {
	for _, part := range []throttle{t.only(kmsg.ConfigResourceTypeBroker), t.only(kmsg.ConfigResourceTypeTopic)} {
		if err := part.alter(s, kmsg.IncrementalAlterConfigOpDelete); err != nil {
			return fmt.Errorf("cannot remove the throttle; run %s later: %w", unthrottleCommand, err)
		}
	}
	return nil
}

// unthrottle removes the throttles of all topics and registered brokers.
func unthrottle(p *cli.Program, s *client.Session, f *reassignFlags) error {
	c, err := describeAssignments(s)
	if err != nil {
		return err
	}
	c.describeOfflineBrokers(s)
	existing, err := c.liveResources().existing(s)
	if err != nil {
		return err
	}
	for _, r := range existing {
		p.Logf("%v has a replication throttle", r)
	}
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		if b := c.brokers[id]; b.isRegistered && !b.isLive { // only a broker itself describes its configs
			p.Logf("broker %d is offline, and may have a replication throttle", id)
			existing = append(existing, throttledResource{kind: kmsg.ConfigResourceTypeBroker, name: fmt.Sprint(id)})
		}
	}
	if len(existing) == 0 {
		p.Logf("nothing is throttled")
		return nil
	}
	if f.dryRun {
		return nil
	}
	if err := s.Confirm(f.yes, "remove these throttles?"); err != nil {
		return err
	}
	return existing.remove(s)
}

// These limits keep a request for configs within what brokers accept at once.
const (
	maxResourcesPerRequest   = 100
	maxConfigBytesPerRequest = 256 << 10
)

// chunks splits the throttle into requests.
func (t throttle) chunks() (parts []throttle) {
	bytes := 0
	for _, r := range t {
		size := len(r.values[0]) + len(r.values[1])
		if len(parts) == 0 || len(parts[len(parts)-1]) == maxResourcesPerRequest || bytes+size > maxConfigBytesPerRequest {
			parts, bytes = append(parts, nil), 0
		}
		parts[len(parts)-1], bytes = append(parts[len(parts)-1], r), bytes+size
	}
	return parts
}

// existing returns the resources that have throttle configs of their own, with their values. If some
// resources cannot be described, it returns the others and the first error.
func (t throttle) existing(s *client.Session) (found throttle, firstErr error) {
	isOwn := func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		return c.Source == kmsg.ConfigSourceDynamicTopicConfig || c.Source == kmsg.ConfigSourceDynamicBrokerConfig
	}
	for _, part := range t.chunks() {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, r := range part {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: r.kind, ResourceName: r.name, ConfigNames: throttleConfigs[r.kind],
			})
		}
		response, err := request.RequestWith(s.Ctx, s.Client)
		if err != nil {
			return found, cmp.Or(firstErr, err)
		}
		for _, row := range response.Resources {
			r := throttledResource{kind: row.ResourceType, name: row.ResourceName}
			firstErr = cmp.Or(firstErr, r.errorFor(row.ErrorCode))
			for _, config := range row.Configs {
				if side := slices.Index(throttleConfigs[r.kind], config.Name); side >= 0 && isOwn(config) {
					r.values[side] = client.StringOrEmpty(config.Value)
				}
			}
			if slices.ContainsFunc(row.Configs, isOwn) {
				found = append(found, r)
			}
		}
	}
	return found, firstErr
}

// alter sets or deletes the configs. It continues after an error, so that it removes what it can.
func (t throttle) alter(s *client.Session, operation kmsg.IncrementalAlterConfigOp) error {
	var errs []error
	for _, part := range t.chunks() {
		request := kmsg.NewPtrIncrementalAlterConfigsRequest()
		for _, r := range part {
			resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: r.kind, ResourceName: r.name}
			for side, name := range throttleConfigs[r.kind] {
				config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: operation}
				if operation == kmsg.IncrementalAlterConfigOpSet {
					config.Value = new(r.values[side])
				}
				resource.Configs = append(resource.Configs, config)
			}
			request.Resources = append(request.Resources, resource)
		}
		results, err := s.AlterConfigs(request)
		errs = append(errs, err)
		for _, row := range results {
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
