package admin

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// The model tracks every config layer and the set of topics. Each run changes only a few configs,
// so that their layers override each other.

func configsSetup(d *scenario.Draws) scenario.Setup {
	s := randomCluster(d)
	s.Settings = append(s.Settings, randomStaticConfigs(d, topicDefaultSpecs())...)
	return s
}

// randomStaticConfigs chooses static configs for the nodes: some from specs, and the bounds of the
// group timeouts.
func randomStaticConfigs(d *scenario.Draws, specs []configSpec) (all []plan.Setting) {
	for _, u := range specs {
		if d.OneIn(3) {
			all = append(all, plan.Setting{Name: u.name, Value: scenario.Pick(d, u.valid...)})
		}
	}
	for _, kind := range groupKinds() {
		all = append(all,
			plan.Setting{Name: "group." + kind + ".min.heartbeat.interval.ms", Value: scenario.Pick(d, "1000", "4000")},
			plan.Setting{Name: "group." + kind + ".max.heartbeat.interval.ms", Value: scenario.Pick(d, "6000", "8000", "15000")},
			plan.Setting{Name: "group." + kind + ".min.session.timeout.ms", Value: scenario.Pick(d, "6001", "8000", "8000", "45000")})
	}
	return all
}

// configsWalk is one run of the admin-settings scenario.
type configsWalk struct {
	*configModel
	outage
	topics []string
	focus  map[int8][]string // the configs that this run changes, by resource type
	probes int               // the number of probe batches produced
}

func playConfigs(r *scenario.Run) {
	w := &configsWalk{configModel: newConfigModel(r), topics: []string{"a", "b"}}
	// a cluster with eligible leader replicas starts with it as a cluster-wide default
	if lower := r.Setting("min.insync.replicas"); toNumber(lower) > 1 {
		w.dynamic[resource{resourceBroker, ""}] = configValues{"min.insync.replicas": lower}
	}
	w.chooseFocus()
	for _, name := range w.topics {
		r.MakeTopic(name, 1)
	}
	for range 30 {
		w.check(w.step())
	}
	w.end(r)
	w.changeGroupBounds()
	for _, id := range r.Brokers() {
		w.compare(id, w.resources(id), w.describeErrorsAt(id))
	}
	w.checkReplicas()
	if r.OneIn(5) {
		w.checkShareStateTopicProtected()
	}
}

func (w *configsWalk) chooseFocus() {
	r, kind := w.r, scenario.Pick(w.r, groupKinds()...)
	topics := scenario.Pick(r, []string{"min.compaction.lag.ms", "max.compaction.lag.ms"}, []string{"retention.ms", "segment.ms", "segment.jitter.ms"},
		[]string{"compression.type", "compression.gzip.level", "compression.lz4.level", "compression.zstd.level"},
		[]string{"max.message.bytes", "min.insync.replicas", "leader.replication.throttled.replicas"})
	w.focus = map[int8][]string{
		resourceTopic:         slices.Concat(topics, []string{"cleanup.policy"}, someNames(r, w.specs[resourceTopic], 5)),
		resourceBroker:        someNames(r, otherBrokerSpecs(), 4),
		resourceGroup:         append(someNames(r, w.specs[resourceGroup], 2), kind+".heartbeat.interval.ms", kind+".session.timeout.ms", kind+".assignment.interval.ms"),
		resourceClientMetrics: someNames(r, w.specs[resourceClientMetrics], 3),
	}
	for _, of := range []int8{resourceTopic, resourceGroup} {
		for _, name := range w.focus[of] {
			for _, above := range w.spec(of, name).fallbacks {
				if !w.spec(resourceBroker, above).isReadOnly || r.OneIn(4) {
					w.focus[resourceBroker] = append(w.focus[resourceBroker], above)
				}
			}
		}
	}
}

func someNames(r *scenario.Run, specs []configSpec, n int) (names []string) {
	for _, u := range scenario.Shuffled(r, specs)[:n] {
		names = append(names, u.name)
	}
	return names
}

// step performs one random operation and returns the resources that it involved.
func (w *configsWalk) step() []resource {
	r := w.r
	switch {
	case w.isDue(r):
		w.disrupt(r)
	case w.downBroker == 0 && r.OneIn(40):
		w.restartWithNewConfigs()
	case r.OneIn(30):
		name := scenario.Pick(r, w.topics...)
		r.Step("delete and recreate topic %s", name)
		r.DeleteTopic(name)
		delete(w.dynamic, resource{resourceTopic, name})
		r.MakeTopic(name, 1)
	default:
		return w.alter()
	}
	return chooseFew(r, w.resources(scenario.Pick(r, r.Serving()...)), 4)
}

func (w *configsWalk) restartWithNewConfigs() {
	r := w.r
	changed := randomStaticConfigs(r.Draws, topicDefaultSpecs())
	r.Step("restart all nodes with %v", changed)
	for _, one := range changed {
		w.static[one.Name] = one.Value
	}
	for _, id := range r.Nodes() {
		r.Configure(id, changed...)
	}
	w.loadSpecs()
	r.Restart(r.Nodes()...)
}

// changeGroupBounds sets the timeouts of two groups to the brokers' bounds and then restarts the
// nodes with different bounds.
func (w *configsWalk) changeGroupBounds() {
	groups := []string{"a", "2:b"}
	for _, group := range slices.Repeat(groups, 2) {
		c := configChange{resource: resource{resourceGroup, group}}
		for _, name := range []string{kindOf(group) + ".heartbeat.interval.ms", kindOf(group) + ".session.timeout.ms"} {
			c.alterations = append(c.alterations, alteration{Name: name, Value: protocol.String(scenario.Pick(w.r, w.spec(resourceGroup, name).valid...))})
		}
		w.send([]configChange{c}, false, false)
	}
	w.restartWithNewConfigs()
	for _, group := range groups {
		w.probeGroup(group)
	}
}

// resources returns all resources that a broker can describe. One group shares its name with a
// topic, and another contains a colon, which also occurs in metadata keys.
func (w *configsWalk) resources(broker int32) []resource {
	return []resource{
		{resourceTopic, "a"}, {resourceTopic, "b"}, {resourceBroker, ""}, {resourceBroker, brokerName(broker)}, {resourceGroup, "a"}, {resourceGroup, "2:b"}, {resourceClientMetrics, "a"},
	}
}

// chooseResource chooses a random resource, which is sometimes invalid.
func (w *configsWalk) chooseResource() resource {
	r := w.r
	if r.OneIn(16) {
		return scenario.Pick(r, resource{resourceTopic, "unknown"}, resource{resourceTopic, ""}, resource{resourceGroup, ""}, resource{resourceClientMetrics, ""},
			resource{resourceBroker, "9"}, resource{resourceBroker, "01"}, resource{resourceBroker, "one"}, resource{1, "a"})
	}
	id := scenario.Pick(r, r.Brokers()...)
	if r.OneIn(4) {
		return resource{resourceBroker, scenario.Pick(r, "", brokerName(id), brokerName(scenario.Pick(r, r.Nodes()...)))}
	}
	return scenario.Pick(r, w.resources(id)...)
}

// resourceErrors returns the errors expected for a resource that cannot have configs. Only the
// given nodes are valid broker resources.
func (w *configsWalk) resourceErrors(of resource, brokers ...int32) (errs expectedErrors) {
	switch of.kind {
	case resourceTopic:
		errs.addIf(!slices.Contains(w.topics, of.name), protocol.ErrUnknownTopicOrPartition)
		errs.addIf(of.name == "", protocol.ErrInvalidRequest)
		errs.addIf(of.name == "", protocol.ErrInvalidTopicException)
	case resourceBroker:
		errs.addIf(of.name != "" && !slices.ContainsFunc(brokers, func(id int32) bool { return brokerName(id) == of.name }), protocol.ErrInvalidRequest)
	default:
		errs.addIf(of.name == "" || len(w.specs[of.kind]) == 0, protocol.ErrInvalidRequest)
	}
	return errs
}

// describeErrorsAt returns resourceErrors for DescribeConfigs, in which a broker describes no
// broker but itself.
func (w *configsWalk) describeErrorsAt(broker int32) func(resource) expectedErrors {
	return func(of resource) expectedErrors { return w.resourceErrors(of, broker) }
}

// check compares the changed resources, one random resource, and the configs that the brokers
// actually apply with the model.
func (w *configsWalk) check(changed []resource) {
	r := w.r
	broker := scenario.Pick(r, r.Serving()...)
	for _, id := range r.Serving() {
		if slices.Contains(changed, resource{resourceBroker, brokerName(id)}) && !r.OneIn(4) {
			broker = id
		}
	}
	w.compare(broker, append(changed, w.chooseResource()), w.describeErrorsAt(broker))
	w.checkReplicas()
	switch {
	case r.OneIn(10):
		w.checkList(broker)
	case w.downBroker != 0:
	case w.probes < 4 && r.OneIn(8):
		w.probeTopic(scenario.Pick(r, w.topics...))
	case changed[0].kind == resourceGroup && changed[0].name != "" && r.OneIn(2):
		w.probeGroup(changed[0].name)
	}
}

// checkList compares the ListConfigResources response with the model, ignoring internal topics.
func (w *configsWalk) checkList(broker int32) {
	r, request := w.r, protocol.NewListConfigResourcesRequest()
	version, kinds := r.Version(request, 0, scenario.Latest), []int8{resourceTopic, resourceBroker, resourceLogger, resourceClientMetrics, resourceGroup}
	if version == 0 {
		kinds = []int8{resourceClientMetrics}
	} else if r.OneIn(2) {
		kinds = scenario.Some(r, kinds)
		request.ResourceTypes = append(slices.Clone(kinds), kinds[0])
	}
	var all []resource
	for _, of := range w.resources(broker) {
		if of.kind == resourceTopic || of.kind != resourceBroker && len(w.dynamic[of]) > 0 {
			all = append(all, of)
		}
	}
	for _, id := range r.Serving() {
		all = append(all, resource{resourceBroker, brokerName(id)}, resource{resourceLogger, brokerName(id)})
	}
	var got, want []string
	for _, of := range all {
		if slices.Contains(kinds, of.kind) {
			want = append(want, of.String())
		}
	}
	response := scenario.Call[*protocol.ListConfigResourcesResponse](r.To(broker), request, version)
	r.Expect(response)
	for _, row := range response.ConfigResources {
		if !protocol.IsInternal(row.ResourceName) {
			got = append(got, resource{row.ResourceType, row.ResourceName}.String())
		}
	}
	scenario.Same(r, "config resources", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

// checkShareStateTopicProtected tries to set a config on the share group state topic that would
// make it lose records.
func (w *configsWalk) checkShareStateTopicProtected() {
	r := w.r
	r.Coordinator(scenario.ShareCoordinator, fmt.Sprintf("a:%v:0", r.TopicID("a")))
	r.Settle()
	for _, one := range []alteration{
		{Name: "cleanup.policy", Value: protocol.String("compact")},
		{Name: "retention.ms", Value: protocol.String("1000")},
		{Name: "retention.bytes", Value: protocol.String("1000")},
		{Name: "retention.ms", ConfigOperation: opDelete},
	} {
		r.Step("alter __share_group_state: %+v", one)
		requested := []configChange{{resource{resourceTopic, "__share_group_state"}, []alteration{one}}}
		expectedErrors{protocol.ErrInvalidConfig}.check(r, "altering the config", sendIncremental(r, r.Any(), requested, false)[0].ErrorCode)
	}
}
