package api_test

import (
	"testing"

	"barnabas/core/protocol"
)

// Java clients up to 3.7 cannot parse a response in which a feature's minimum or maximum level is 0.
// Later clients use version 4.
func TestFeaturesAreOfferedFromLevelOneOn(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "group.version"}},
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "share.version"}},
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "streams.version"}},
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "transaction.version"}},
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "eligible.leader.replicas.version"}},
		protocol.Record{Message: &protocol.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 30}},
	)
	response := r.request(protocol.NewApiVersionsRequest(), 3).(*protocol.ApiVersionsResponse)
	if all := response.SupportedFeatures; len(all) != 1 || all[0] != (protocol.SupportedFeatureKey{Name: "metadata.version", MinVersion: 7, MaxVersion: 33}) {
		t.Errorf("supported: %+v", all)
	}
	if all := response.FinalizedFeatures; len(all) != 1 || all[0].Name != "metadata.version" || all[0].MinVersionLevel != 30 {
		t.Errorf("finalized: %+v", all)
	}
	response = r.request(protocol.NewApiVersionsRequest(), 4).(*protocol.ApiVersionsResponse)
	if all := response.SupportedFeatures; len(all) < 3 || all[1] != (protocol.SupportedFeatureKey{Name: "group.version", MaxVersion: 1}) {
		t.Errorf("supported, in version 4: %+v", all)
	}
}

func TestApiVersionsDetectsAMisroutedConnection(t *testing.T) {
	r := newHarness(t)
	for _, c := range []struct {
		cluster protocol.NullString
		node    int32
		want    protocol.Error
	}{
		{protocol.NullString{}, -1, protocol.ErrNone},
		{protocol.String("cluster"), 1, protocol.ErrNone},
		{protocol.String("cluster"), 2, protocol.ErrRebootstrapRequired},
		{protocol.String("other"), 1, protocol.ErrRebootstrapRequired},
		{protocol.String("cluster"), -1, protocol.ErrInvalidRequest},
		{protocol.NullString{}, 1, protocol.ErrInvalidRequest},
	} {
		if got := codeIn(r.request(&protocol.ApiVersionsRequest{ClusterId: c.cluster, NodeId: c.node}, 5)); got != c.want {
			t.Errorf("cluster %v, node %d: got %v, want %v", c.cluster, c.node, got, c.want)
		}
	}
}
