//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

// joinStreamsGroup joins a streams group with a stateful topology that reads the source topic.
func joinStreamsGroup(t *testing.T, c *kgo.Client, group, source string) {
	t.Helper()
	m := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	process := "process"
	m.Group, m.MemberID, m.ProcessID, m.RebalanceTimeoutMillis = group, "thread", &process, 1000
	m.ActiveTasks, m.StandbyTasks, m.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	counts := kmsg.NewTopicInfo()
	counts.Topic = group + "-counts-changelog"
	m.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
		SubtopologyID: "0", SourceTopics: []string{source}, StateChangelogTopics: []kmsg.TopicInfo{counts},
	}}}
	for start := time.Now(); ; pollSleep(start) {
		at := kadm.NewClient(c).FindGroupCoordinators(testContext(t), group)[group]
		if at.Err == nil {
			reply, err := c.Broker(int(at.NodeID)).Request(testContext(t), m)
			must(t, err)
			if reply.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode == 0 {
				return
			}
		}
		if time.Since(start) > waitTimeout {
			t.Fatalf("the application can't join: %+v", at)
		}
	}
}

// Adding partitions to the source topic of a stateful Kafka Streams application requires
// confirmation.
func TestRealPartitionsThatEndApplications(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, "offsets.topic.num.partitions=1")
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Address()))
	must(t, err)
	defer c.Close()
	if response, err := kadm.NewClient(c).CreateTopics(testContext(t), 1, 1, nil, "lines", "others"); err != nil || response.Error() != nil {
		t.Fatal(err, response.Error())
	}
	joinStreamsGroup(t, c, "words", "lines")
	for _, one := range []struct {
		code   int
		output string
		args   []string
	}{
		{exitUsage, "barnabas topic alter: cannot ask for confirmation without a terminal; add --yes to add partitions to lines, which shuts down the Kafka Streams application words\n", []string{"lines", "-p", "2"}},
		{exitOK, "", []string{"lines", "-p", "2", "--dry-run"}},
		{exitOK, "", []string{"others", "-p", "2"}},
		{exitOK, "", []string{"lines", "-p", "2", "--yes"}},
	} {
		p := startCLI(t, append([]string{"topic", "alter", "-b", b.Address()}, one.args...)...)
		if code := p.waitExit(t); code != one.code || !strings.HasPrefix(p.stderr(), one.output) || one.output == "" && p.stderr() != "" {
			t.Errorf("%v: exit %d, %s", one.args, code, p.stderr())
		}
	}
}
