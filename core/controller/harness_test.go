package controller_test

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// testingT is the part of testing.T and rapid.T that the harness uses.
type testingT interface{ Fatal(...any) }

// harness is a controller with its metadata log.
type harness struct {
	t   testingT
	c   *controller.Controller
	log [][]byte
}

func newController() *controller.Controller {
	return controller.New(env.NewRandom(1, 2), controller.Options{
		NumPartitions: 2, ReplicationFactor: 1, Config: config.Defaults(),
		ValidateConfig: func(name, value string) error {
			if name != "retention.ms" || value == "x" {
				return errors.New("unknown config or invalid value")
			}
			return nil
		},
	})
}

// newHarness returns a controller with brokers 1 to count registered and unfenced.
func newHarness(t testingT, count int) *harness {
	r := &harness{t: t, c: newController()}
	r.append(r.c.Bootstrap())
	for id := range int32(count) {
		r.register(id + 1)
		r.append(r.c.Unfence(id + 1))
	}
	return r
}

func (r *harness) end() record.Offset { return r.c.Image().End }

// append writes records to the log, as the quorum would, and replays them.
func (r *harness) append(records []protocol.Record) {
	if len(records) == 0 {
		return
	}
	b := record.NewBuilder(nil, 0, 1)
	for _, x := range records {
		value, err := protocol.AppendRecord(nil, x)
		if err != nil {
			r.t.Fatal(err)
		}
		b.Append(0, nil, value)
	}
	batch := b.Finish(r.end())
	r.log = append(r.log, batch)
	if err := r.c.Replay(batch); err != nil {
		r.t.Fatal(err)
	}
}

func (r *harness) register(id int32) (epoch int64) {
	records, epoch := r.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), byte(len(r.log))}, LogDirs: []protocol.UUID{{1, 15: byte(id)}}, Features: features(),
		EndPoints: []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: "h", Port: 1}}, NoKnownLoss: true,
	}, r.end())
	r.append(records)
	return epoch
}

// create creates one topic and appends the resulting records.
func (r *harness) create(topic protocol.CreatableTopic) protocol.CreatableTopicResult {
	return r.createAll(false, topic)[0]
}

func (r *harness) createAll(validateOnly bool, topics ...protocol.CreatableTopic) []protocol.CreatableTopicResult {
	m := protocol.NewCreateTopicsRequest()
	m.Topics, m.ValidateOnly = topics, validateOnly
	records, response := r.c.CreateTopics(m)
	r.append(records)
	return response.Topics
}

// topic returns a request for a topic.
func topic(name string, partitions int32, factor int16) protocol.CreatableTopic {
	return protocoltest.Topic(name, partitions, factor)
}

// assigned returns a request for a topic with a manual replica assignment.
func assigned(name string, partitions ...[]int32) protocol.CreatableTopic {
	return protocoltest.AssignedTopic(name, partitions)
}

func (r *harness) partition(topic string, partition int32) *metadata.Partition {
	return r.c.Image().Topics.At(topic).Partitions.At(partition)
}

// describe formats an image for comparison.
func describe(i *metadata.Image) string {
	var text strings.Builder
	fmt.Fprintf(&text, "end %d, next producer id %d\n", i.End, i.NextProducerID)
	for name, level := range i.Features.All {
		fmt.Fprintf(&text, "feature %s %d\n", name, level)
	}
	for _, b := range i.Brokers.All {
		fmt.Fprintf(&text, "broker %+v\n", *b)
	}
	for name, t := range i.Topics.All {
		fmt.Fprintf(&text, "topic %s %s %t\n", name, t.ID, i.Topic(t.ID) == t)
		for _, p := range t.Partitions.All {
			fmt.Fprintf(&text, "  %+v\n", *p)
		}
	}
	for resource, c := range i.Configs.All {
		for name, value := range c.Values.All {
			fmt.Fprintf(&text, "config %s %s=%s\n", resource, name, value)
		}
	}
	return text.String()
}

// features returns the features that a broker of this version supports.
func features() (all []protocol.BrokerFeature) {
	for _, f := range metadata.Features() {
		all = append(all, protocol.BrokerFeature{Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
	}
	return all
}
