package controller_test

import (
	"fmt"
	"runtime"
	"testing"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func TestBulkAlterComputesTheDefaultsOnce(t *testing.T) {
	const groups, maxBytesPerGroup = 1000, 8 << 10
	c := controller.New(env.NewRandom(1, 2), controller.Options{Config: config.Defaults()})
	m := protocol.NewIncrementalAlterConfigsRequest()
	for i := range groups {
		m.Resources = append(m.Resources, protocol.IncrementalAlterConfigsResource{
			ResourceType: metadata.ResourceGroup, ResourceName: fmt.Sprint("g", i),
			Configs: []protocol.IncrementalAlterableConfig{{Name: "consumer.session.timeout.ms", Value: protocol.String("50000")}},
		})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	records, _ := c.IncrementalAlterConfigs(m)
	runtime.ReadMemStats(&after)
	if len(records) != groups {
		t.Fatalf("records: got %d, want %d", len(records), groups)
	}
	if got := (after.TotalAlloc - before.TotalAlloc) / groups; got > maxBytesPerGroup {
		t.Errorf("allocated bytes per group: got %d, want at most %d", got, maxBytesPerGroup)
	}
}
