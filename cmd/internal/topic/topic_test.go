package topic

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/protocol"
)

// sampleDescription has two topics and three brokers, one of them unreachable.
func sampleDescription() *description {
	return &description{
		topics: []topicView{
			{Topic: "a", ID: "AAAA", Configs: map[string]string{"segment.ms": "5", "retention.ms": "10"}, Partitions: []*partitionView{
				{Partition: 0, Leader: 1, Replicas: []int32{1, 2}, ISR: []int32{1}, Start: 5, End: 12, LastStable: 7},
				{Partition: 1, Leader: -1, Replicas: []int32{2}, ISR: []int32{}, Start: -1, End: -1, LastStable: -1},
				{Partition: 2, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}, Start: 0, End: -1, LastStable: -1, Error: "OFFSET_NOT_AVAILABLE"},
			}},
			{Topic: "b", ID: "BBBB"},
		},
		brokers: []brokerView{
			{Broker: 1, Address: "h:1", Durability: "fsync", Guarantee: "all is well"},
			{Broker: 2, Address: "h:2", Error: "gone"},
			{Broker: 3, Address: "h:3"},
		},
	}
}

func TestShowDescription(t *testing.T) {
	want := `a  id AAAA  retention.ms=10  segment.ms=5
  PARTITION  LEADER  REPLICAS  ISR  START  END
  0          1       1,2       1    5      12  a transaction is open since offset 7
  1          none    2              -      -
  2          1       1         1    0      -  OFFSET_NOT_AVAILABLE

b  id BBBB
  PARTITION  LEADER  REPLICAS  ISR  START  END

broker 1 at h:1: durability fsync: all is well
broker 2 at h:2: query failed: gone
broker 3 at h:3: durability unknown
`
	if got := sampleDescription().format(false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	json := strings.Split(sampleDescription().format(true), "\n")
	if len(json) != 6 || json[0] != `{"topic":"a","id":"AAAA","settings":{"retention.ms":"10","segment.ms":"5"},"partitions":[`+
		`{"partition":0,"leader":1,"replicas":[1,2],"isr":[1],"start":5,"end":12,"stable":7},`+
		`{"partition":1,"leader":-1,"replicas":[2],"isr":[],"start":-1,"end":-1,"stable":-1},`+
		`{"partition":2,"leader":1,"replicas":[1],"isr":[1],"start":0,"end":-1,"stable":-1,"error":"OFFSET_NOT_AVAILABLE"}]}` ||
		json[3] != `{"broker":2,"address":"h:2","error":"gone"}` {
		t.Errorf("%d lines: %s", len(json), strings.Join(json, "\n"))
	}
}

func TestShowTieredTopic(t *testing.T) {
	views := []*partitionView{{Partition: 0}, {Partition: 1}, {Partition: 2, Leader: -1}}
	led := map[topicPartition]*partitionView{{"a", 0}: views[0], {"a", 1}: views[1]}
	unlisted := &protocol.DescribeLogDirsTiered{TieredEnd: -1, RemoteBytes: -1, LagBytes: -1}
	response := &protocol.DescribeLogDirsResponse{Results: []protocol.DescribeLogDirsResult{{Topics: []protocol.DescribeLogDirsTopic{{
		Name: "a", Partitions: []protocol.DescribeLogDirsPartition{
			{PartitionIndex: 0, PartitionSize: 100, Tiered: &protocol.DescribeLogDirsTiered{LocalStart: 3, TieredEnd: 4, RemoteBytes: 900, LagBytes: 50}},
			{PartitionIndex: 1, PartitionSize: 200, Tiered: unlisted},
		},
	}}}}}
	if !applyTiered(response, led) {
		t.Error("an unknown remote size is not requested again")
	}
	if unlisted.UploadError = "denied\n\x1b[2J"; applyTiered(response, led) {
		t.Error("the description waits for a store that fails")
	}
	d := &description{topics: []topicView{{Topic: "a", ID: "AAAA", Partitions: views}}}
	want := `a  id AAAA
  PARTITION  LEADER  REPLICAS  ISR  START  END  LOCAL-BYTES  REMOTE-BYTES  UPLOAD-LAG
  0          0                      0      0    100          900           50
  1          0                      0      0    200          -             -  uploads are stalled: denied\n\x1b[2J
  2          none                   0      0    -            -             -

`
	if got := d.format(false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	want = `"stable":0,"tiered":{"local_start":3,"tiered_end":4,"local_bytes":100,"remote_bytes":900,"upload_lag_bytes":50}}`
	if got := d.format(true); !strings.Contains(got, want) {
		t.Errorf("%s lacks %s", got, want)
	}
}

func TestShowList(t *testing.T) {
	topics := []protocol.MetadataResponseTopic{
		{Name: protocol.String("orders"), Partitions: []protocol.MetadataResponsePartition{{ReplicaNodes: []int32{1, 2}}, {ReplicaNodes: []int32{1}}}},
		{Name: protocol.String("x")},
	}
	want := `TOPIC   ID                      PARTITIONS  REPLICATION
orders  AAAAAAAAAAAAAAAAAAAAAA  2           2
x       AAAAAAAAAAAAAAAAAAAAAA  0           0
`
	if got := formatList(topics, false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := formatList(topics[:1], true); got != `{"topic":"orders","id":"AAAAAAAAAAAAAAAAAAAAAA","partitions":2,"replication":2}`+"\n" {
		t.Error(got)
	}
}

// TestNonKafkaPeerErrors checks the errors for a peer that is not a Kafka broker.
func TestNonKafkaPeerErrors(t *testing.T) {
	for response, want := range map[string]string{
		"":                           "connection closed by peer",
		"HTTP/1.1 400 Bad Request\n": "is not the Kafka protocol",
		"\x00\x00\x00\x0c\x00\x00\x00\x09\x00\x00\x01\x00\x00\x00\x00\x00": "correlation ID: got 9, want 1",
	} {
		p := clitest.New(Command())
		p.Dial = func(string, time.Duration) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go func() {
				var size [4]byte
				_, _ = io.ReadFull(theirs, size[:])
				_, _ = io.ReadFull(theirs, make([]byte, binary.BigEndian.Uint32(size[:])))
				_, _ = io.WriteString(theirs, response)
				_ = theirs.Close()
			}()
			return ours, nil
		}
		if code := p.Run([]string{"topic", "list"}); code != 1 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%q: exit %d, %s", response, code, p.Err.String())
		}
	}
}
