package admin

import (
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model tracks the level of each feature (KIP-584) and which brokers override
// min.insync.replicas. Per-broker overrides are allowed only while eligible leader replicas are
// disabled (KIP-966).

const (
	featureEligible = "eligible.leader.replicas.version"
	featureGroup    = "group.version"
	featureKRaft    = "kraft.version"
	featureMetadata = "metadata.version"
	featureShare    = "share.version"
	featureStreams  = "streams.version"
)

// supportedFeatures returns the level ranges that brokers support, sorted by feature name.
func supportedFeatures() []protocol.SupportedFeatureKey {
	return []protocol.SupportedFeatureKey{
		{Name: featureEligible, MaxVersion: 1},
		{Name: featureGroup, MaxVersion: 1},
		{Name: featureKRaft, MaxVersion: 1},
		{Name: featureMetadata, MinVersion: 7, MaxVersion: 33},
		{Name: featureShare, MaxVersion: 2},
		{Name: featureStreams, MaxVersion: 1},
		{Name: "transaction.version", MaxVersion: 2},
	}
}

// The upgrade types of UpdateFeatures.
const (
	upgrade int8 = iota + 1
	safeDowngrade
	unsafeDowngrade
)

// featuresWalk is one run of the admin-features scenario.
type featuresWalk struct {
	*configModel
	outage
	levels map[string]int16
	epoch  int64 // no broker may report a lower finalized features epoch
}

func playFeatures(r *scenario.Run) {
	w := &featuresWalk{configModel: newConfigModel(r), levels: map[string]int16{}}
	for _, f := range supportedFeatures() {
		w.levels[f.Name] = f.MaxVersion
	}
	// depends on how the cluster was bootstrapped
	w.levels[featureKRaft] = r.Process(r.Controller()).Quorum().KRaftVersion()
	r.Coordinator(scenario.GroupCoordinator, "consumers")
	for range 30 {
		if w.isDue(r) {
			w.disrupt(r)
		} else {
			w.update()
		}
		r.Settle()
		w.checkLevels(r.Any(), true)
		scenario.Pick(r, w.probeGroups, w.probeMinISR, w.probeSoftware)()
	}
	w.end(r)
	r.Restart(r.Nodes()...)
	for _, id := range r.Brokers() {
		w.checkLevels(r.To(id), true)
	}
	w.probeGroups()
}

// update sends UpdateFeatures, which must be applied atomically.
func (w *featuresWalk) update() {
	r, request := w.r, protocol.NewUpdateFeaturesRequest()
	to, version, after := r.Any(), r.Version(request, 0, scenario.Latest), maps.Clone(w.levels)
	request.ValidateOnly = version >= 1 && r.OneIn(6)
	var errs expectedErrors
	var named []string
	for range chooseItemCount(r) {
		u := w.randomUpdate(version, &errs)
		errs.addIf(slices.Contains(named, u.Feature), protocol.ErrInvalidRequest)
		request.FeatureUpdates, named, after[u.Feature] = append(request.FeatureUpdates, u), append(named, u.Feature), u.MaxVersionLevel
	}
	r.Step("update %+v in version %d", *request, version)
	response := scenario.Call[*protocol.UpdateFeaturesResponse](to, request, version)
	if !errs.check(r, "UpdateFeatures", scenario.Code(response)) {
		return
	}
	var got []string
	for _, row := range response.Results {
		got = append(got, row.Feature)
	}
	if version < 2 { // later versions have no per-feature results
		scenario.Same(r, "features in the response", got, named)
	}
	if request.ValidateOnly {
		return
	}
	if after[featureEligible] > 0 {
		clear(w.dynamic)
	}
	if !maps.Equal(w.levels, after) && w.levels[featureKRaft] == after[featureKRaft] {
		w.levels, w.epoch = after, w.epoch+1
		w.checkLevels(to, false) // the responding broker must already know the new levels
	}
	w.levels = after
}

// randomUpdate chooses a new level for a feature, usually with the required upgrade type.
func (w *featuresWalk) randomUpdate(version int16, errs *expectedErrors) protocol.FeatureUpdateKey {
	r, f := w.r, scenario.Pick(w.r, supportedFeatures()...)
	level, was, how := int16(r.Between(int(f.MinVersion), int(f.MaxVersion))), w.levels[f.Name], upgrade
	isKnown := !r.OneIn(25)
	if !isKnown {
		f.Name = "no.such.version"
	} else if r.OneIn(10) {
		level = scenario.Pick(r, f.MinVersion-1, f.MaxVersion+1, f.MaxVersion)
	}
	if (level < was) != r.OneIn(8) {
		how = scenario.Pick(r, safeDowngrade, unsafeDowngrade)
	}
	if version >= 1 && r.OneIn(25) {
		how = scenario.Pick(r, upgrade-1, unsafeDowngrade+1)
	}
	// the latest metadata.version has records that the previous one lacks
	cannotDowngrade := f.Name == featureKRaft || f.Name == featureMetadata
	errs.addIf(!isKnown || level < f.MinVersion || level > f.MaxVersion || how < upgrade || how > unsafeDowngrade ||
		level < was && (how == upgrade || cannotDowngrade) || level > was && how != upgrade, protocol.ErrInvalidUpdateVersion)
	return protocol.FeatureUpdateKey{
		Feature: f.Name, MaxVersionLevel: level, AllowDowngrade: version == 0 && how != upgrade, UpgradeType: sinceVersion(version, 1, how, upgrade),
	}
}

// checkLevels compares the features in ApiVersions with the model. If allKnow is set, every broker
// has reached the features epoch that this one reports.
func (w *featuresWalk) checkLevels(to *scenario.Conn, allKnow bool) {
	r, request := w.r, &protocol.ApiVersionsRequest{ClientSoftwareName: "scenario", ClientSoftwareVersion: "1", NodeId: -1}
	version := r.Version(request, 3, scenario.Latest)
	response := scenario.Call[*protocol.ApiVersionsResponse](to, request, version)
	r.Expect(response)
	got, want := map[string][2]int16{}, map[string][2]int16{}
	for _, f := range response.FinalizedFeatures {
		got[f.Name] = [2]int16{f.MinVersionLevel, f.MaxVersionLevel}
	}
	for _, name := range sortedKeys(w.levels) {
		if level := w.levels[name]; level > 0 {
			want[name] = [2]int16{level, level}
		}
	}
	scenario.Same(r, "feature levels on broker "+brokerName(to.Broker), got, want)
	scenario.Same(r, "supported features", response.SupportedFeatures,
		slices.DeleteFunc(supportedFeatures(), func(f protocol.SupportedFeatureKey) bool { return version < 4 && f.MinVersion == 0 }))
	if response.FinalizedFeaturesEpoch < w.epoch {
		r.Wrong("finalized features epoch: got %d, want at least %d", response.FinalizedFeaturesEpoch, w.epoch)
	}
	if allKnow {
		w.epoch = response.FinalizedFeaturesEpoch
	}
}

// probeGroups checks that each group type is served if and only if its feature is enabled.
func (w *featuresWalk) probeGroups() {
	r := w.r
	check := func(feature string, code protocol.Error) {
		scenario.Same(r, "whether groups are rejected for "+feature, code == protocol.ErrUnsupportedVersion, w.levels[feature] == 0)
	}
	code, _ := joinConsumerGroup(r, "consumers")
	check(featureGroup, code)
	code, _ = joinShareGroup(r, "sharers")
	check(featureShare, code)
	request := &protocol.StreamsGroupDescribeRequest{GroupIds: []string{"streams"}}
	check(featureStreams, scenario.Code(scenario.Call[*protocol.StreamsGroupDescribeResponse](r.Any(), request, scenario.Latest)))
}

// probeMinISR checks a broker's configs and then tries to override its min.insync.replicas.
func (w *featuresWalk) probeMinISR() {
	r, id := w.r, scenario.Pick(w.r, w.r.Serving()...)
	of, errs := resource{resourceBroker, brokerName(id)}, expectedErrors{}
	w.compare(id, []resource{of}, func(resource) expectedErrors { return nil })
	r.Step("override min.insync.replicas on broker %d", id)
	errs.addIf(w.levels[featureEligible] > 0, protocol.ErrInvalidConfig)
	responses := sendIncremental(r, r.Any(), []configChange{{of, []alteration{{Name: "min.insync.replicas", Value: protocol.String("2")}}}}, false)
	if errs.check(r, "altering the config", responses[0].ErrorCode) {
		w.dynamic[of] = configValues{"min.insync.replicas": "2"}
	}
}

// probeSoftware checks the validation of the client software name and version: letters and digits,
// with hyphens and dots only between them (KIP-511).
func (w *featuresWalk) probeSoftware() {
	r := w.r
	valid, bad := []string{"a", "azAZ09", "a-b.c", "3.9.0"}, []string{"-a", "a.", "a b", "a_b", "a/b", "a:b"}
	request := &protocol.ApiVersionsRequest{
		ClientSoftwareName: scenario.Pick(r, append(valid, scenario.Pick(r, bad...))...), ClientSoftwareVersion: scenario.Pick(r, append(valid, scenario.Pick(r, bad...))...),
		NodeId: -1,
	}
	var errs expectedErrors
	errs.addIf(slices.Contains(bad, request.ClientSoftwareName) || slices.Contains(bad, request.ClientSoftwareVersion), protocol.ErrInvalidRequest)
	r.Step("send %+v", *request)
	c := r.Connect(r.Any().Broker, scenario.Identity{})
	defer c.Close()
	errs.check(r, "ApiVersions", scenario.Call[*protocol.ApiVersionsResponse](c, request, r.Version(request, 3, scenario.Latest)).ErrorCode)
}
