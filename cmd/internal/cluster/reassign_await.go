package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const (
	initialPollInterval        = 100 * time.Millisecond
	maxPollInterval            = time.Second
	progressInterval           = 5 * time.Second
	metadataPropagationTimeout = 5 * time.Second // for a broker to learn the controller's final assignment
)

var errReassignInterrupted = errors.New("interrupted; reassignments that have started continue: " +
	"repeat the command to wait for them, or see " + reassignPath + " --status")

// awaitAgreement waits until the brokers that respond list the same reassignments. Each responds from
// its own metadata, so one that lags would hide a reassignment that has just started. Lists that keep
// changing may never be equal, but then no broker may claim that nothing is running.
func awaitAgreement(s *client.Session) error {
	brokers, err := s.Admin.ListBrokers(s.Ctx)
	if err != nil {
		return err
	}
	for start := time.Now(); ; time.Sleep(initialPollInterval) {
		lists := listOnEachBroker(s, brokers.NodeIDs())
		isOverdue := time.Since(start) > metadataPropagationTimeout
		switch {
		case !slices.ContainsFunc(lists, func(l reassignments) bool { return !reflect.DeepEqual(l, lists[0]) }):
			return s.Ctx.Err()
		case isOverdue && slices.ContainsFunc(lists, func(l reassignments) bool { return len(l) == 0 }):
			return errors.New("the brokers disagree on whether a reassignment is running; see barnabas cluster quorum")
		case isOverdue:
			return nil
		}
	}
}

// listOnEachBroker returns the running reassignments according to each broker that responds.
func listOnEachBroker(s *client.Session, ids []int32) (lists []reassignments) {
	ctx, cancel := context.WithTimeout(s.Ctx, client.BriefTimeout)
	defer cancel()
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, id := range ids {
		requests.Go(func() {
			if list, err := requestReassignments(ctx, s.Broker(int(id))); err == nil {
				mu.Lock()
				defer mu.Unlock()
				lists = append(lists, list)
			}
		})
	}
	requests.Wait()
	return lists
}

// assignments holds the target replicas of partitions.
type assignments map[topicPartition][]int32

// progress compares the assignments with a snapshot. It returns the partitions that are still being
// reassigned, and describes those that have ended elsewhere. Deleted partitions are in neither list.
func (a assignments) progress(c *clusterSnapshot) (running []*partitionSnapshot, misplaced []string) {
	for _, p := range c.partitions() {
		switch target, isAwaited := a[p.topicPartition]; {
		case !isAwaited:
		case p.isRunning:
			running = append(running, p)
		case !slices.Equal(p.replicas, target):
			misplaced = append(misplaced, fmt.Sprintf("%v is on %s instead of %s: another client has reassigned it",
				p, cli.JoinIDs(p.replicas), cli.JoinIDs(target)))
		}
	}
	return running, misplaced
}

// summary describes the assignments once all have ended.
func (a assignments) summary(c *clusterSnapshot) string {
	deleted := 0
	for x := range a {
		if c.partition(x.topic, x.index) == nil {
			deleted++
		}
	}
	text := cli.Pluralize(len(a)-deleted, "partition") + " reassigned"
	if deleted > 0 {
		text += fmt.Sprintf(", and %d deleted meanwhile", deleted)
	}
	return text
}

// awaitReassignments waits until the assignments are in place, and reports progress meanwhile. It
// returns the snapshot that shows them.
func awaitReassignments(p *cli.Program, s *client.Session, awaited assignments) (*clusterSnapshot, error) {
	lastReport, lastRunning := time.Now(), time.Now()
	return pollAssignments(s, func(c *clusterSnapshot) (bool, error) {
		running, misplaced := awaited.progress(c)
		switch {
		case len(running) > 0:
			lastRunning = time.Now()
		case len(misplaced) == 0:
			p.Logf("%s", awaited.summary(c))
			return true, nil
		case time.Since(lastRunning) > metadataPropagationTimeout:
			return false, fmt.Errorf("%s did not reach the target replicas:%s",
				cli.Pluralize(len(misplaced), "partition"), abridge(misplaced))
		}
		if time.Since(lastReport) >= progressInterval {
			lastReport = time.Now()
			p.Logf("%d of %s reassigned%s", len(awaited)-len(running)-len(misplaced),
				cli.Pluralize(len(awaited), "partition"), c.describeOffline(running))
		}
		return false, nil
	})
}

// describeOffline returns a remark that names the offline brokers of the partitions, or "".
func (c *clusterSnapshot) describeOffline(partitions []*partitionSnapshot) string {
	offline := make(map[int32]bool)
	for _, p := range partitions {
		for _, id := range slices.Concat(p.replicas, p.target) {
			if !c.brokers[id].isLive {
				offline[id] = true
			}
		}
	}
	if len(offline) == 0 {
		return ""
	}
	return "; offline brokers: " + cli.JoinIDs(slices.Sorted(maps.Keys(offline)))
}

// pollAssignments takes snapshots until isDone accepts one or fails.
func pollAssignments(s *client.Session, isDone func(*clusterSnapshot) (bool, error)) (*clusterSnapshot, error) {
	for interval := initialPollInterval; ; interval = min(2*interval, maxPollInterval) {
		c, err := describeAssignments(s)
		if s.Ctx.Err() != nil {
			return nil, errReassignInterrupted
		}
		if err != nil {
			return nil, fmt.Errorf("cannot follow the reassignments, which continue: %w", err)
		}
		if done, err := isDone(c); done || err != nil {
			return c, err
		}
		select {
		case <-s.Ctx.Done():
		case <-time.After(interval):
		}
	}
}

// checkGoal fails unless every selected partition is where the flags want it. The plan does not
// cover a partition that was created or reassigned by another client since. It also fails if a named
// topic was deleted.
func (f *reassignFlags) checkGoal(c *clusterSnapshot) error {
	selected, err := f.selectPartitions(c)
	if err != nil {
		return err
	}
	var reasons []string
	for _, p := range selected {
		if !f.accepts(p.replicas) || !f.accepts(p.target) {
			reasons = append(reasons, fmt.Sprintf("%v is on %s", p, cli.JoinIDs(slices.Concat(p.replicas, without(p.target, p.replicas)))))
		}
	}
	if len(reasons) > 0 {
		return fmt.Errorf("partitions were created or reassigned meanwhile; repeat the command:%s", abridge(reasons))
	}
	return nil
}

// checkHiddenTopics fails if a drain of all topics has left replicas of topics that the user may
// not describe. Metadata omits those topics, whereas DescribeLogDirs lists them.
func (f *reassignFlags) checkHiddenTopics(s *client.Session) error {
	if len(f.topics) > 0 || len(f.drain)+len(f.to) == 0 {
		return nil
	}
	start := time.Now()
	_, err := pollAssignments(s, func(c *clusterSnapshot) (bool, error) {
		c.describeDisks(s)
		for topic, partitions := range c.sizes {
			for _, brokers := range partitions {
				for id := range brokers {
					if c.topics[topic] != nil || !f.excludes(id) {
						continue
					}
					if time.Since(start) < metadataPropagationTimeout { // it may just have been deleted
						return false, nil
					}
					return false, fmt.Errorf("broker %d still has replicas of topic %q, which this user cannot describe", id, topic)
				}
			}
		}
		return s.Ctx.Err() == nil, nil
	})
	return err
}
