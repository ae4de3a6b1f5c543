package workload

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/plan"
)

// RacingAdminPlan configures one of several administrators that change the same topic concurrently.
type RacingAdminPlan struct {
	plan.TopicAdmin
	StopAt task.Instant
	// Record is called with each completed read, and before each change, because the client may be killed
	// while it waits. The outcome of a change is filled in later.
	Record func(*linearizability.TopicRequest)
}

// maxIndeterminate is the number of requests with an unknown outcome after which an administrator
// stops. Each may take effect at any later time, which multiplies the linearizability checker's
// work.
const maxIndeterminate = 4

// racingAdmin runs the steps of a RacingAdminPlan.
type racingAdmin struct {
	client        *client.Client
	plan          RacingAdminPlan
	witnessID     uint32
	task          *task.Task
	stepID        uint64
	lastTopicID   protocol.UUID // the topic ID in the last response that had one
	indeterminate int
	conflicted    bool // the last request conflicted with the topic's state
	// address is the broker that receives the current request and forwards it to the controller.
	address string
}

func StartRacingAdmin(c *client.Client, p RacingAdminPlan) {
	r := &racingAdmin{client: c, plan: p, witnessID: c.Hooks().Witness.AddClient()}
	c.Go("rival", func(t *task.Task) {
		r.task = t
		for _, act := range p.Requests {
			t.Sleep(task.Instant(0).Add(act.At))
			if c.Now() >= p.StopAt || r.indeterminate >= maxIndeterminate {
				return
			}
			r.stepID = act.ID
			r.runStep(act.Kind)
		}
	})
}

func (r *racingAdmin) random(n, key uint64) uint64 {
	return r.client.Random(n, StreamRacingAdmin, r.plan.ID, r.stepID, key)
}

// contestedConfig is the topic config that the administrators change. It has no effect, because the
// topic has no records.
const contestedConfig = "retention.ms"

// randomValue returns a random value for contestedConfig, or "" for the default.
func (r *racingAdmin) randomValue() string {
	return []string{"", "86400000", "172800000", "259200000"}[r.random(4, 1)]
}

func (r *racingAdmin) runStep(what string) {
	switch what {
	case "make":
		r.createTopic()
	case "delete":
		r.deleteTopic(protocol.UUID{})
	case "delete-by-id":
		if !r.lastTopicID.IsZero() {
			r.deleteTopic(r.lastTopicID)
		}
	case "grow":
		r.createPartitions()
	case "alter":
		r.alterConfig()
	case "count":
		r.fetchMetadata()
	case "describe":
		r.describeConfig()
	}
	if r.conflicted { // the conflicting state must then be observable
		r.fetchMetadata()
	}
}

// send sends a request once and records it in the history. read extracts the error code and the
// observed state from the response. conflicts lists the codes that mean that the topic's state does
// not allow the request.
func (r *racingAdmin) send(what linearizability.TopicRequestKind, m protocol.Message, version int16, state linearizability.TopicState,
	read func(response protocol.Message, state *linearizability.TopicState) protocol.Error, conflicts ...protocol.Error,
) {
	hooks := r.client.Hooks()
	request := linearizability.TopicRequest{Client: r.witnessID, Call: int64(r.client.Now()), Return: linearizability.Never, Kind: what, State: state}
	brokers := r.client.Brokers()
	r.address = brokers[r.random(uint64(len(brokers)), 3)]
	isRead := what == linearizability.CountTopic || what == linearizability.DescribeTopic
	// as in Kafka, a broker's metadata may lag, so a read may reflect any state since it was last
	// up to date
	if isRead && !r.client.IsStandalone() {
		request.Call = min(request.Call, int64(hooks.MetadataCurrentAt(r.address)))
	}
	request.Outcome = linearizability.Unknown
	if !isRead {
		r.plan.Record(&request)
	}
	reply, err := r.client.SharedConn(r.address, true).Send(m, version, client.RequestTimeout).Wait(r.task)
	hooks.CountOperation()
	if err == nil {
		code := read(reply.Message, &request.State)
		reply.Release()
		hooks.CountResponse("rival-"+what.String(), code)
		request.Outcome = r.outcome(&request, code, conflicts)
	}
	r.conflicted = request.Outcome == linearizability.Conflict
	switch {
	case request.Outcome != linearizability.Unknown:
		request.Return = int64(r.client.Now())
		if isRead { // a failed read adds nothing to the client history
			r.plan.Record(&request)
		}
	case !isRead:
		r.indeterminate++
	}
}

// outcome maps an error code to an outcome in the client history.
func (r *racingAdmin) outcome(request *linearizability.TopicRequest, code protocol.Error, conflicts []protocol.Error) linearizability.Outcome {
	switch code {
	case protocol.ErrNone:
		return linearizability.OK
	case protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId:
		request.NotFound = true
		return linearizability.Conflict
	case protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError:
		return linearizability.Unknown
	case protocol.ErrNotController:
		if !r.client.IsStandalone() { // another node may have become controller and committed the change
			return linearizability.Unknown
		}
		if r.client.Hooks().Stopping(r.address, task.Instant(request.Call)) { // a stopping broker accepts no changes
			return linearizability.Failed
		}
	case protocol.ErrTopicDeletionDisabled:
		if r.client.Hooks().BrokerConfig("delete.topic.enable") == "false" {
			return linearizability.Failed
		}
	case protocol.ErrInvalidReplicationFactor: // too few brokers are up
		if !r.client.IsStandalone() {
			return linearizability.Failed
		}
	}
	for _, known := range conflicts {
		if code == known {
			return linearizability.Conflict
		}
	}
	r.client.Hooks().Violate("UnexpectedError", r.client.Hooks().Subjects.Sprintf("%v topic %s: %v",
		request.Kind, violation.Topic(r.plan.Topic), code))
	return linearizability.Failed
}

func (r *racingAdmin) createTopic() {
	value, count := r.randomValue(), int32(1+r.random(3, 2))
	topic := protocoltest.Topic(r.plan.Topic, count, int16(1+r.random(uint64(len(r.client.Brokers())), 4)))
	if value != "" {
		topic.Configs = []protocol.CreatableTopicConfig{{Name: contestedConfig, Value: protocol.String(value)}}
	}
	request := protocoltest.CreateTopics(time.Second, topic)
	r.send(linearizability.CreateTopic, request, 7, linearizability.TopicState{Partitions: count, Setting: value},
		func(response protocol.Message, state *linearizability.TopicState) protocol.Error {
			row := &response.(*protocol.CreateTopicsResponse).Topics[0]
			if row.ErrorCode == protocol.ErrNone {
				r.lastTopicID, state.ID = row.TopicId, row.TopicId.String()
			}
			return row.ErrorCode
		}, protocol.ErrTopicAlreadyExists)
}

// deleteTopic deletes the topic by ID, or by name if id is zero.
func (r *racingAdmin) deleteTopic(id protocol.UUID) {
	request, state := protocoltest.DeleteTopic(r.plan.Topic, time.Second), linearizability.TopicState{}
	if !id.IsZero() {
		request, state.ID = protocoltest.DeleteTopic(id, time.Second), id.String()
	}
	r.send(linearizability.DeleteTopic, request, 6, state, func(response protocol.Message, _ *linearizability.TopicState) protocol.Error {
		return response.(*protocol.DeleteTopicsResponse).Responses[0].ErrorCode
	})
}

func (r *racingAdmin) createPartitions() {
	count := int32(1 + r.random(6, 2))
	request := protocoltest.CreatePartitions(r.plan.Topic, count, time.Second)
	r.send(linearizability.GrowTopic, request, 3, linearizability.TopicState{Partitions: count},
		func(response protocol.Message, _ *linearizability.TopicState) protocol.Error {
			return response.(*protocol.CreatePartitionsResponse).Results[0].ErrorCode
		}, protocol.ErrInvalidPartitions)
}

func (r *racingAdmin) alterConfig() {
	value := r.randomValue()
	request := protocoltest.IncrementalAlterConfigs(client.ResourceTopic, r.plan.Topic, contestedConfig, value)
	r.send(linearizability.AlterTopic, request, 1, linearizability.TopicState{Setting: value},
		func(response protocol.Message, _ *linearizability.TopicState) protocol.Error {
			return response.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
		})
}

// fetchMetadata reads the topic's ID and partition count.
func (r *racingAdmin) fetchMetadata() {
	request := protocoltest.MetadataWithoutAutoCreate(r.plan.Topic)
	r.send(linearizability.CountTopic, request, 12, linearizability.TopicState{}, func(response protocol.Message, state *linearizability.TopicState) protocol.Error {
		row := &response.(*protocol.MetadataResponse).Topics[0]
		if row.ErrorCode == protocol.ErrNone {
			r.lastTopicID = row.TopicId
			*state = linearizability.TopicState{ID: row.TopicId.String(), Partitions: int32(len(row.Partitions))}
		}
		return row.ErrorCode
	})
}

// describeConfig reads the topic's value of contestedConfig.
func (r *racingAdmin) describeConfig() {
	request := protocoltest.DescribeConfigs(client.ResourceTopic, r.plan.Topic)
	r.send(linearizability.DescribeTopic, request, 4, linearizability.TopicState{}, func(response protocol.Message, state *linearizability.TopicState) protocol.Error {
		row := &response.(*protocol.DescribeConfigsResponse).Results[0]
		for _, c := range row.Configs {
			const ofTopic = 1
			if c.Name == contestedConfig && c.ConfigSource == ofTopic {
				state.Setting = string([]byte(c.Value.Value)) // copy it before the response is released
			}
		}
		return row.ErrorCode
	})
}
