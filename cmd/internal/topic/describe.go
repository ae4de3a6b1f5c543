package topic

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// description is the output of "topic describe": the topics and the cluster's brokers.
type description struct {
	topics  []topicView
	brokers []brokerView
	errs    []error // one for each topic that could not be described
}

type topicView struct {
	Topic      string            `json:"topic"`
	ID         string            `json:"id"`
	Configs    map[string]string `json:"settings"` // topic-level overrides only
	Partitions []*partitionView  `json:"partitions"`

	lacksConfigs bool // they are denied or missing, and Configs is nil
}

type partitionView struct {
	Partition  int32   `json:"partition"`
	Leader     int32   `json:"leader"` // -1 if there is none
	Replicas   []int32 `json:"replicas"`
	ISR        []int32 `json:"isr"`
	Start      int64   `json:"start"` // -1 if unknown
	End        int64   `json:"end"`
	LastStable int64   `json:"stable"` // read_committed consumers read up to here
	Error      string  `json:"error,omitempty"`

	Tiered *tieredView `json:"tiered,omitempty"`

	err error // the cause of Error
}

type brokerView struct {
	Broker     int32  `json:"broker"`
	Address    string `json:"address"`
	Durability string `json:"durability,omitempty"`
	Guarantee  string `json:"promise,omitempty"`
	Error      string `json:"error,omitempty"`
}

// describeTopics fetches the metadata of the named topics, or of all, and then queries each broker
// for its offsets and durability. If offsets or configs are missing, it returns the description along
// with an *IncompleteError.
func describeTopics(f *client.ClusterFlags, names []string) (*description, error) {
	first, err := f.Connect()
	if err != nil {
		return nil, err
	}
	defer first.Close()
	image, err := first.Metadata(names)
	if err != nil {
		return nil, err
	}
	d := &description{}
	for i := range image.Topics {
		if t := &image.Topics[i]; t.ErrorCode != protocol.ErrNone {
			d.errs = append(d.errs, client.TopicError(t.Name.Value, t.ErrorCode, ""))
			continue
		}
		d.topics = append(d.topics, newTopicView(&image.Topics[i]))
	}
	missing := &client.IncompleteError{}
	if err := fillConfigs(first, d.topics, missing); err != nil {
		return nil, err
	}
	for _, b := range image.Brokers {
		d.brokers = append(d.brokers, describeBroker(f, b, d.topics))
	}
	for _, t := range d.topics {
		for _, p := range t.Partitions {
			if p.Start < 0 || p.End < 0 || p.LastStable < 0 {
				missing.AddPartition(t.Topic, p.Partition, d.explainMissingOffsets(p))
			}
		}
	}
	return d, missing.OrNil()
}

func (d *description) explainMissingOffsets(p *partitionView) error {
	i := slices.IndexFunc(d.brokers, func(b brokerView) bool { return b.Broker == p.Leader })
	switch {
	case p.err != nil:
		return p.err
	case i < 0:
		return kerr.LeaderNotAvailable
	case d.brokers[i].Error == "":
		return client.ErrNotInResponse
	case len(p.ISR) > 1: // another replica will take over, which is worth a retry
		return client.Unavailable(d.brokers[i].Error)
	}
	return errors.New(d.brokers[i].Error)
}

func newTopicView(t *protocol.MetadataResponseTopic) topicView {
	view := topicView{Topic: t.Name.Value, ID: t.TopicId.String()}
	for i := range t.Partitions {
		from := &t.Partitions[i]
		view.Partitions = append(view.Partitions, &partitionView{
			Partition: from.PartitionIndex, Leader: from.LeaderId, Start: -1, End: -1, LastStable: -1,
			Replicas: append([]int32{}, from.ReplicaNodes...), ISR: append([]int32{}, from.IsrNodes...), // [] in JSON, not null
		})
	}
	slices.SortFunc(view.Partitions, func(a, b *partitionView) int { return int(a.Partition - b.Partition) })
	return view
}

// fillConfigs fetches the topic-level config overrides.
func fillConfigs(a *client.Conn, topics []topicView, missing *client.IncompleteError) error {
	request := protocol.NewDescribeConfigsRequest()
	for i := range topics {
		request.Resources = append(request.Resources, protocol.DescribeConfigsResource{
			ResourceType: metadata.ResourceTopic, ResourceName: topics[i].Topic,
		})
	}
	response, err := a.Request(request)
	if err != nil {
		return err
	}
	results := response.(*protocol.DescribeConfigsResponse).Results
	for i := range min(len(topics), len(results)) {
		if err := kerr.ErrorForCode(int16(results[i].ErrorCode)); err != nil {
			topics[i].lacksConfigs = true
			if !client.IsDenied(err) {
				missing.Add("the configs of "+topics[i].Topic, err)
			}
			continue
		}
		topics[i].Configs = make(map[string]string)
		for _, c := range results[i].Configs {
			if c.ConfigSource == 1 {
				topics[i].Configs[c.Name] = c.Value.Value
			}
		}
	}
	return nil
}

// describeBroker fetches a broker's durability and the state of the partitions that it leads.
func describeBroker(f *client.ClusterFlags, b protocol.MetadataResponseBroker, topics []topicView) brokerView {
	view := brokerView{Broker: b.NodeId, Address: net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))}
	a, err := f.ConnectTo(view.Address)
	if err == nil {
		defer a.Close()
		view.Durability, view.Guarantee, err = a.Durability(b.NodeId)
	}
	if err == nil {
		err = fillOffsets(a, topics, b.NodeId)
	}
	if err == nil {
		err = fillTiered(a, topics, b.NodeId)
	}
	if err != nil {
		view.Error = err.Error()
	}
	return view
}

// The special timestamps of a ListOffsets request.
const (
	timestampLatest   = -1
	timestampEarliest = -2
)

const isolationReadCommitted = 1

// fillOffsets fetches the start, end and last stable offsets of the partitions that leader leads.
func fillOffsets(a *client.Conn, topics []topicView, leader int32) error {
	for _, query := range []struct {
		timestamp int64
		isolation int8
	}{{timestampEarliest, 0}, {timestampLatest, 0}, {timestampLatest, isolationReadCommitted}} {
		request, led := newListOffsetsRequest(topics, leader, query.timestamp)
		request.IsolationLevel = query.isolation
		if len(request.Topics) == 0 {
			return nil
		}
		response, err := a.Request(request)
		if err != nil {
			return err
		}
		for _, topic := range response.(*protocol.ListOffsetsResponse).Topics {
			for _, row := range topic.Partitions {
				view := led[topicPartition{topic.Name, row.PartitionIndex}]
				switch {
				case view == nil:
				case row.ErrorCode != protocol.ErrNone:
					view.Error, view.err = row.ErrorCode.Error(), kerr.ErrorForCode(int16(row.ErrorCode))
				case query.timestamp == timestampEarliest:
					view.Start = row.Offset
				case query.isolation == isolationReadCommitted:
					view.LastStable = row.Offset
				default:
					view.End = row.Offset
				}
			}
		}
	}
	return nil
}

type topicPartition struct {
	topic     string
	partition int32
}

// newListOffsetsRequest returns a request for the partitions that leader leads, and their views by
// partition.
func newListOffsetsRequest(topics []topicView, leader int32, timestamp int64) (*protocol.ListOffsetsRequest, map[topicPartition]*partitionView) {
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId, request.TimeoutMs = -1, int32(client.RequestTimeout.Milliseconds())
	led := make(map[topicPartition]*partitionView)
	for i := range topics {
		topic := protocol.ListOffsetsTopic{Name: topics[i].Topic}
		for _, view := range topics[i].Partitions {
			if view.Leader != leader {
				continue
			}
			row := protocol.NewListOffsetsPartition()
			row.PartitionIndex, row.Timestamp = view.Partition, timestamp
			topic.Partitions = append(topic.Partitions, row)
			led[topicPartition{topic.Name, view.Partition}] = view
		}
		if len(topic.Partitions) > 0 {
			request.Topics = append(request.Topics, topic)
		}
	}
	return request, led
}

// formatConfigs returns the overrides on one line.
func (t *topicView) formatConfigs() string {
	if t.lacksConfigs {
		return "  configs unknown"
	}
	text := ""
	for _, name := range slices.Sorted(maps.Keys(t.Configs)) {
		text += "  " + name + "=" + t.Configs[name]
	}
	return text
}

const describeHelp = `Without TOPIC, describes all topics. START is the log start offset, and END is the high watermark.
A tiered topic also shows the bytes on the leader's disk, in the object store, and in closed
segments that await their upload (UPLOAD-LAG). That needs the Describe permission on the cluster.
The output ends with each broker's durability guarantee for acknowledged records, given its disk.

--output json prints one object per line: the topics, then the brokers.

Exit codes: 0 success, 1 a topic does not exist or offsets are unavailable, 2 usage error.
`

func prepareDescribe(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic describe"
	var f client.ClusterFlags
	f.Register(p, flags)
	return func() int {
		if err := f.Load(); err != nil {
			return p.FailUsage(path, err)
		}
		d, err := client.Retry(context.Background(), client.RetryTimeout, func() (*description, error) {
			return describeTopics(&f, flags.Args())
		})
		if d == nil {
			return p.Fail(path, err)
		}
		code := cli.ExitOK
		for _, err := range d.errs {
			code = p.Fail(path, err)
		}
		if len(d.topics) == 0 && code != cli.ExitOK {
			return code // do not print the brokers without any topic
		}
		code = max(code, p.Print(d.format(f.JSON())))
		if err != nil {
			return p.Fail(path, client.IncompleteList(err))
		}
		return code
	}
}
