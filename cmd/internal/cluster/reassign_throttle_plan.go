package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// throttlePlan is what --throttle changes before the copies start.
type throttlePlan struct {
	wanted   throttle
	obsolete throttle // left by reassignments that have ended
}

// planThrottle returns the throttle for a plan, which is empty if the rate is 0. It replaces only an
// inherited throttle, so removing it affects no other copies.
func planThrottle(p *cli.Program, s *client.Session, c *clusterSnapshot, plan *reassignmentPlan, rate int64) (throttlePlan, error) {
	if rate == 0 {
		warnOfExistingThrottle(p, s, c, plan)
		return throttlePlan{}, nil
	}
	// The user may not be allowed to describe every topic. Those that the plan needs are checked below.
	live, targets := c.liveResources(), plan.targets()
	topics, _ := live.only(kmsg.ConfigResourceTypeTopic).existing(s)
	inherited := c.inheritedThrottle(topics, targets)
	wanted := newThrottle(c, targets, rate, inherited)
	offline := wanted.except(live)
	foreign, err := wanted.except(inherited).except(offline).existing(s)
	if err != nil {
		return throttlePlan{}, err
	}
	if len(foreign) > 0 {
		return throttlePlan{}, fmt.Errorf("%v already has a replication throttle; omit --throttle, or run %s", foreign[0], unthrottleCommand)
	}
	if len(inherited) > 0 && len(wanted) > 0 {
		p.Logf("--throttle replaces the throttle of earlier reassignments")
	}
	for _, r := range offline {
		p.Logf("%v is offline, and gets this rate in place of any other", r)
	}
	for _, r := range wanted {
		if slices.Contains(r.values[:], "*") {
			p.Logf("%v has too many new replicas to list, so the throttle applies to all its out-of-sync replicas", r)
		}
	}
	return throttlePlan{wanted, inherited.except(wanted)}, nil
}

// warnOfExistingThrottle names a topic of the plan that is throttled although the command sets no
// throttle, as after a canceled reassignment.
func warnOfExistingThrottle(p *cli.Program, s *client.Session, c *clusterSnapshot, plan *reassignmentPlan) {
	copied := newThrottle(c, plan.targets(), 0, nil).only(kmsg.ConfigResourceTypeTopic)
	if existing, _ := copied.existing(s); len(existing) > 0 {
		p.Logf("%v has a replication throttle, which can slow its copies; unless that is intended, run %s",
			existing[0], unthrottleCommand)
	}
}

// inheritedThrottle returns the throttle of the reassignments that have ended or that the targets
// continue: some of the throttled topics, and the brokers that their lists name. Other throttles may
// depend on the same rates. It is therefore empty while another reassignment runs, and omits those
// that have ended if an operator has set a lasting throttle.
func (c *clusterSnapshot) inheritedThrottle(topics throttle, targets assignments) (inherited throttle) {
	isContinued := make(map[string]bool)
	for _, p := range c.partitions() {
		if p.isRunning && targets[p.topicPartition] == nil {
			return nil
		}
		isContinued[p.topic] = isContinued[p.topic] || p.isRunning
	}
	isLasting := func(r throttledResource) bool { return !r.isOfReassignment(isContinued[r.name]) }
	hasLasting := slices.ContainsFunc(topics, isLasting)
	isNamed := make(map[string]bool) // by broker ID, or "*"
	for _, r := range topics {
		if isLasting(r) || hasLasting && !isContinued[r.name] {
			continue
		}
		inherited = append(inherited, r)
		for replica := range strings.SplitSeq(r.values[0]+","+r.values[1], ",") {
			isNamed[replica[strings.IndexByte(replica, ':')+1:]] = true
		}
		if slices.Contains(r.values[:], "*") { // it stands for the brokers that the topic has or is getting
			for _, p := range c.topics[r.name] {
				for _, id := range slices.Concat(p.replicas, p.target) {
					isNamed[fmt.Sprint(id)] = true
				}
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.brokers)) {
		if name := fmt.Sprint(id); c.brokers[id].isRegistered && (isNamed[name] || isNamed["*"] && !hasLasting) {
			inherited = append(inherited, throttledResource{kind: kmsg.ConfigResourceTypeBroker, name: name})
		}
	}
	return inherited
}

// isOfReassignment reports whether a topic's lists are those of a reassignment: the old replicas as
// leaders, and only the new ones as followers. "*" for followers may be either that or an operator's
// lasting throttle, so it counts only while the topic is being reassigned.
func (r throttledResource) isOfReassignment(isRunning bool) bool {
	if slices.Contains(r.values[:], "") {
		return false
	}
	leaders, followers := strings.Split(r.values[0], ","), strings.Split(r.values[1], ",")
	overlaps := r.values[1] == "*" || slices.ContainsFunc(followers, func(x string) bool { return slices.Contains(leaders, x) })
	return isRunning || !overlaps
}

// removeObsoleteThrottle finishes an interrupted command whose reassignments have all ended since.
func (f *reassignFlags) removeObsoleteThrottle(p *cli.Program, s *client.Session, c *clusterSnapshot) error {
	t, err := planThrottle(p, s, c, &reassignmentPlan{}, f.throttleRate)
	if err != nil {
		return err
	}
	if len(t.obsolete) == 0 || f.dryRun {
		warnOfThrottles(p, s, c)
		return nil
	}
	if err := s.Confirm(f.yes, "remove the throttle of the reassignments that have ended?"); err != nil {
		return err
	}
	if err := t.obsolete.remove(s); err != nil {
		return err
	}
	p.Logf("removed the throttle of the reassignments that have ended")
	warnOfThrottles(p, s, c, t.obsolete...)
	return nil
}
