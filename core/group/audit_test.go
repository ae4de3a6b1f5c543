package group

import (
	"bytes"
	"strings"
	"testing"

	"barnabas/core/assert"
	"barnabas/core/protocol"
)

// Replayed state must not alias the log's buffers, which are reused.
func TestAMemberIsNotReadIntoTheLogsMemory(t *testing.T) {
	s, subscription := newHarness(t).groups, []byte{0, 1, 0, 0, 0, 0}
	key, err := protocol.AppendKey(nil, &protocol.ConsumerGroupMemberMetadataKey{GroupId: "g", MemberId: "m"})
	if err != nil {
		t.Fatal(err)
	}
	value, err := protocol.AppendVersioned(nil, &protocol.ConsumerGroupMemberMetadataValue{ClassicMemberMetadata: &protocol.ClassicMemberMetadata{
		SupportedProtocols: []protocol.ClassicProtocol{{Name: "range", Metadata: subscription}},
	}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.apply(0, key, value); err != nil {
		t.Fatal(err)
	}
	clear(value)
	if got := s.groups.At("g").asConsumer().members.At("m").metadata.ClassicMemberMetadata.SupportedProtocols[0].Metadata; !bytes.Equal(got, subscription) {
		t.Errorf("the member's subscription changed to %v", got)
	}
}

func TestAuditFindsMembersThatNeverExpire(t *testing.T) {
	s := newHarness(t).groups
	c := newConsumerGroup(s, s.getOrCreate("g"))
	c.group.setType(c)
	m := c.getOrCreateMember("m")
	c.resetSessionTimer(m)
	m.assigned = partitionSet{{partition: 3}}
	c.owners[m.assigned[0].key()] = "m"
	found := func() string {
		a := assert.Audit{}
		s.Audit(&a)
		return strings.Join(a.Found, "\n")
	}
	if got := found(); got != "" {
		t.Fatalf("audit of a consistent group: %s", got)
	}
	for _, c := range []struct {
		want      string
		put, back func()
	}{
		{"has a revocation timer: true", func() { c.startRevocationTimer(m) }, m.rebalanceTimer.stop},
		{"member m has no session timer", m.sessionTimer.stop, func() { c.resetSessionTimer(m) }},
		{"its recorded owner is", func() { c.owners[m.assigned[0].key()] = "n" }, func() { c.owners[m.assigned[0].key()] = "m" }},
		{"2 have recorded owners", func() { c.owners[topicPartition{partition: 4}] = "m" }, func() { delete(c.owners, topicPartition{partition: 4}) }},
	} {
		c.put()
		if got := found(); !strings.Contains(got, c.want) {
			t.Errorf("audit: got %q, want %q", got, c.want)
		}
		c.back()
	}
}
