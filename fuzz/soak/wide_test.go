//go:build unix

package main

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAWideRecordMustBeTheNextOfItsPartition(t *testing.T) {
	value := encodeValue(wideTopic, recordID{7, 2}, wideFirstBytes)
	for name, c := range map[string]struct {
		record   kgo.Record
		sequence uint32
	}{
		"valid":           {kgo.Record{Partition: 7, Offset: 2, Value: value}, 2},
		"after a loss":    {kgo.Record{Partition: 7, Offset: 1, Value: value}, 1},
		"duplicate":       {kgo.Record{Partition: 7, Offset: 3, Value: value}, 3},
		"moved":           {kgo.Record{Partition: 7, Offset: 3, Value: value}, 2},
		"wrong partition": {kgo.Record{Partition: 8, Offset: 2, Value: value}, 2},
		"corrupt":         {kgo.Record{Partition: 7, Offset: 2, Value: value[:100]}, 2},
	} {
		if err := checkWideRecord(&c.record, c.sequence); (err == nil) != (name == "valid") {
			t.Errorf("%s: got error %v", name, err)
		}
	}
}
