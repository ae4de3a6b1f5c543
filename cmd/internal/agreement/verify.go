package agreement

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/cmd/internal/cli"
)

// Verdict is the outcome for one partition.
type Verdict string

// The verdicts.
const (
	Agree        Verdict = "agree"
	Differ       Verdict = "differ"
	Inconclusive Verdict = "inconclusive"
	Unreplicated Verdict = "unreplicated" // the partition has one replica
)

// Result describes the comparison of one partition.
type Result struct {
	Topic      string      `json:"topic"`
	Partition  int32       `json:"partition"`
	Verdict    Verdict     `json:"verdict"`
	Replicas   []int32     `json:"replicas"`
	Compared   int64       `json:"compared_offsets"`
	Skipped    int64       `json:"skipped_offsets"` // a replica has evicted or deleted them
	Difference *Difference `json:"difference,omitempty"`
	Error      string      `json:"error,omitempty"`
}

// Verify compares the in-sync replicas of a partition. If some replicas are out of sync, it reads
// the others only with allowsPartial, and the verdict cannot be Agree.
func (c *Cluster) Verify(topic string, index int32, allowsPartial bool) Result {
	r := Result{Topic: topic, Partition: index, Verdict: Agree, Replicas: []int32{}}
	err := (&partition{cluster: c, topic: topic, index: index}).verify(&r, allowsPartial)
	switch {
	case errors.As(err, &r.Difference):
		r.Verdict = Differ
	case err != nil:
		r.Verdict, r.Error = Inconclusive, err.Error()
	case len(r.Replicas) == 1:
		r.Verdict = Unreplicated
	}
	return r
}

func (p *partition) verify(r *Result, allowsPartial bool) (err error) {
	if p.initial, err = p.describe(anyBroker); err != nil {
		return err
	}
	r.Replicas = p.initial.ReplicaNodes
	if len(r.Replicas) == 1 {
		return nil
	}
	leader, isr := []int32{p.initial.LeaderId}, p.initial.IsrNodes
	if len(isr) > maxReplicas {
		return fmt.Errorf("at most %d replicas can be compared", maxReplicas)
	}
	errAbsent := checkInSync(r.Replicas, isr)
	if errAbsent != nil && (!allowsPartial || len(isr) < 2) {
		return errAbsent
	}
	c := comparison{limits: defaultLimits, source: p, brokers: append(leader, without(isr, leader)...)}
	r.Compared, r.Skipped, err = c.run()
	if err == nil {
		return errAbsent
	}
	if errors.As(err, new(*Difference)) {
		if errChanged := p.checkUnchanged(); errChanged != nil {
			return errChanged
		}
	}
	return err
}

// checkUnchanged fails if a difference may be due to a failover or to a replica that left the ISR.
func (p *partition) checkUnchanged() error {
	current, err := p.describe(p.initial.LeaderId)
	if err != nil {
		return err
	}
	if current.topicID != p.initial.topicID || current.LeaderEpoch != p.initial.LeaderEpoch {
		return errors.New("the leader changed during the comparison")
	}
	return checkInSync(p.initial.IsrNodes, current.IsrNodes)
}

func checkInSync(brokers, isr []int32) error {
	if absent := without(brokers, isr); len(absent) > 0 {
		return fmt.Errorf("not in sync: broker %s", cli.JoinIDs(absent))
	}
	return nil
}

func without(ids, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(others, id) })
}
