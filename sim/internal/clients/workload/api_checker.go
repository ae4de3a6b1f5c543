package workload

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/plan"
)

// APICheckerPlan configures an API checker, which sends administrative requests about one
// partition, its topic, the brokers and the cluster.
type APICheckerPlan struct {
	plan.Inquiry
	Partition ledger.Partition
	StopAt    task.Instant
}

// apiCheck is a function that sends a request and checks its response, with the request's API key.
type apiCheck struct {
	key int16
	run func(a *apiChecker)
}

// apiChecks returns all checks, by their names in plans.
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
		"unregister-broker":       {protocol.KeyUnregisterBroker, (*apiChecker).unregisterNode},
		"alter-log-dirs":          {protocol.KeyAlterReplicaLogDirs, (*apiChecker).alterReplicaLogDirs},
		"hold-commits":            {protocol.KeyDescribeCluster, (*apiChecker).holdCommits},
		"tokens":                  {protocol.KeyCreateDelegationToken, (*apiChecker).delegationTokens},
	}
}

// apiChecker runs the steps of an APICheckerPlan and holds the state of the current step.
type apiChecker struct {
	client       *client.Client
	task         *task.Task
	plan         *APICheckerPlan
	stepID       uint64
	reader       witness.Reader
	address      string
	topicID      protocol.UUID
	sentAt       task.Instant // when the last request was sent
	standalone   bool         // there is a single broker, so responses cannot be stale
	topicConfigs *client.TopicConfigs
	backupConns  map[string]*backupConn // by address
}

// StartAPIChecker starts a task that runs the plan's checks in sequence.
func StartAPIChecker(c *client.Client, p APICheckerPlan) {
	a := &apiChecker{
		client: c, plan: &p, standalone: c.IsStandalone(), topicConfigs: c.Hooks().TopicConfigs,
		reader: c.Hooks().Witness.AddReader(p.Partition), backupConns: make(map[string]*backupConn),
	}
	c.Go("inquire", func(t *task.Task) {
		a.task = t
		all := apiChecks()
		for _, one := range p.Requests {
			t.Sleep(task.Instant(0).Add(one.At))
			a.address, a.topicID = c.Leader(t, p.Partition)
			if c.Now() >= p.StopAt {
				return
			}
			if a.stepID = one.ID; !a.standalone && a.random(4, 0) == 0 {
				a.address = c.Brokers()[a.random(uint64(len(c.Brokers())), 1)]
			}
			all[one.Kind].run(a)
		}
	})
}

// random returns a random number in [0, n), keyed by the current step and key.
func (a *apiChecker) random(n, key uint64) uint64 {
	return a.client.Random(n, StreamAPIChecker, a.plan.ID, a.stepID, key)
}

// send sends m in a random version of at least minVersion and passes the response to check. It
// reports whether there was a response.
func (a *apiChecker) send(m protocol.Message, minVersion int16, check func(response protocol.Message, version int16)) (responded bool) {
	api, _ := protocol.APIByKey(m.APIKey())
	return a.sendInRange(m, max(minVersion, api.Min), api.Max, check)
}

// sendInRange sends m in a random version from minVersion to maxVersion and passes the response to
// check. It is for requests whose shape changes in later versions.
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

// failf reports an incorrect response.
func (a *apiChecker) failf(format string, args ...any) {
	api, _ := protocol.APIByKey(apiChecks()[a.stepName()].key)
	hooks, detail := a.client.Hooks(), fmt.Sprintf(format, args...)
	hooks.Violate("WrongAnswer", hooks.Subjects.Sprintf("%s for %s: %s", api.Name, a.plan.Partition, detail))
}

func (a *apiChecker) stepName() string {
	for _, one := range a.plan.Requests {
		if one.ID == a.stepID {
			return one.Kind
		}
	}
	return ""
}

// expect reports a violation if code is not in wanted, and returns true if code is a wanted
// ErrNone. It tolerates errors caused by stale metadata or a missing controller in a cluster, and
// storage errors if disks may fail or fill up.
func (a *apiChecker) expect(code protocol.Error, wanted ...protocol.Error) (ok bool) {
	for _, w := range wanted {
		if code == w {
			return code == protocol.ErrNone
		}
	}
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrNotController, protocol.ErrLeaderNotAvailable,
		protocol.ErrRequestTimedOut: // the controller may be another broker
		// A stopping broker opens no replica of a new topic.
		if !a.standalone || code == protocol.ErrNotLeaderOrFollower && a.client.Hooks().Stopping(a.address, a.sentAt) {
			return false
		}
	case protocol.ErrKafkaStorageError:
		a.client.CheckStorageError("API check", a.address, code, a.sentAt)
		return false
	}
	a.failf("got %v, want %v", code, wanted)
	return false
}

// expectChange is like expect, for a change that goes through the controller. It also tolerates a
// timeout, and NOT_CONTROLLER from a broker that is shutting down.
func (a *apiChecker) expectChange(code protocol.Error, wanted ...protocol.Error) (ok bool) {
	if code == protocol.ErrNotController && a.client.Hooks().Stopping(a.address, a.sentAt) {
		return false
	}
	return a.expect(code, append(wanted, protocol.ErrRequestTimedOut)...)
}
