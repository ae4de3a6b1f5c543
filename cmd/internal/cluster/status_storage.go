package cluster

import (
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/condition"
	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// quarantinedItem is something that a broker has set aside.
type quarantinedItem struct {
	Kind      string `json:"kind"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Bytes     int64  `json:"bytes"`
}

// corruptRange is a range of offsets that a replica cannot read. End is exclusive.
type corruptRange struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Base      int64  `json:"start"`
	End       int64  `json:"end"`
}

// describeStorage fetches the broker's corrupt ranges, what it has set aside and what is blocked. Apache
// Kafka does not report them, and neither does a broker that denies the caller DescribeLogDirs.
func (m *brokerStatus) describeStorage(conn *client.Conn) error { return m.describeHealth(conn, false) }

// describeHealth is describeStorage, optionally with the warnings, for which the broker asks others.
func (m *brokerStatus) describeHealth(conn *client.Conn, withWarnings bool) error {
	if _, isServed := conn.MaxVersions[protocol.KeyDescribeLogDirs]; !isServed {
		return nil
	}
	request := protocol.NewDescribeLogDirsRequest()
	request.Topics, request.IncludeConditions = []protocol.DescribableLogDirTopic{}, withWarnings
	response, err := conn.Request(request)
	if err != nil {
		return err
	}
	dirs := response.(*protocol.DescribeLogDirsResponse)
	m.storageError = dirs.ErrorCode
	for _, dir := range dirs.Results {
		for _, row := range dir.Blocked {
			m.Blocked = append(m.Blocked, newBlockage(row))
		}
		m.Warnings = append(m.Warnings, condition.FromBroker(dir.Conditions)...)
		if dir.Health == nil {
			continue
		}
		for _, q := range dir.Health.Quarantined {
			m.Quarantined = append(m.Quarantined, quarantinedItem(q))
		}
		for _, c := range dir.Health.Corrupt {
			m.Corrupt = append(m.Corrupt, corruptRange(c))
		}
	}
	return nil
}

// writeStorage names the corrupt ranges and what is set aside. Tails are routine, and only counted.
func (m brokerStatus) writeStorage(b *strings.Builder) {
	for _, c := range m.Corrupt {
		fmt.Fprintf(b, "broker %d: offsets %d to %d of %s[%d] are corrupt\n",
			m.Broker, c.Base, c.End-1, cli.SafeName(c.Topic), c.Partition)
	}
	tails, tailBytes := 0, int64(0)
	for _, q := range m.Quarantined {
		if q.Kind == storage.QuarantineTail {
			tails, tailBytes = tails+1, tailBytes+q.Bytes
			continue
		}
		fmt.Fprintf(b, "broker %d: set aside %s records of %s[%d] (%d bytes); see barnabas quarantine list\n",
			m.Broker, cli.SafeName(q.Kind), cli.SafeName(q.Topic), q.Partition, q.Bytes)
	}
	if tails > 0 {
		fmt.Fprintf(b, "broker %d: set aside %s (%d bytes), which will expire\n",
			m.Broker, cli.Pluralize(tails, "uncommitted tail"), tailBytes)
	}
}
