package controller_test

import (
	"errors"
	"strings"
	"testing"

	"barnabas/core/controller"
	"barnabas/core/protocol"
)

// updateFeatures sends one UpdateFeatures request, and returns its error and the kraft.version to
// raise to.
func (r *harness) updateFeatures(how int8, validateOnly bool, kraft int16, levels ...protocol.FeatureUpdateKey) (string, int16) {
	m := protocol.NewUpdateFeaturesRequest()
	m.ValidateOnly = validateOnly
	for _, u := range levels {
		u.UpgradeType = how
		m.FeatureUpdates = append(m.FeatureUpdates, u)
	}
	records, raise, response := r.c.UpdateFeatures(m, controller.KRaft{Level: kraft, Check: func(int16) error { return errors.New("not now") }})
	r.append(records)
	if response.ErrorCode != protocol.ErrNone && (len(response.Results) > 0 || len(records) > 0) {
		r.t.Fatal("a failed request produced changes")
	}
	return response.ErrorMessage.Value, raise
}

func TestUpdateFeatures(t *testing.T) {
	const up, down, unsafe = 1, 2, 3
	level := func(name string, level int16) protocol.FeatureUpdateKey {
		return protocol.FeatureUpdateKey{Feature: name, MaxVersionLevel: level}
	}
	r := newHarness(t, 2)
	old := protocol.NewBrokerRegistrationRequest() // from the first release, which reports no features
	old.BrokerId, old.IncarnationId = 2, protocol.UUID{42}
	for _, c := range []struct {
		how  int8
		dry  bool
		of   []protocol.FeatureUpdateKey
		want string // the error; if empty, the last feature must have its new level
	}{
		{up, false, []protocol.FeatureUpdateKey{level("group.version", 1)}, ""},
		{up, false, []protocol.FeatureUpdateKey{level("group.version", 0)}, "cannot set group.version to 0: the current level is 1, and lowering it requires a downgrade"},
		{down, true, []protocol.FeatureUpdateKey{level("group.version", 0)}, ""},
		{down, false, []protocol.FeatureUpdateKey{level("group.version", 0)}, ""},
		{down, false, []protocol.FeatureUpdateKey{level("group.version", 1)}, "cannot set group.version to 1: the current level is 0, and raising it requires an upgrade"},
		{up, false, []protocol.FeatureUpdateKey{level("group.version", 1), level("x", 1)}, "cannot set x to 1: unknown feature"},
		{up, false, []protocol.FeatureUpdateKey{level("group.version", 1)}, "cannot set group.version to 1: broker 2 does not support that level"},
		{unsafe, false, []protocol.FeatureUpdateKey{level("metadata.version", 32)}, "cannot set metadata.version to 32: the metadata may contain records that require version 33"},
		{up, false, []protocol.FeatureUpdateKey{level("metadata.version", 34)}, "cannot set metadata.version to 34: only levels 7 to 33 are supported"},
		{up, false, []protocol.FeatureUpdateKey{level("kraft.version", 1)}, ""},
		{down, false, []protocol.FeatureUpdateKey{level("kraft.version", 0)}, "cannot set kraft.version to 0: not now"},
		{4, false, []protocol.FeatureUpdateKey{level("group.version", 0)}, "cannot set group.version to 0: unknown upgrade type 4"},
		{up, false, []protocol.FeatureUpdateKey{level("a", 1), level("a", 1)}, "a appears twice in the request"},
	} {
		if strings.Contains(c.want, "broker 2") {
			records, _ := r.c.BrokerRegistration(old, r.end(), false)
			r.append(records)
		}
		last := c.of[len(c.of)-1]
		before := r.c.Image().Features.At(last.Feature)
		got, raise := r.updateFeatures(c.how, c.dry, 1, c.of...)
		if after := r.c.Image().Features.At(last.Feature); got != c.want || raise != 0 ||
			last.Feature != "kraft.version" && c.want == "" && !c.dry && after != last.MaxVersionLevel || (c.want != "" || c.dry) && after != before {
			t.Errorf("%+v: %q, and %s is %d", c, got, last.Feature, after)
		}
	}
}

// A broker that does not support the cluster's features cannot register. A broker of the first
// release reports none, and is accepted.
func TestABrokerThatDoesNotKnowAFeature(t *testing.T) {
	r := newHarness(t, 1)
	for _, c := range []struct {
		features []protocol.BrokerRegistrationFeature
		want     protocol.Error
	}{
		{nil, protocol.ErrNone},
		{[]protocol.BrokerRegistrationFeature{{Name: "metadata.version", MaxSupportedVersion: 33}}, protocol.ErrUnsupportedVersion},
		{[]protocol.BrokerRegistrationFeature{
			{Name: "metadata.version", MaxSupportedVersion: 33},
			{Name: "group.version", MaxSupportedVersion: 1},
			{Name: "transaction.version", MaxSupportedVersion: 2},
			{Name: "eligible.leader.replicas.version", MaxSupportedVersion: 1},
			{Name: "share.version", MaxSupportedVersion: 2},
			{Name: "streams.version", MaxSupportedVersion: 1},
		}, protocol.ErrNone},
	} {
		m := protocol.NewBrokerRegistrationRequest()
		m.BrokerId, m.IncarnationId, m.Features = 7, protocol.UUID{byte(len(c.features)), 1}, c.features
		if _, response := r.c.BrokerRegistration(m, r.end(), false); response.ErrorCode != c.want {
			t.Errorf("%v: %v", c.features, response.ErrorCode)
		}
	}
}
