//go:build unix

package main

import (
	"context"
	"maps"
	"sort"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
	"barnabas/linearizability"
)

// The client does not tell in which leader epoch a share fetch was served. The epoch is known if
// all brokers reported the same one both before and after the fetch.

// epochSample has the leader epochs that all brokers reported between began and ended.
type epochSample struct {
	began, ended int64
	epochs       map[string]int32 // by partition
}

// sampleEpochs samples the leader epochs of recordedTopic until ctx ends.
func (r *recorder) sampleEpochs(ctx context.Context) error {
	client, err := r.cluster.client()
	if err != nil {
		return err
	}
	defer client.Close()
	for harness.Sleep(ctx, 250*time.Millisecond) == nil {
		began := r.now()
		if epochs := agreedEpochs(ctx, client); epochs != nil {
			if n := len(r.epochs); n > 0 && maps.Equal(epochs, r.epochs[n-1].epochs) {
				epochs = r.epochs[n-1].epochs // share the memory
			}
			r.epochs = append(r.epochs, epochSample{began, r.now(), epochs})
		}
	}
	return nil
}

// agreedEpochs returns nil unless every broker responds with the same leader epochs.
func agreedEpochs(ctx context.Context, client *kgo.Client) (agreed map[string]int32) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, broker := range client.SeedBrokers() {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(recordedTopic)}}
		response, err := request.RequestWith(ctx, broker)
		if err != nil || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != partitions {
			return nil
		}
		epochs := make(map[string]int32)
		for _, p := range response.Topics[0].Partitions {
			epochs[recordedPartition(p.Partition)] = p.LeaderEpoch
		}
		if agreed != nil && !maps.Equal(agreed, epochs) {
			return nil
		}
		agreed = epochs
	}
	return agreed
}

// setEpochs sets the leader epoch of each delivery that lies between two samples of the same epoch.
func setEpochs(events []shareEvent, samples []epochSample) {
	for i := range events {
		e := &events[i]
		before := sort.Search(len(samples), func(k int) bool { return samples[k].ended > e.Call }) - 1
		after := sort.Search(len(samples), func(k int) bool { return samples[k].began >= e.Time })
		if e.Kind != linearizability.ShareAcquire || before < 0 || after == len(samples) {
			continue
		}
		if epoch := samples[before].epochs[e.Partition]; epoch == samples[after].epochs[e.Partition] {
			e.Epoch = epoch
		}
	}
}
