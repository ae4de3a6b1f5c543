//go:build unix

package main

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestCheckFullISR(t *testing.T) {
	for want, change := range map[string]func(topics []kmsg.MetadataResponseTopic){
		"":                      func([]kmsg.MetadataResponseTopic) {},
		"ISR [1 2]":             func(t []kmsg.MetadataResponseTopic) { t[0].Partitions[5].ISR = []int32{1, 2} },
		"leader -1":             func(t []kmsg.MetadataResponseTopic) { t[0].Partitions[0].Leader = -1 },
		"__transaction_state":   func(t []kmsg.MetadataResponseTopic) { t[1].Partitions[0].ISR = []int32{1} },
		"soak-1 does not exist": func(t []kmsg.MetadataResponseTopic) { t[0].Partitions = nil },
	} {
		metadata := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{
			{Topic: new("soak-1")}, {Topic: new("__transaction_state")},
		}}
		for i := range 2 * partitions {
			topic := &metadata.Topics[i%2]
			partition := kmsg.MetadataResponseTopicPartition{Leader: 1, ISR: []int32{1, 2, 3}}
			topic.Partitions = append(topic.Partitions, partition)
		}
		change(metadata.Topics)
		checkError(t, checkFullISR(metadata, "soak-1", 3), want)
	}
}
