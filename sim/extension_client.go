package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/scenario"
)

// Client is a Workload's access to the cluster. Its methods block in virtual time. A request that
// fails may still take effect, even later. The error is a protocol.Error if a broker responded.
type Client struct {
	*scenario.Draws // random choices that depend only on the workload's line in the plan

	name    string
	sim     *simulation
	process *client.Client
	task    *task.Task
	peers   map[int32]*wire.Peer
	topics  map[string]int32 // the partition counts of the topics from CreateTopic
	done    bool
}

// The versions of the requests that a Client builds: the last ones that have topic names.
const (
	workloadCreateTopicsVersion = 7
	workloadProduceVersion      = 12
	workloadFetchVersion        = 12
)

// workloadTimeoutMs is the timeout in a Client's requests. It is below client.RequestTimeout.
const workloadTimeoutMs = 2000

// Now returns the virtual time since the run began.
func (c *Client) Now() time.Duration { return c.sim.elapsed() }

// Sleep lets virtual time pass.
func (c *Client) Sleep(d time.Duration) { c.task.Sleep(c.process.Now().Add(d)) }

// Running reports whether the plan's virtual time, during which faults occur, has not yet ended.
func (c *Client) Running() bool { return c.Now() < c.sim.Plan.Virtual }

// AwaitRecovery waits until all faults have ended and all replicas are in sync. A request can still
// fail after that, for example on a connection that a fault has broken.
func (c *Client) AwaitRecovery() {
	for !c.sim.recovered {
		c.Sleep(100 * time.Millisecond)
	}
}

// MayHaveLostData reports whether a fault has occurred that acknowledged records need not survive:
// damage to a single broker's disk, or a power loss of all brokers under durability=replicated.
func (c *Client) MayHaveLostData() bool { return c.sim.mayHaveLostData() }

func (s *simulation) mayHaveLostData() bool {
	return s.HasCorruption() || s.LastBlackout != 0 || len(s.nemesis.ReplacedUncleanlyAt) > 0
}

// Logf adds a line to the event log and the failure page.
func (c *Client) Logf(format string, arguments ...any) {
	c.sim.trace(func() string { return c.name + ": " + fmt.Sprintf(format, arguments...) })
}

// Brokers returns the IDs of the nodes that serve clients.
func (c *Client) Brokers() []int32 { return c.sim.DataBrokerIDs() }

// Send sends any request to one of Brokers, and returns the response without examining it.
func (c *Client) Send(broker int32, request protocol.Message, version int16) (protocol.Message, error) {
	if !slices.Contains(c.Brokers(), broker) {
		panic(fmt.Sprintf("Send: %d is not one of the brokers %d", broker, c.Brokers()))
	}
	if c.peers[broker] == nil {
		e := c.process.Env()
		e.Network = copyingNetwork{e.Network}
		c.peers[broker] = wire.NewPeer(e, c.sim.Broker(broker).Address, c.name, client.MaxFrameBytes, nil)
	}
	reply, err := c.peers[broker].Send(request, version, client.RequestTimeout).Wait(c.task)
	if c.sim.result.Operations++; err != nil {
		c.process.BackOff(c.task)
		return nil, err
	}
	return reply.Message, nil
}

// CreateTopic creates a topic that keeps all its records, and retries until it exists. It has the
// run's default replication factor.
func (c *Client) CreateTopic(name string, partitions int32) {
	if slices.Contains(c.sim.Plan.Topics, name) {
		panic(fmt.Sprintf("CreateTopic: %q is a topic of the built-in clients", name))
	}
	topic := protocol.NewCreatableTopic()
	topic.Name, topic.NumPartitions, topic.ReplicationFactor = name, partitions, -1
	for _, config := range [][2]string{{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}} {
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: config[0], Value: protocol.String(config[1])})
	}
	request := protocol.NewCreateTopicsRequest()
	request.Topics, request.TimeoutMs = []protocol.CreatableTopic{topic}, workloadTimeoutMs
	for ; ; c.process.BackOff(c.task) {
		response, err := c.Send(scenario.Pick(c, c.Brokers()...), request, workloadCreateTopicsVersion)
		if err != nil {
			continue
		}
		switch code := scenario.Code(response); code {
		case protocol.ErrNone, protocol.ErrTopicAlreadyExists:
			c.topics[name] = partitions
			return
		case protocol.ErrInvalidTopicException, protocol.ErrInvalidPartitions:
			panic(fmt.Sprintf("CreateTopic(%q, %d): %v", name, partitions, code))
		}
	}
}

// Produce sends one batch to the leader with acks=all, and returns its base offset. It waits for
// the partition to have a leader, but does not retry. The topic must be from CreateTopic.
func (c *Client) Produce(topic string, partition int32, values ...string) (offset int64, err error) {
	if len(values) == 0 {
		panic("Produce: no values")
	}
	var batch scenario.Batch
	for _, value := range values {
		batch.Records = append(batch.Records, scenario.Record{Time: c.sim.machines.WallMillis(), Value: []byte(value)})
	}
	request := protocol.NewProduceRequest()
	request.Acks, request.TimeoutMs = -1, workloadTimeoutMs
	request.TopicData = []protocol.TopicProduceData{{
		Name: topic, PartitionData: []protocol.PartitionProduceData{{Index: partition, Records: protocol.Records{Bytes: batch.Bytes()}}},
	}}
	response, err := c.sendToLeader(topic, partition, request, workloadProduceVersion)
	if err != nil {
		return -1, err
	}
	c.sim.result.Acked++
	return response.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0].BaseOffset, nil
}

// Fetch returns some of the committed records from the offset on, and the leader's high watermark,
// which may be stale just after an election. It waits for the partition to have a leader, but does
// not retry. The topic must be from CreateTopic.
func (c *Client) Fetch(topic string, partition int32, offset int64) (records []scenario.Record, highWatermark int64, err error) {
	wanted := protocol.NewFetchPartition()
	wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = partition, offset, 1<<20
	request := protocol.NewFetchRequest()
	request.MaxBytes, request.MinBytes, request.MaxWaitMs = 1<<20, 1, 100
	request.Topics = []protocol.FetchTopic{{Topic: topic, Partitions: []protocol.FetchPartition{wanted}}}
	response, err := c.sendToLeader(topic, partition, request, workloadFetchVersion)
	if err != nil {
		return nil, -1, err
	}
	row := &response.(*protocol.FetchResponse).Responses[0].Partitions[0]
	batches, err := scenario.ParseBatches(row.Records.Bytes)
	for i := range batches {
		for _, r := range batches[i].Records {
			if r.Offset >= offset && !batches[i].Control {
				records = append(records, r)
			}
		}
	}
	return records, row.HighWatermark, err
}

// sendToLeader returns the response of the partition's leader, or its first error code. It backs
// off after an error, so that a retry loop lets virtual time pass.
func (c *Client) sendToLeader(topic string, index int32, request protocol.Message, version int16) (protocol.Message, error) {
	if index < 0 || index >= c.topics[topic] {
		panic(fmt.Sprintf("the workload has not created partition %d of topic %q", index, topic))
	}
	p := ledger.Partition{Topic: topic, Index: index}
	address, _ := c.process.Leader(c.task, p)
	response, err := c.Send(c.sim.BrokerAt(address).ID, request, version)
	if err == nil && scenario.Code(response) != protocol.ErrNone {
		err = scenario.Code(response)
		c.process.BackOff(c.task)
	}
	if err != nil {
		c.process.ForgetLeader(p, address)
	}
	return response, err
}

// copyingNetwork copies each response out of the network's buffers, so that a workload may keep it.
type copyingNetwork struct{ env.Network }

func (n copyingNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	return n.Network.Dial(address, options, copyingHandler{handler})
}

type copyingHandler struct{ env.ConnHandler }

func (h copyingHandler) OnFrame(f *env.Frame) {
	copied := &env.Frame{Bytes: slices.Clone(f.Bytes)}
	f.Release()
	h.ConnHandler.OnFrame(copied)
}
