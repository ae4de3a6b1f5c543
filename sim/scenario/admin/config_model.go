package admin

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model knows what each topic, group and broker was given, what all brokers were given, and what the nodes were started with. The value in
// force is the first of these that is there, and else the default.

// The kinds of resources, as Kafka numbers them.
const (
	ofTopic         int8 = scenario.TopicSettings
	ofBroker        int8 = scenario.BrokerSettings
	ofLogger        int8 = 8
	ofClientMetrics int8 = 16
	ofGroup         int8 = scenario.GroupSettings
)

// The sources of values, as DescribeConfigs numbers them.
const (
	fromTopic         int8 = 1
	fromThisBroker    int8 = 2
	fromAllBrokers    int8 = 3
	fromStart         int8 = 4
	fromDefault       int8 = 5
	fromClientMetrics int8 = 7
	fromGroup         int8 = 8
)

// resource is something that has settings. The broker without a name stands for all brokers.
type resource struct {
	kind int8
	name string
}

// values are the settings that a resource was given.
type values map[string]string

type (
	synonym     = protocol.DescribeConfigsSynonym
	description = protocol.DescribeConfigsResourceResult
)

// layers is the model of all settings.
type layers struct {
	r      *scenario.Run
	rules  map[int8][]rule
	static values // what restarts have changed
	given  map[resource]values
}

func newLayers(r *scenario.Run) *layers {
	l := &layers{r: r, static: values{}, given: map[resource]values{}}
	l.readRules()
	return l
}

// readRules makes the rules, some of which depend on what the nodes were started with.
func (l *layers) readRules() {
	groups := groupRules(l.started)
	l.rules = map[int8][]rule{
		ofTopic: topicRules(), ofGroup: groups, ofClientMetrics: clientMetricsRules(),
		ofBroker: slices.Concat(defaultsOfTopics(), defaultsOfGroups(groups), otherBrokerRules()),
	}
}

// started returns the value that the nodes were started with, or else standard.
func (l *layers) started(name, standard string) string {
	return cmp.Or(l.static[name], l.r.Setting(name), standard)
}

// rule returns the rule of a setting. That of an unknown setting has no name.
func (l *layers) rule(kind int8, name string) rule {
	rules := l.rules[kind]
	for i := range rules { // no rule is copied: the model looks here all the time
		if rules[i].name == name {
			return rules[i]
		}
	}
	return rule{}
}

// brokerSynonyms returns the values that these settings have at a broker, in falling order of precedence.
func (l *layers) brokerSynonyms(broker string, names ...string) (all []synonym) {
	for _, source := range []int8{fromThisBroker, fromAllBrokers, fromStart, fromDefault} {
		for _, name := range names {
			var value string
			var has bool
			switch source {
			case fromThisBroker:
				value, has = l.given[resource{ofBroker, broker}][name]
				has = has && broker != ""
			case fromAllBrokers:
				value, has = l.given[resource{ofBroker, ""}][name]
			case fromStart:
				value = l.started(name, "")
				has = value != ""
			default:
				u := l.rule(ofBroker, name)
				value, has = u.standard, !u.isOptional() && !u.idle
			}
			if has {
				all = append(all, synonym{Name: name, Value: protocol.String(value), Source: source})
			}
		}
	}
	return all
}

// view is a resource with its own values, as one broker sees it. The broker "" has no settings of its own.
type view struct {
	*layers
	of     resource
	own    values
	broker string
}

func (l *layers) view(of resource, broker string) view { return view{l, of, l.given[of], broker} }

func nameOf(broker int32) string { return strconv.Itoa(int(broker)) }

// synonyms returns the places that a value could come from. The first is where it does.
func (v view) synonyms(u rule) (all []synonym) {
	if v.of.kind == ofBroker {
		return v.brokerSynonyms(v.of.name, u.name)
	}
	if value, has := v.own[u.name]; has {
		source := map[int8]int8{ofTopic: fromTopic, ofGroup: fromGroup, ofClientMetrics: fromClientMetrics}[v.of.kind]
		all = append(all, synonym{Name: u.name, Value: protocol.String(value), Source: source})
	}
	if v.of.kind == ofGroup && len(u.above) == 0 {
		all = append(all, synonym{Name: u.name, Value: protocol.String(u.standard), Source: fromDefault})
	}
	return append(all, v.brokerSynonyms(v.broker, u.above...)...)
}

// text returns the value in force.
func (v view) text(name string) string {
	u := v.rule(v.of.kind, name)
	all := v.synonyms(u)
	switch {
	case len(all) == 0:
		return u.standard
	case all[0].Name != name && millisecondsOf(all[0].Name) > 1:
		return strconv.FormatInt(toNumber(all[0].Value.Value)*millisecondsOf(all[0].Name), 10)
	}
	return all[0].Value.Value
}

func (v view) number(name string) int64 { return toNumber(v.text(name)) }

// bounded returns a group's number in force. One beyond the broker's present bounds counts as the nearest bound.
func (v view) bounded(name string) int64 {
	good := v.rule(ofGroup, name).good
	return min(max(v.number(name), toNumber(good[0])), toNumber(good[1]))
}

// outlastsHeartbeat says whether the session of a kind of group is longer than the time between two heartbeats.
func (v view) outlastsHeartbeat(kind string) bool {
	return v.bounded(kind+".session.timeout.ms") > v.bounded(kind+".heartbeat.interval.ms")
}

func (v view) hasCrossedLags() bool {
	return v.number("min.compaction.lag.ms") > v.number("max.compaction.lag.ms")
}

// contradicts says whether the own values are a change after which settings contradict each other.
func (v view) contradicts() bool {
	before := v.given[v.of]
	switch v.of.kind {
	case ofTopic:
		const least, most = "min.compaction.lag.ms", "max.compaction.lag.ms"
		return (before[least] != v.own[least] || before[most] != v.own[most]) && v.hasCrossedLags()
	case ofGroup:
		return !maps.Equal(before, v.own) && count(groupKinds(), v.outlastsHeartbeat) < len(groupKinds())
	}
	return false
}

// describe returns what DescribeConfigs says of the settings that the model knows, in ascending order of names.
func (v view) describe() (all []description) {
	for _, u := range v.rules[v.of.kind] {
		if d, isShown := v.describeOne(u); isShown {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, byName)
	return all
}

func byName(a, b description) int { return strings.Compare(a.Name, b.Name) }

func (v view) describeOne(u rule) (d description, isShown bool) {
	d = description{
		Name: u.name, ReadOnly: u.fixed, ConfigSource: fromDefault, ConfigType: u.kind, Synonyms: v.synonyms(u),
		IsSensitive: u.kind == typePassword || u.kind == typeUnknown,
	}
	if len(d.Synonyms) > 0 {
		d.ConfigSource = d.Synonyms[0].Source
	}
	if len(d.Synonyms) > 0 || !u.isOptional() {
		d.Value = protocol.String(v.text(u.name))
	}
	_, isOwn := v.own[u.name]
	switch {
	case v.of == resource{ofBroker, ""}, v.of.kind == ofClientMetrics, v.of.kind == ofTopic && u.isOptional():
		isShown = isOwn
	default:
		isShown = !u.idle || len(d.Synonyms) > 0
	}
	if isShown && (u.idle || v.of == resource{ofBroker, ""}) {
		d.Synonyms = d.Synonyms[:1]
	}
	if d.IsSensitive {
		d.Value = protocol.NullString{}
		for i := range d.Synonyms {
			d.Synonyms[i].Value = protocol.NullString{}
		}
	}
	return d, isShown
}

// compare asks a broker for the settings of these resources, and compares them with the model. refusal says why a resource has none.
func (l *layers) compare(broker int32, asked []resource, refusal func(resource) faults) {
	r, request := l.r, protocol.NewDescribeConfigsRequest()
	version := r.Version(request, 0, scenario.Latest)
	request.IncludeSynonyms, request.IncludeDocumentation = !r.OneIn(4), version >= 3 && r.OneIn(4)
	asked = distinct(asked)
	for _, of := range asked {
		request.Resources = append(request.Resources,
			protocol.DescribeConfigsResource{ResourceType: of.kind, ResourceName: of.name, ConfigurationKeys: l.drawKeys(of.kind)})
	}
	if r.OneIn(8) { // what is named twice is answered once
		request.Resources = append(request.Resources, request.Resources[0])
	}
	answer := scenario.Ask[*protocol.DescribeConfigsResponse](r.To(broker), request, version)
	scenario.Same(r, "the number of rows of DescribeConfigs", len(answer.Results), len(asked))
	for i, row := range answer.Results {
		of, wrong := asked[i], refusal(asked[i])
		scenario.Same(r, "the resource of a row of DescribeConfigs", resource{row.ResourceType, row.ResourceName}, of)
		if wrong.judge(r, "DescribeConfigs of "+of.String(), row.ErrorCode) {
			l.view(of, nameOf(broker)).compareRows(row.Configs, request, request.Resources[i].ConfigurationKeys, version)
		}
	}
}

func (of resource) String() string { return strconv.Itoa(int(of.kind)) + ":" + strconv.Quote(of.name) }

// drawKeys draws the names that DescribeConfigs asks for. None ask for all.
func (l *layers) drawKeys(kind int8) (names []string) {
	if len(l.rules[kind]) == 0 || !l.r.OneIn(4) {
		return nil
	}
	for _, u := range scenario.Some(l.r, l.rules[kind]) {
		names = append(names, u.name)
	}
	return append(names, "no.such.setting")
}

func (v view) compareRows(got []description, request *protocol.DescribeConfigsRequest, names []string, version int16) {
	want := slices.DeleteFunc(v.describe(), func(d description) bool { return names != nil && !slices.Contains(names, d.Name) })
	if names == nil && v.of.kind == ofBroker && v.of.name != "" { // a broker has more settings than the model knows
		got = slices.DeleteFunc(got, func(d description) bool { return v.rule(ofBroker, d.Name).name == "" })
	}
	slices.SortFunc(got, byName)
	what := "at broker " + v.broker + ", a setting of " + v.of.String()
	for i := range min(len(got), len(want)) {
		scenario.Same(v.r, what+" has its documentation", got[i].Documentation.Value != "", request.IncludeDocumentation)
		got[i].Documentation, want[i].ConfigType = protocol.NullString{}, since(version, 3, want[i].ConfigType, 0)
		if !request.IncludeSynonyms || len(want[i].Synonyms)+len(got[i].Synonyms) == 0 {
			want[i].Synonyms = got[i].Synonyms[:0]
		}
		scenario.Same(v.r, what, got[i], want[i])
	}
	scenario.Same(v.r, "the number of settings of "+v.of.String(), len(got), len(want))
}
