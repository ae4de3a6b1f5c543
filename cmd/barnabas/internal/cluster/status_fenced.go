package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/core/protocol"
)

// The metadata that clients get name only brokers in service. One that is gone is known by the replicas that it has, and the controller knows
// when it last fetched the metadata.

// stateGone is what is said of such a broker.
const stateGone = "gone"

// addGone adds the brokers that have replicas and are not in service.
func addGone(members []memberView, topics kadm.TopicDetails) []memberView {
	for _, topic := range topics.Sorted() {
		for _, x := range topic.Partitions.Sorted() {
			for _, id := range x.Replicas {
				if !slices.ContainsFunc(members, func(m memberView) bool { return m.Broker == id }) {
					members = append(members, memberView{Broker: id, Error: stateGone})
				}
			}
		}
	}
	return members
}

// noteGone notes since when brokers are gone. A controller that was elected since then does not know it.
func (v *clusterView) noteGone(row *protocol.DescribeQuorumResponsePartitionData) {
	for i := range v.brokers {
		m := &v.brokers[i]
		if m.Error != stateGone {
			continue
		}
		v.noteFencedVoter(m.Broker)
		for _, r := range slices.Concat(row.CurrentVoters, row.Observers) {
			if r.ReplicaId == m.Broker && r.LastFetchTimestamp > 0 {
				m.GoneSince = time.UnixMilli(r.LastFetchTimestamp).UTC().Format(time.RFC3339)
			}
		}
	}
}

// noteFencedVoter marks the voter of a fenced broker as silent once it has missed a fetch, without
// waiting for voterPatience.
func (v *clusterView) noteFencedVoter(id int32) {
	for i := range v.voters {
		if x := &v.voters[i]; x.Voter == id && x.sinceFetch > time.Second {
			x.State = voterSilent
		}
	}
}

// state is what the table says of a broker.
func (m *memberView) state() string {
	switch {
	case m.Error == "":
		return "reached"
	case m.GoneSince != "":
		return stateGone + " since " + m.GoneSince
	}
	return m.Error
}

// showUnreachable names the brokers that are in an ISR and can't be reached from here. Either they
// have just crashed and the controller has yet to fence them, or only this client can't reach them.
func (v *clusterView) showUnreachable(b *strings.Builder) {
	for _, m := range v.brokers {
		if m.Error != "" && m.Error != stateGone && m.InSync > 0 {
			fmt.Fprintf(b, "broker %d is unreachable from here, but the controller has it in the ISR of %s\n",
				m.Broker, amount(m.InSync, "partition"))
		}
	}
}
