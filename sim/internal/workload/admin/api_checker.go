package admin

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/workload"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/witness"
)

// APICheckerPlan is what tools and administrators ask now and then about one partition, its topic, the brokers and the cluster.
type APICheckerPlan struct {
	plan.Inquiry
	Partition ledger.Partition
	StopAt    task.Instant
}

// apiCheck is one kind of request with the judge of its answer.
type apiCheck struct {
	key int16
	run func(a *apiChecker)
}

// apiChecks returns what is asked, by the names that plans have.
func apiChecks() map[string]apiCheck {
	return map[string]apiCheck{
		"versions":             {protocol.KeyApiVersions, (*apiChecker).apiVersions},
		"offsets":              {protocol.KeyListOffsets, (*apiChecker).listOffsets},
		"end-of-epoch":         {protocol.KeyOffsetForLeaderEpoch, (*apiChecker).offsetForLeaderEpoch},
		"acls":                 {protocol.KeyDescribeAcls, (*apiChecker).describeAndAlterACLs},
		"configs":              {protocol.KeyDescribeConfigs, (*apiChecker).describeConfigs},
		"alter-configs":        {protocol.KeyAlterConfigs, (*apiChecker).alterConfigs},
		"alter-config":         {protocol.KeyIncrementalAlterConfigs, (*apiChecker).incrementalAlterConfigs},
		"log-dirs":             {protocol.KeyDescribeLogDirs, (*apiChecker).describeLogDirs},
		"create-partitions":    {protocol.KeyCreatePartitions, (*apiChecker).createPartitions},
		"elect-leaders":        {protocol.KeyElectLeaders, (*apiChecker).electLeaders},
		"reassign":             {protocol.KeyAlterPartitionReassignments, (*apiChecker).alterReassignments},
		"reassignments":        {protocol.KeyListPartitionReassignments, (*apiChecker).listReassignments},
		"quotas":               {protocol.KeyDescribeClientQuotas, (*apiChecker).describeQuotas},
		"alter-quotas":         {protocol.KeyAlterClientQuotas, (*apiChecker).alterQuotas},
		"meter":                {protocol.KeyAlterClientQuotas, (*apiChecker).startQuotaClient},
		"scram":                {protocol.KeyDescribeUserScramCredentials, (*apiChecker).describeScramCredentials},
		"shake-hands":          {protocol.KeySaslHandshake, (*apiChecker).saslHandshake},
		"authenticate":         {protocol.KeySaslAuthenticate, (*apiChecker).saslAuthenticate},
		"alter-user":           {protocol.KeyAlterUserScramCredentials, (*apiChecker).alterScramCredentials},
		"quorum":               {protocol.KeyDescribeQuorum, (*apiChecker).describeQuorum},
		"cluster":              {protocol.KeyDescribeCluster, (*apiChecker).describeCluster},
		"producers":            {protocol.KeyDescribeProducers, (*apiChecker).describeProducers},
		"resources":            {protocol.KeyListConfigResources, (*apiChecker).listConfigResources},
		"partitions-of-topics": {protocol.KeyDescribeTopicPartitions, (*apiChecker).describeTopicPartitions},
		"update-features":      {protocol.KeyUpdateFeatures, (*apiChecker).updateFeatures},
		"share-heartbeat":      {protocol.KeyShareGroupHeartbeat, (*apiChecker).shareGroupHeartbeat},
		"share-group":          {protocol.KeyShareGroupDescribe, (*apiChecker).describeShareGroup},
		"share-offsets":        {protocol.KeyDescribeShareGroupOffsets, (*apiChecker).describeShareOffsets},
		"alter-share-offsets":  {protocol.KeyAlterShareGroupOffsets, (*apiChecker).alterShareOffsets},
		"delete-share-offsets": {protocol.KeyDeleteShareGroupOffsets, (*apiChecker).deleteShareOffsets},
		"streams-heartbeat":    {protocol.KeyStreamsGroupHeartbeat, (*apiChecker).streamsGroupHeartbeat},
		"streams-group":        {protocol.KeyStreamsGroupDescribe, (*apiChecker).describeStreamsGroup},

		"transactions":            {protocol.KeyListTransactions, (*apiChecker).listTransactions},
		"transaction":             {protocol.KeyDescribeTransactions, (*apiChecker).describeTransactions},
		"partitions-in-nobodys":   {protocol.KeyAddPartitionsToTxn, (*apiChecker).addPartitionsToTxn},
		"offsets-in-nobodys":      {protocol.KeyAddOffsetsToTxn, (*apiChecker).addOffsetsToTxn},
		"end-of-nobodys":          {protocol.KeyEndTxn, (*apiChecker).endTxn},
		"commit-in-nobodys":       {protocol.KeyTxnOffsetCommit, (*apiChecker).txnOffsetCommit},
		"markers-without-a-place": {protocol.KeyWriteTxnMarkers, (*apiChecker).writeTxnMarkers},
		"add-voter":               {protocol.KeyAddRaftVoter, (*apiChecker).addVoter},
		"remove-voter":            {protocol.KeyRemoveRaftVoter, (*apiChecker).removeVoter},
		"unregister-broker":       {protocol.KeyUnregisterBroker, (*apiChecker).unregisterBroker},
	}
}

// apiChecker is one request of an inquiry.
type apiChecker struct {
	client       *client.Client
	task         *task.Task
	plan         *APICheckerPlan
	stepID       uint64
	reader       witness.Reader
	address      string
	topicID      protocol.UUID
	sentAt       task.Instant // when the request was sent
	standalone   bool         // there is one broker, so nothing excuses an answer from before
	topicConfigs *client.TopicConfigs
}

// StartAPIChecker has a task ask all there is to ask, one after the other.
func StartAPIChecker(c *client.Client, p APICheckerPlan) {
	a := &apiChecker{
		client: c, plan: &p, standalone: c.IsStandalone(), topicConfigs: c.Hooks().TopicConfigs,
		reader: c.Hooks().Witness.AddReader(p.Partition),
	}
	c.Go("inquire", func(t *task.Task) {
		a.task = t
		all := apiChecks()
		for _, one := range p.Asks {
			t.Sleep(task.Instant(0).Add(one.At))
			a.address, a.topicID = c.Leader(t, p.Partition)
			if c.Now() >= p.StopAt {
				return
			}
			if a.stepID = one.ID; !a.standalone && a.random(4, 0) == 0 {
				a.address = c.Brokers()[a.random(uint64(len(c.Brokers())), 1)]
			}
			all[one.What].run(a)
		}
	})
}

// random draws a number below n under the request's own keys.
func (a *apiChecker) random(n, key uint64) uint64 {
	return a.client.Random(n, workload.StreamAPIChecker, a.plan.ID, a.stepID, key)
}

// send sends the request in a drawn version of those that have all that the request says, and hands its answer to judge.
// Without an answer nothing is to be judged.
func (a *apiChecker) send(m protocol.Message, minVersion int16, check func(response protocol.Message, version int16)) (responded bool) {
	api, _ := protocol.APIByKey(m.APIKey())
	return a.sendInRange(m, max(minVersion, api.Min), api.Max, check)
}

// sendInRange is send for a request that has other forms in later versions.
func (a *apiChecker) sendInRange(m protocol.Message, minVersion, maxVersion int16, check func(response protocol.Message, version int16)) (responded bool) {
	version := minVersion + int16(a.random(uint64(maxVersion-minVersion+1), 2))
	a.sentAt = a.client.Now()
	reply, err := a.client.SharedConn(a.address, true).Send(m, version, client.RequestTimeout).Wait(a.task)
	a.client.Hooks().CountOperation()
	if err != nil {
		if !client.IsNetworkError(err) {
			a.failf("version %d: %v", version, err)
		}
		a.client.ForgetLeader(a.plan.Partition, a.address)
		return false
	}
	defer reply.Release()
	check(reply.Message, version)
	return true
}

// failf reports an answer that can't be right.
func (a *apiChecker) failf(format string, args ...any) {
	api, _ := protocol.APIByKey(apiChecks()[a.stepName()].key)
	a.client.Hooks().Violate("WrongAnswer", fmt.Sprintf("%s about %s: ", api.Name, a.plan.Partition)+fmt.Sprintf(format, args...))
}

func (a *apiChecker) stepName() string {
	for _, one := range a.plan.Asks {
		if one.ID == a.stepID {
			return one.What
		}
	}
	return ""
}

// expect reports an error code that is none of those wanted. With several brokers, one that does not know the latest metadata yet may
// say so, and there is no controller that changes anything.
func (a *apiChecker) expect(code protocol.Error, wanted ...protocol.Error) (ok bool) {
	for _, w := range wanted {
		if code == w {
			return code == protocol.ErrNone
		}
	}
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrNotController, protocol.ErrLeaderNotAvailable,
		protocol.ErrRequestTimedOut: // by the controller, which may be another broker
		if !a.standalone {
			return false
		}
	case protocol.ErrKafkaStorageError:
		if a.client.Hooks().DiskMayFail || a.client.Hooks().DiskMayFill {
			return false
		}
	}
	a.failf("%v, want %v", code, wanted)
	return false
}

// expectChange is expect for a change that the controller decides about. It may take too long, and a broker that is stopping takes no
// more changes.
func (a *apiChecker) expectChange(code protocol.Error, wanted ...protocol.Error) (ok bool) {
	if code == protocol.ErrNotController && a.client.Hooks().Stopping(a.address, a.sentAt) {
		return false
	}
	return a.expect(code, append(wanted, protocol.ErrRequestTimedOut)...)
}
