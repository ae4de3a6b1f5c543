package replicas

// These scenarios lead to elections in which a plausible candidate lacks acknowledged records. An
// intact copy of those records exists, so all of them must be readable afterward (rule S10).

import (
	"fmt"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

const electionTopic = "elected"

func electionsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 4, Voters: 1, Apart: true}.With("replica.lag.time.max.ms", "30000")
}

// emptyFollowerSetup allows for an unclean election.
func emptyFollowerSetup(d *scenario.Draws) scenario.Setup {
	setup := electionsSetup(d)
	setup.AllowedViolations = []string{"InSyncHasCommitted", "LeaderHasCommitted"}
	return setup
}

// createElectionTopic creates a topic with one partition, and returns its replicas in order.
func createElectionTopic(r *scenario.Run, minISR string) (a, b, c int32) {
	ids := scenario.Shuffled(r, r.Brokers())
	r.MakeTopicOn(electionTopic, [][]int32{ids}, "min.insync.replicas", minISR)
	return ids[0], ids[1], ids[2]
}

// expectValues waits for all replicas to be in sync, and compares the partition's records.
func expectValues(r *scenario.Run, want ...string) {
	r.Calm()
	var got []string
	for _, record := range r.Read(electionTopic, 0, 0, false) {
		got = append(got, string(record.Value))
	}
	scenario.Same(r, "the partition's records", got, want)
}

// playEmptyFollower leaves a follower with an empty log that starts within the log of a leader that
// was elected uncleanly. That follower leads next.
func playEmptyFollower(r *scenario.Run) {
	a, b, c := createElectionTopic(r, "1")
	r.Kill(b)
	r.Kill(c)
	r.Settle()
	r.Step("broker %d writes and deletes records, and broker %d restarts its log after them", a, b)
	r.Write(electionTopic, 0, r.Values("a", "b", "c"))
	trim := protocoltest.DeleteRecords(electionTopic, 0, 3, time.Minute)
	r.Expect(scenario.Call[protocol.Message](r.To(a), trim, scenario.Latest))
	r.Start(b)
	r.Settle()
	r.Kill(b)
	r.Settle()
	r.Kill(a)
	r.Start(c)
	r.Settle()
	r.Step("elect broker %d uncleanly", c)
	elect(r, electionTopic, uncleanElection)
	r.Settle()
	var values []string
	for i := range r.Between(2, 6) {
		values = append(values, fmt.Sprint(i))
		r.Write(electionTopic, 0, r.Values(values[i]))
	}
	r.Start(a, b)
	expectValues(r, values...)
	r.ElectLeader(electionTopic, 0, b)
	expectValues(r, values...)
}

// playWrongDisks starts all brokers on empty disks, as with a mistyped data path, and then gives
// them their own disks back one by one.
func playWrongDisks(r *scenario.Run) {
	createElectionTopic(r, scenario.Pick(r, "1", "2"))
	r.Write(electionTopic, 0, r.Values("a", "b"))
	disks := make(map[int32]simdisk.Snapshot)
	for _, id := range scenario.Shuffled(r, r.Brokers()) {
		r.End(id)
		r.Settle()
		disks[id] = r.Disk(id).Snapshot()
	}
	for _, id := range scenario.Shuffled(r, r.Brokers()) {
		r.Step("broker %d starts on an empty disk", id)
		r.Wipe(id)
		r.Start(id)
	}
	r.Sleep(time.Second)
	scenario.Same(r, "the leader while all replicas are empty", r.Partition(electionTopic, 0).Leader, metadata.NoLeader)
	for _, id := range scenario.Shuffled(r, r.Brokers()) {
		r.Step("broker %d gets its disk back", id)
		r.Stop(id)
		r.Restore(id, disks[id])
		r.Start(id)
		r.Sleep(time.Second)
		r.Settle()
	}
	expectValues(r, "a", "b")
}

// playStaleReplica has a leader commit a record of an earlier epoch without writing in its own. A
// stale replica has another record at that offset, from an epoch in between.
func playStaleReplica(r *scenario.Run) {
	a, b, c := createElectionTopic(r, "2")
	r.Write(electionTopic, 0, r.Values("base"))
	r.Cut(b, a, c)
	appendAndCrash(r, a, "committed")
	appendAndCrash(r, b, "abandoned")
	r.Mend()
	r.Start(a)
	r.Settle()
	r.Sleep(time.Second)
	scenario.Same(r, "the high watermark", replicaAt(r, c, electionTopic, 0).HighWatermark(), 2)
	r.Step("both ISR members crash, and the leader loses its disk")
	r.Kill(a)
	r.Kill(c)
	r.Wipe(c)
	r.Settle()
	r.Start(a, b, c)
	expectValues(r, "base", "committed")
	restoreBesideStaleReplica(r, "base", "committed")
}

// restoreBesideStaleReplica restores one of two ISR members from a backup, and starts it with a
// replica that had left the ISR. Only the other member has the last record, and it returns late.
func restoreBesideStaleReplica(r *scenario.Run, values ...string) {
	ids := scenario.Shuffled(r, r.Brokers())
	stale, restored, intact := ids[0], ids[1], ids[2]
	r.Kill(stale)
	r.Settle()
	backup := r.Disk(restored).Snapshot()
	r.Write(electionTopic, 0, r.Values("last"))
	r.Step("both ISR members crash, broker %d is restored, and broker %d stays down", restored, intact)
	r.Kill(restored)
	r.Kill(intact)
	r.Restore(restored, backup)
	r.Start(stale, restored)
	r.Sleep(12 * time.Second) // longer than broker.session.timeout.ms
	r.Settle()
	r.Start(intact)
	expectValues(r, append(values, "last")...)
}

// missedDeletionSetup makes followers copy one batch per fetch.
func missedDeletionSetup(d *scenario.Draws) scenario.Setup {
	return electionsSetup(d).With("replica.fetch.max.bytes", "1")
}

// playMissedDeletion lets a log win a comparison although it has missed a confirmed deletion. The
// leader's disk is restored from before the deletion, with records that the other member lacks.
func playMissedDeletion(r *scenario.Run) {
	const uncommitted = 100
	a, b, c := createElectionTopic(r, "2")
	r.Write(electionTopic, 0, r.Values("deleted"))
	r.Kill(c)
	r.Settle()
	r.Step("broker %d falls behind, and applies a deletion before it has caught up", b)
	r.Cut(b, a)
	for range uncommitted {
		request := r.ProduceRequest(electionTopic, 0, r.Values("kept").Bytes())
		request.Acks = 1
		r.Expect(scenario.Call[protocol.Message](r.To(a), request, scenario.Latest))
	}
	backup := r.Disk(a).Snapshot()
	r.Mend()
	trim := protocoltest.DeleteRecords(electionTopic, 0, 1, time.Minute)
	r.Expect(scenario.Call[protocol.Message](r.To(a), trim, scenario.Latest))
	r.Step("both ISR members crash, and broker %d is restored", a)
	r.Kill(a)
	r.Kill(b)
	r.Restore(a, backup)
	r.Start(a, b, c)
	r.Calm()
	scenario.Same(r, "the log start offset", r.Offset(electionTopic, 0, scenario.Earliest, false), 1)
}

// appendAndCrash waits until the broker leads, appends a record that cannot commit, and kills it.
func appendAndCrash(r *scenario.Run, id int32, value string) {
	r.Step("broker %d appends %q and crashes", id, value)
	r.Within(scenario.RecoveryTimeout, func() string {
		if !replicaAt(r, id, electionTopic, 0).IsLeader() {
			return fmt.Sprintf("broker %d does not lead", id)
		}
		return ""
	})
	request := r.ProduceRequest(electionTopic, 0, r.Values(value).Bytes())
	request.TimeoutMs = 1000
	r.Expect(scenario.Call[protocol.Message](r.To(id), request, scenario.Latest), protocol.ErrRequestTimedOut)
	r.Kill(id)
}
