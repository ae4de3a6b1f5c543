package cluster

import (
	"strings"
	"testing"
)

// statusWithStates returns a cluster with three voters, and one broker for each letter: healthy,
// down, lagging, corrupt, empty, or absent from the metadata.
func statusWithStates(states string) *clusterStatus {
	status := &clusterStatus{voters: []voterStatus{{Voter: 0}, {Voter: 1}, {Voter: 2}}}
	for i, state := range states {
		b := brokerStatus{Broker: int32(i), Replicas: 2}
		switch state {
		case 'd':
			b.Error = stateFenced
		case 'l':
			status.unhealthy = append(status.unhealthy, unhealthyPartition{Replicas: []int32{b.Broker}})
		case 'c':
			b.Corrupt = make([]corruptRange, 1)
		case 'e':
			b.Replicas = 0
		case 'a':
			status.voters[i].State = voterUnresponsive
			continue
		}
		status.brokers = append(status.brokers, b)
	}
	return status
}

func TestRolloutHazards(t *testing.T) {
	three := rollout{3, 3, restartHighestFirst}
	for _, c := range []struct {
		states  string
		rollout rollout
		want    string // part of the only line
	}{
		{"hhh", three, "no hazards"},
		{"hhd", three, "no hazards"},
		{"hdd", three, "no hazards"},
		{"hhl", three, "no hazards"},
		{"dhh", three, "broker 2 would restart while broker 0 is down; repair broker 0 first"},
		{"hdl", three, "while broker 1 is down"},
		{"hch", three, "while broker 1 is unhealthy"},
		{"aee", three, "while broker 0 is an unresponsive voter"},
		{"dhh", rollout{3, 3, restartNone}, "no hazards"},
		{"dhh", rollout{3, 3, restartDownFirst}, "no hazards"},
		{"lhh", rollout{3, 3, restartDownFirst}, "while broker 0 has replicas that are out of sync"},
		{"hhhee", three, "no hazards"},
		{"hhdee", three, "no hazards"},
		{"hhhhe", three, "broker 3 would be removed with 2 replicas; first run barnabas cluster reassign --drain 3"},
		{"hhhed", rollout{3, 3, restartNone}, "broker 4 would be removed"},
		{"hhhdd", rollout{5, 3, restartHighestFirst}, "no hazards"},
		{"hhh", rollout{3, 2, restartNone}, "node 2 is a voter"},
	} {
		status := statusWithStates(c.states)
		got := formatHazards(append(c.rollout.removalHazards(status), c.rollout.restartHazards(status)...), false)
		if !strings.Contains(got, c.want) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s, %v: got %q, want one line with %q", c.states, c.rollout, got, c.want)
		}
	}
}
