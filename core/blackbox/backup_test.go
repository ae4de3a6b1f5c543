package blackbox

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func TestCompletedBackupsAreRecorded(t *testing.T) {
	c := newNodes(t, 1, 3)
	for _, n := range c.nodes {
		n.start()
	}
	c.awaitAllReady()
	follower := c.nodes[int(c.nodes[0].broker.Quorum().Leader())%len(c.nodes)]
	record := func(location string) bool {
		m := protocol.NewDescribeClusterRequest()
		m.Backup = &protocol.BackupQuery{CompletedTo: location}
		return c.request(follower, m).(*protocol.DescribeClusterResponse).Backup.IsRecorded
	}
	const maxKeyBytes = 32
	if record("a,b") || record(strings.Repeat("x", maxKeyBytes+1)) || follower.scrape().LastBackup != 0 {
		t.Error("an invalid location was recorded")
	}
	for _, i := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 5} {
		if !record(fmt.Sprint(i)) {
			t.Fatalf("location %d was not recorded", i)
		}
	}
	const want = "5,16,15,14,13,12,11,10,9,8,7,6,4,3,2,1"
	if got, _ := follower.broker.Image().BrokerSetting(history.Broker, string(history.BackupLocations)); got != want {
		t.Errorf("locations: got %q, want %q", got, want)
	}
	for _, n := range c.nodes {
		if n.scrape().LastBackup == 0 {
			t.Errorf("broker %d has no time of the last backup", n.id)
		}
	}
}

func TestOnlyBackupFactsCanBeSet(t *testing.T) {
	c := newNodes(t, 1, 1)
	c.nodes[0].start()
	c.awaitAllReady()
	for _, test := range []struct {
		fact       history.Fact
		bytes      int
		isAccepted bool
	}{
		{history.BackupLocations, 1024, true},
		{history.BackupLocations, 1025, false},
		{history.FirstProducerID, 1, false},
	} {
		response := c.request(c.nodes[0], &protocol.IncrementalAlterConfigsRequest{Resources: []protocol.IncrementalAlterConfigsResource{{
			ResourceType: metadata.ResourceBroker, ResourceName: history.Broker,
			Configs: []protocol.IncrementalAlterableConfig{{Name: string(test.fact), Value: protocol.String(strings.Repeat("1", test.bytes))}},
		}}})
		code := response.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
		if (code == protocol.ErrNone) != test.isAccepted {
			t.Errorf("%s with %d bytes: got %v, want it accepted: %t", test.fact, test.bytes, code, test.isAccepted)
		}
	}
}
