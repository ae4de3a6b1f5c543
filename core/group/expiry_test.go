package group

import (
	"testing"
	"time"
)

// One group has more offsets to remove than one decision takes.
func TestAllOffsetsOfADeletedTopicGo(t *testing.T) {
	d := newDesk(t)
	for partition := range int32(200) {
		d.groups.commit(d.groups.obtain("billing"), "orders", partition, committed{offset: 7, expires: -1, topic: d.topics["orders"]})
	}
	delete(d.topics, "orders")
	d.groups.TopicsDeleted()
	d.pass(time.Second)
	if at, replayed := committedIn(d.groups), committedIn(d.again()); at != -1 || replayed != -1 {
		t.Errorf("the group is at %d, and at %d from the records; want no offsets", at, replayed)
	}
}
