package client

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/witness"
)

// InquiryPlan is what tools and administrators ask now and then about one partition, its topic, the brokers and the cluster.
type InquiryPlan struct {
	plan.Inquiry
	Partition ledger.Partition
	StopAt    task.Instant
}

// question is one kind of request with the judge of its answer.
type question struct {
	key int16
	ask func(a *asking)
}

// questions returns what is asked, by the names that plans have.
func questions() map[string]question {
	return map[string]question{
		"versions":             {protocol.KeyApiVersions, (*asking).versions},
		"offsets":              {protocol.KeyListOffsets, (*asking).offsets},
		"end-of-epoch":         {protocol.KeyOffsetForLeaderEpoch, (*asking).endOfEpoch},
		"acls":                 {protocol.KeyDescribeAcls, (*asking).acls},
		"configs":              {protocol.KeyDescribeConfigs, (*asking).configs},
		"alter-configs":        {protocol.KeyAlterConfigs, (*asking).alterConfigs},
		"alter-config":         {protocol.KeyIncrementalAlterConfigs, (*asking).alterConfig},
		"log-dirs":             {protocol.KeyDescribeLogDirs, (*asking).logDirs},
		"create-partitions":    {protocol.KeyCreatePartitions, (*asking).createPartitions},
		"elect-leaders":        {protocol.KeyElectLeaders, (*asking).electLeaders},
		"reassign":             {protocol.KeyAlterPartitionReassignments, (*asking).reassign},
		"reassignments":        {protocol.KeyListPartitionReassignments, (*asking).reassignments},
		"quotas":               {protocol.KeyDescribeClientQuotas, (*asking).quotas},
		"alter-quotas":         {protocol.KeyAlterClientQuotas, (*asking).alterQuotas},
		"meter":                {protocol.KeyAlterClientQuotas, (*asking).meter},
		"scram":                {protocol.KeyDescribeUserScramCredentials, (*asking).scram},
		"shake-hands":          {protocol.KeySaslHandshake, (*asking).shakeHands},
		"authenticate":         {protocol.KeySaslAuthenticate, (*asking).authenticate},
		"alter-user":           {protocol.KeyAlterUserScramCredentials, (*asking).alterUser},
		"quorum":               {protocol.KeyDescribeQuorum, (*asking).quorum},
		"cluster":              {protocol.KeyDescribeCluster, (*asking).cluster},
		"producers":            {protocol.KeyDescribeProducers, (*asking).producers},
		"resources":            {protocol.KeyListConfigResources, (*asking).resources},
		"partitions-of-topics": {protocol.KeyDescribeTopicPartitions, (*asking).partitions},
		"update-features":      {protocol.KeyUpdateFeatures, (*asking).updateFeatures},
		"share-heartbeat":      {protocol.KeyShareGroupHeartbeat, (*asking).beatShare},
		"share-group":          {protocol.KeyShareGroupDescribe, (*asking).describeShare},
		"share-offsets":        {protocol.KeyDescribeShareGroupOffsets, (*asking).shareOffsets},
		"alter-share-offsets":  {protocol.KeyAlterShareGroupOffsets, (*asking).alterShareOffsets},
		"delete-share-offsets": {protocol.KeyDeleteShareGroupOffsets, (*asking).deleteShareOffsets},
		"streams-heartbeat":    {protocol.KeyStreamsGroupHeartbeat, (*asking).beatStreams},
		"streams-group":        {protocol.KeyStreamsGroupDescribe, (*asking).describeStreams},

		"transactions":            {protocol.KeyListTransactions, (*asking).listTransactions},
		"transaction":             {protocol.KeyDescribeTransactions, (*asking).describeTransactions},
		"partitions-in-nobodys":   {protocol.KeyAddPartitionsToTxn, (*asking).addPartitions},
		"offsets-in-nobodys":      {protocol.KeyAddOffsetsToTxn, (*asking).addOffsets},
		"end-of-nobodys":          {protocol.KeyEndTxn, (*asking).endTransaction},
		"commit-in-nobodys":       {protocol.KeyTxnOffsetCommit, (*asking).commitWithin},
		"markers-without-a-place": {protocol.KeyWriteTxnMarkers, (*asking).writeMarkers},
		"add-voter":               {protocol.KeyAddRaftVoter, (*asking).addVoter},
		"remove-voter":            {protocol.KeyRemoveRaftVoter, (*asking).removeVoter},
		"unregister-broker":       {protocol.KeyUnregisterBroker, (*asking).unregisterBroker},
	}
}

// asking is one request of an inquiry.
type asking struct {
	client   *Client
	task     *task.Task
	plan     *InquiryPlan
	id       uint64
	reader   witness.Reader
	address  string
	topic    protocol.UUID
	sent     task.Instant // when the request was sent
	alone    bool         // there is one broker, so nothing excuses an answer from before
	settings *Settings
}

// startInquiry has a task ask all there is to ask, one after the other.
func (c *Client) startInquiry(p InquiryPlan) {
	a := &asking{
		client: c, plan: &p, alone: c.isAlone(), settings: c.options.Hooks.Settings,
		reader: c.options.Hooks.Witness.AddReader(p.Partition),
	}
	c.env.Loop.Go("inquire", func(t *task.Task) {
		a.task = t
		all := questions()
		for _, one := range p.Asks {
			t.Sleep(task.Instant(0).Add(one.At))
			a.address, a.topic = c.leader(t, p.Partition)
			if c.env.Loop.Now() >= p.StopAt {
				return
			}
			if a.id = one.ID; !a.alone && a.draw(4, 0) == 0 {
				a.address = c.options.Brokers[a.draw(uint64(len(c.options.Brokers)), 1)]
			}
			all[one.What].ask(a)
		}
	})
}

// draw draws a number below n under the request's own keys.
func (a *asking) draw(n, key uint64) uint64 {
	return a.client.draw(n, streamAsk, a.plan.ID, a.id, key)
}

// send sends the request in a drawn version of those that have all that the request says, and hands its answer to judge.
// Without an answer nothing is to be judged.
func (a *asking) send(m protocol.Message, least int16, judge func(answer protocol.Message, version int16)) (answered bool) {
	api, _ := protocol.APIByKey(m.APIKey())
	return a.sendWithin(m, max(least, api.Min), api.Max, judge)
}

// sendWithin is send for a request that has other forms in later versions.
func (a *asking) sendWithin(m protocol.Message, least, most int16, judge func(answer protocol.Message, version int16)) (answered bool) {
	version := least + int16(a.draw(uint64(most-least+1), 2))
	a.sent = a.client.env.Loop.Now()
	reply, err := a.client.peer(a.address, true).Ask(m, version, requestTimeout).Wait(a.task)
	a.client.options.Hooks.Operation()
	if err != nil {
		if !isOfNetwork(err) {
			a.wrong("version %d: %v", version, err)
		}
		a.client.forget(a.plan.Partition, a.address)
		return false
	}
	defer reply.Release()
	judge(reply.Message, version)
	return true
}

// isOfNetwork says whether a request had no answer because there was no way to the broker, or the broker was gone.
func isOfNetwork(err error) bool {
	for _, known := range []error{env.ErrClosed, env.ErrRefused, env.ErrNoAnswer, wire.ErrPeerSilent} {
		if errors.Is(err, known) {
			return true
		}
	}
	return false
}

// wrong reports an answer that can't be right.
func (a *asking) wrong(format string, arguments ...any) {
	api, _ := protocol.APIByKey(questions()[a.what()].key)
	a.client.options.Hooks.Violate("WrongAnswer", fmt.Sprintf("%s about %s: ", api.Name, a.plan.Partition)+fmt.Sprintf(format, arguments...))
}

func (a *asking) what() string {
	for _, one := range a.plan.Asks {
		if one.ID == a.id {
			return one.What
		}
	}
	return ""
}

// expect reports an error code that is none of those wanted. With several brokers, one that does not know the latest metadata yet may
// say so, and there is no controller that changes anything.
func (a *asking) expect(code protocol.Error, wanted ...protocol.Error) (good bool) {
	for _, w := range wanted {
		if code == w {
			return code == protocol.ErrNone
		}
	}
	switch code {
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrNotController, protocol.ErrLeaderNotAvailable,
		protocol.ErrRequestTimedOut: // by the controller, which may be another broker
		if !a.alone {
			return false
		}
	case protocol.ErrKafkaStorageError:
		if a.client.options.Hooks.Trouble || a.client.options.Hooks.Full {
			return false
		}
	}
	a.wrong("%v, want %v", code, wanted)
	return false
}

// expectChange is expect for a change that the controller decides about. It may take too long, and a broker that is stopping takes no
// more changes.
func (a *asking) expectChange(code protocol.Error, wanted ...protocol.Error) (good bool) {
	if code == protocol.ErrNotController && a.client.options.Hooks.Stopping(a.address, a.sent) {
		return false
	}
	return a.expect(code, append(wanted, protocol.ErrRequestTimedOut)...)
}
