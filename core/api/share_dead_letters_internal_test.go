package api

import (
	"strings"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

func TestGroupsNeverShareADeadLetterTopic(t *testing.T) {
	if got := deadLetterTopic("dead.", "shop_billing"); got != "dead.shop_billing" {
		t.Errorf("an ordinary group: got %q", got)
	}
	const prefix = "_"
	long, owners := strings.Repeat("x", 300), map[string]string{}
	for _, group := range []string{
		"shop_billing", "shop:billing", "shop/billing", "shopébilling", long + "a", long + "b", long[:248], "_consumer_offsets",
		strings.TrimPrefix(deadLetterTopic(prefix, "shop:billing"), prefix),
	} {
		topic := deadLetterTopic(prefix, group)
		if other, taken := owners[topic]; taken || metadata.CheckTopicName(topic) != nil || protocol.IsInternal(topic) {
			t.Errorf("group %q gets topic %q, which is invalid, internal, or that of group %q", group, topic, other)
		}
		owners[topic] = group
	}
}
