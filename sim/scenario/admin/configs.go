package admin

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// The model knows the layers of all settings, and which topics exist. A play keeps to a few settings, so that their layers cover each other.

func settingsSetup(d *scenario.Draws) scenario.Setup {
	s := anyCluster(d)
	s.Settings = append(s.Settings, drawStatic(d, defaultsOfTopics())...)
	return s
}

// drawStatic draws settings to start the nodes with: some of these rules, and the bounds of groups' times.
func drawStatic(d *scenario.Draws, rules []rule) (all []plan.Setting) {
	for _, u := range rules {
		if d.OneIn(3) {
			all = append(all, plan.Setting{Name: u.name, Value: scenario.Pick(d, u.good...)})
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

// settingsWalk is one play of admin-settings.
type settingsWalk struct {
	*layers
	absence
	topics []string
	focus  map[int8][]string // the settings that this play changes, by the kind of resource
	probes int               // how many batches were written
}

func playSettings(r *scenario.Run) {
	w := &settingsWalk{layers: newLayers(r), topics: []string{"a", "b"}}
	if least := r.Setting("min.insync.replicas"); toNumber(least) > 1 { // a cluster with eligible leader replicas begins with it for all brokers
		w.given[resource{ofBroker, ""}] = values{"min.insync.replicas": least}
	}
	w.drawFocus()
	for _, name := range w.topics {
		r.MakeTopic(name, 1)
	}
	for range 30 {
		w.check(w.step())
	}
	w.end(r)
	w.moveBoundsOfGroups()
	for _, id := range r.Brokers() {
		w.compare(id, w.resources(id), w.refusalAt(id))
	}
	w.checkReplicas()
	if r.OneIn(5) {
		w.guardShareStates()
	}
}

func (w *settingsWalk) drawFocus() {
	r, kind := w.r, scenario.Pick(w.r, groupKinds()...)
	topics := scenario.Pick(r, []string{"min.compaction.lag.ms", "max.compaction.lag.ms"}, []string{"retention.ms", "segment.ms", "segment.jitter.ms"},
		[]string{"compression.type", "compression.gzip.level", "compression.lz4.level", "compression.zstd.level"},
		[]string{"max.message.bytes", "min.insync.replicas", "leader.replication.throttled.replicas"})
	w.focus = map[int8][]string{
		ofTopic:         slices.Concat(topics, []string{"cleanup.policy"}, someNames(r, w.rules[ofTopic], 5)),
		ofBroker:        someNames(r, otherBrokerRules(), 4),
		ofGroup:         append(someNames(r, w.rules[ofGroup], 2), kind+".heartbeat.interval.ms", kind+".session.timeout.ms", kind+".assignment.interval.ms"),
		ofClientMetrics: someNames(r, w.rules[ofClientMetrics], 3),
	}
	for _, of := range []int8{ofTopic, ofGroup} {
		for _, name := range w.focus[of] {
			for _, above := range w.rule(of, name).above {
				if !w.rule(ofBroker, above).fixed || r.OneIn(4) {
					w.focus[ofBroker] = append(w.focus[ofBroker], above)
				}
			}
		}
	}
}

func someNames(r *scenario.Run, rules []rule, n int) (names []string) {
	for _, u := range scenario.Shuffled(r, rules)[:n] {
		names = append(names, u.name)
	}
	return names
}

// step does one thing, and returns the resources that it was about.
func (w *settingsWalk) step() []resource {
	r := w.r
	switch {
	case w.isDue(r):
		w.disturb(r)
	case w.away == 0 && r.OneIn(40):
		w.restartWithOtherSettings()
	case r.OneIn(30):
		name := scenario.Pick(r, w.topics...)
		r.Step("topic %s is deleted and made again", name)
		r.DeleteTopic(name)
		delete(w.given, resource{ofTopic, name})
		r.MakeTopic(name, 1)
	default:
		return w.alter()
	}
	return few(r, w.resources(scenario.Pick(r, r.Serving()...)), 4)
}

func (w *settingsWalk) restartWithOtherSettings() {
	r := w.r
	changed := drawStatic(r.Draws, defaultsOfTopics())
	r.Step("all nodes start with %v", changed)
	for _, one := range changed {
		w.static[one.Name] = one.Value
	}
	for _, id := range r.Nodes() {
		r.Configure(id, changed...)
	}
	w.readRules()
	r.Restart(r.Nodes()...)
}

// moveBoundsOfGroups gives two groups times at the brokers' bounds, and then starts the nodes with other bounds.
func (w *settingsWalk) moveBoundsOfGroups() {
	groups := []string{"a", "2:b"}
	for _, group := range slices.Repeat(groups, 2) {
		c := change{of: resource{ofGroup, group}}
		for _, name := range []string{kindOf(group) + ".heartbeat.interval.ms", kindOf(group) + ".session.timeout.ms"} {
			c.alterations = append(c.alterations, alteration{Name: name, Value: protocol.String(scenario.Pick(w.r, w.rule(ofGroup, name).good...))})
		}
		w.send([]change{c}, false, false)
	}
	w.restartWithOtherSettings()
	for _, group := range groups {
		w.probeGroup(group)
	}
}

// resources returns all that a broker describes. A group has a topic's name, and another one has a colon, as the keys of the metadata do.
func (w *settingsWalk) resources(broker int32) []resource {
	return []resource{
		{ofTopic, "a"}, {ofTopic, "b"}, {ofBroker, ""}, {ofBroker, nameOf(broker)}, {ofGroup, "a"}, {ofGroup, "2:b"}, {ofClientMetrics, "a"},
	}
}

// drawResource draws a resource, at times one that can't have settings.
func (w *settingsWalk) drawResource() resource {
	r := w.r
	if r.OneIn(16) {
		return scenario.Pick(r, resource{ofTopic, "unknown"}, resource{ofTopic, ""}, resource{ofGroup, ""}, resource{ofClientMetrics, ""},
			resource{ofBroker, "9"}, resource{ofBroker, "01"}, resource{ofBroker, "one"}, resource{1, "a"})
	}
	id := scenario.Pick(r, r.Brokers()...)
	if r.OneIn(4) {
		return resource{ofBroker, scenario.Pick(r, "", nameOf(id), nameOf(scenario.Pick(r, r.Nodes()...)))}
	}
	return scenario.Pick(r, w.resources(id)...)
}

// refusal says why a resource can't have settings. Only these nodes count as brokers.
func (w *settingsWalk) refusal(of resource, brokers ...int32) (wrong faults) {
	switch of.kind {
	case ofTopic:
		wrong.note(!slices.Contains(w.topics, of.name), protocol.ErrUnknownTopicOrPartition)
		wrong.note(of.name == "", protocol.ErrInvalidRequest)
		wrong.note(of.name == "", protocol.ErrInvalidTopicException)
	case ofBroker:
		wrong.note(of.name != "" && !slices.ContainsFunc(brokers, func(id int32) bool { return nameOf(id) == of.name }), protocol.ErrInvalidRequest)
	default:
		wrong.note(of.name == "" || len(w.rules[of.kind]) == 0, protocol.ErrInvalidRequest)
	}
	return wrong
}

// refusalAt is refusal for DescribeConfigs, where a broker tells of no other one.
func (w *settingsWalk) refusalAt(broker int32) func(resource) faults {
	return func(of resource) faults { return w.refusal(of, broker) }
}

// check compares the changed resources and a drawn one with the model, and what the brokers go by.
func (w *settingsWalk) check(changed []resource) {
	r := w.r
	broker := scenario.Pick(r, r.Serving()...)
	for _, id := range r.Serving() {
		if slices.Contains(changed, resource{ofBroker, nameOf(id)}) && !r.OneIn(4) {
			broker = id
		}
	}
	w.compare(broker, append(changed, w.drawResource()), w.refusalAt(broker))
	w.checkReplicas()
	switch {
	case r.OneIn(10):
		w.checkList(broker)
	case w.away != 0:
	case w.probes < 4 && r.OneIn(8):
		w.probeTopic(scenario.Pick(r, w.topics...))
	case changed[0].kind == ofGroup && changed[0].name != "" && r.OneIn(2):
		w.probeGroup(changed[0].name)
	}
}

// checkList compares what ListConfigResources lists, apart from internal topics.
func (w *settingsWalk) checkList(broker int32) {
	r, request := w.r, protocol.NewListConfigResourcesRequest()
	version, kinds := r.Version(request, 0, scenario.Latest), []int8{ofTopic, ofBroker, ofLogger, ofClientMetrics, ofGroup}
	if version == 0 {
		kinds = []int8{ofClientMetrics}
	} else if r.OneIn(2) {
		kinds = scenario.Some(r, kinds)
		request.ResourceTypes = append(slices.Clone(kinds), kinds[0])
	}
	var all []resource
	for _, of := range w.resources(broker) {
		if of.kind == ofTopic || of.kind != ofBroker && len(w.given[of]) > 0 {
			all = append(all, of)
		}
	}
	for _, id := range r.Serving() {
		all = append(all, resource{ofBroker, nameOf(id)}, resource{ofLogger, nameOf(id)})
	}
	var got, want []string
	for _, of := range all {
		if slices.Contains(kinds, of.kind) {
			want = append(want, of.String())
		}
	}
	answer := scenario.Ask[*protocol.ListConfigResourcesResponse](r.To(broker), request, version)
	r.Expect(answer)
	for _, row := range answer.ConfigResources {
		if !protocol.IsInternal(row.ResourceName) {
			got = append(got, resource{row.ResourceType, row.ResourceName}.String())
		}
	}
	scenario.Same(r, "the resources that have settings", slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)))
}

// guardShareStates tries to give the topic of share groups' states a setting with which it would lose records.
func (w *settingsWalk) guardShareStates() {
	r := w.r
	r.Coordinator(scenario.OfShare, fmt.Sprintf("a:%v:0", r.TopicID("a")))
	r.Settle()
	for _, one := range []alteration{
		{Name: "cleanup.policy", Value: protocol.String("compact")},
		{Name: "retention.ms", Value: protocol.String("1000")},
		{Name: "retention.bytes", Value: protocol.String("1000")},
		{Name: "retention.ms", ConfigOperation: deletes},
	} {
		r.Step("alter __share_group_state: %+v", one)
		asked := []change{{resource{ofTopic, "__share_group_state"}, []alteration{one}}}
		faults{protocol.ErrInvalidConfig}.judge(r, "the change", sendIncremental(r, asked, false)[0].ErrorCode)
	}
}
