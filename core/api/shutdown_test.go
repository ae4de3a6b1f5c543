package api_test

import (
	"testing"

	"barnabas/core/protocol"
)

// A broker that is being stopped takes no changes of metadata. Clients get a code after which they ask again, and not one that speaks of
// a broken disk.
func TestAStoppingBrokerIsNoController(t *testing.T) {
	r := newRig(t)
	r.made("led", 1)
	alter := protocol.NewIncrementalAlterConfigsRequest()
	alter.Resources = []protocol.IncrementalAlterConfigsResource{{
		ResourceType: 2, ResourceName: "led",
		Configs: []protocol.IncrementalAlterableConfig{{Name: "segment.ms", Value: protocol.String("10000")}},
	}}
	describe := protocol.NewMetadataRequest()
	describe.Topics = []protocol.MetadataRequestTopic{{Name: protocol.String("made-by-asking")}}
	cases := []struct {
		request protocol.Message
		version int16
		want    protocol.Error
	}{
		{alter, 1, protocol.ErrNotController},
		{minimal(protocol.KeyCreateTopics, 7), 7, protocol.ErrNotController},
		{deleteTopics("led"), 6, protocol.ErrNotController},
		{describe, 12, protocol.ErrLeaderNotAvailable},
		{minimal(protocol.KeyInitProducerId, 4), 4, protocol.ErrCoordinatorLoadInProgress},
	}
	var asked []*question
	peer := r.peer()
	first := r.askOver(peer, 0, protocol.NewApiVersionsRequest())[0]
	r.until("a connection", func() bool { return first.done })
	r.in(func() { r.process.Stop() })
	for _, c := range cases {
		asked = append(asked, r.askOver(peer, c.version, c.request)...)
	}
	for i, c := range cases {
		r.until("the answer", func() bool { return asked[i].done })
		if asked[i].err != nil {
			t.Errorf("%T: %v", c.request, asked[i].err)
		} else if code := codeIn(asked[i].answer); code != c.want {
			t.Errorf("%T: %v, want %v", c.request, code, c.want)
		}
	}
}
