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

// The model tracks, in order of precedence, the dynamic configs of each topic, group and broker,
// the cluster-wide broker defaults, and the static configs. The effective value is the first of
// these that is set, or else the default.

// Kafka's config resource type codes.
const (
	resourceTopic         int8 = scenario.TopicSettings
	resourceBroker        int8 = scenario.BrokerSettings
	resourceLogger        int8 = 8
	resourceClientMetrics int8 = 16
	resourceGroup         int8 = scenario.GroupSettings
)

// The config source codes of DescribeConfigs.
const (
	sourceTopic          int8 = 1
	sourceDynamicBroker  int8 = 2
	sourceDynamicDefault int8 = 3
	sourceStatic         int8 = 4
	sourceDefault        int8 = 5
	sourceClientMetrics  int8 = 7
	sourceGroup          int8 = 8
)

// perIPOverrides is a list that Kafka declares as a string, whose default is empty and not null.
const perIPOverrides = "max.connections.per.ip.overrides"

// resource is a config resource. The broker resource with an empty name holds the cluster-wide
// defaults.
type resource struct {
	kind int8
	name string
}

// configValues holds the configs that are set on a resource.
type configValues map[string]string

type (
	synonym     = protocol.DescribeConfigsSynonym
	description = protocol.DescribeConfigsResourceResult
)

// configModel is the reference model of all configs.
type configModel struct {
	r       *scenario.Run
	specs   map[int8][]configSpec
	static  configValues // the static configs that were changed by restarts
	dynamic map[resource]configValues
}

func newConfigModel(r *scenario.Run) *configModel {
	l := &configModel{r: r, static: configValues{}, dynamic: map[resource]configValues{}}
	l.loadSpecs()
	return l
}

// loadSpecs builds the config specs, some of which depend on the static configs.
func (l *configModel) loadSpecs() {
	groups := groupSpecs(l.staticValue)
	l.specs = map[int8][]configSpec{
		resourceTopic: topicSpecs(), resourceGroup: groups, resourceClientMetrics: clientMetricsSpecs(),
		resourceBroker: slices.Concat(topicDefaultSpecs(), groupDefaultSpecs(groups), otherBrokerSpecs()),
	}
}

// staticValue returns the static value of a config, or defaultValue if it has none.
func (l *configModel) staticValue(name, defaultValue string) string {
	return cmp.Or(l.static[name], l.r.Setting(name), defaultValue)
}

// spec returns a config's spec. The spec of an unknown config has no name.
func (l *configModel) spec(kind int8, name string) configSpec {
	specs := l.specs[kind]
	for i := range specs { // by index to avoid copying specs on this hot path
		if specs[i].name == name {
			return specs[i]
		}
	}
	return configSpec{}
}

// brokerSynonyms returns the values of the named configs on a broker, in descending order of
// precedence.
func (l *configModel) brokerSynonyms(broker string, names ...string) (all []synonym) {
	for _, source := range []int8{sourceDynamicBroker, sourceDynamicDefault, sourceStatic, sourceDefault} {
		for _, name := range names {
			var value string
			var has bool
			switch source {
			case sourceDynamicBroker:
				value, has = l.dynamic[resource{resourceBroker, broker}][name]
				has = has && broker != ""
			case sourceDynamicDefault:
				value, has = l.dynamic[resource{resourceBroker, ""}][name]
			case sourceStatic:
				value = l.staticValue(name, "")
				has = value != ""
			default:
				u := l.spec(resourceBroker, name)
				value, has = u.defaultValue, u.defaultValue != "" || name == perIPOverrides || strings.HasSuffix(name, ".assignment.tags")
			}
			if has {
				all = append(all, synonym{Name: name, Value: protocol.String(value), Source: source})
			}
		}
	}
	return all
}

// configView is a resource and its own values as seen from one broker. The broker "" has no
// per-broker configs.
type configView struct {
	*configModel
	resource resource
	own      configValues
	broker   string
	replicas int // of a topic
}

func (l *configModel) view(of resource, broker string) configView {
	v := configView{l, of, l.dynamic[of], broker, 0}
	if of.kind == resourceTopic && l.r.Partition(of.name, 0) != nil {
		v.replicas = len(l.r.Partition(of.name, 0).Replicas)
	}
	return v
}

func brokerName(broker int32) string { return strconv.Itoa(int(broker)) }

// synonyms returns the sources of a config's value in order of precedence. The first one is in
// effect.
func (v configView) synonyms(u configSpec) []synonym {
	all := v.sources(u)
	// An unset min.insync.replicas means 2 for three replicas, which three brokers give by default.
	isUnsetOnThreeBrokers := v.resource.kind == resourceBroker && len(all) == 1 && len(v.r.Brokers()) >= 3
	if u.name == "min.insync.replicas" && (v.replicas >= 3 || isUnsetOnThreeBrokers) {
		all[len(all)-1].Value = protocol.String("2")
	}
	return all
}

// sources is synonyms with the defaults of a single broker.
func (v configView) sources(u configSpec) (all []synonym) {
	if v.resource.kind == resourceBroker {
		return v.brokerSynonyms(v.resource.name, u.name)
	}
	if value, has := v.own[u.name]; has {
		source := map[int8]int8{resourceTopic: sourceTopic, resourceGroup: sourceGroup, resourceClientMetrics: sourceClientMetrics}[v.resource.kind]
		all = append(all, synonym{Name: u.name, Value: protocol.String(value), Source: source})
	}
	if v.resource.kind == resourceGroup && len(u.fallbacks) == 0 {
		all = append(all, synonym{Name: u.name, Value: protocol.String(u.defaultValue), Source: sourceDefault})
	}
	return append(all, v.brokerSynonyms(v.broker, u.fallbacks...)...)
}

// value returns the effective value of a config.
func (v configView) value(name string) string {
	u := v.spec(v.resource.kind, name)
	all := v.synonyms(u)
	switch {
	case len(all) == 0:
		return u.defaultValue
	case all[0].Name != name && millisecondsOf(all[0].Name) > 1:
		return strconv.FormatInt(toNumber(all[0].Value.Value)*millisecondsOf(all[0].Name), 10)
	}
	return all[0].Value.Value
}

func (v configView) number(name string) int64 { return toNumber(v.value(name)) }

// bounded returns the effective value of a numeric group config, clamped to the broker's current
// bounds.
func (v configView) bounded(name string) int64 {
	good := v.spec(resourceGroup, name).valid
	return min(max(v.number(name), toNumber(good[0])), toNumber(good[1]))
}

// sessionExceedsHeartbeat reports whether the session timeout of a group type exceeds its heartbeat
// interval.
func (v configView) sessionExceedsHeartbeat(kind string) bool {
	return v.bounded(kind+".session.timeout.ms") > v.bounded(kind+".heartbeat.interval.ms")
}

func (v configView) hasCrossedLags() bool {
	return v.number("min.compaction.lag.ms") > v.number("max.compaction.lag.ms")
}

// isInconsistent reports whether changing the resource to its own values would make configs
// contradict each other.
func (v configView) isInconsistent() bool {
	before := v.dynamic[v.resource]
	switch v.resource.kind {
	case resourceTopic:
		const minLag, maxLag = "min.compaction.lag.ms", "max.compaction.lag.ms"
		return (before[minLag] != v.own[minLag] || before[maxLag] != v.own[maxLag]) && v.hasCrossedLags()
	case resourceGroup:
		return !maps.Equal(before, v.own) && count(groupKinds(), v.sessionExceedsHeartbeat) < len(groupKinds())
	}
	return false
}

// describe returns the expected DescribeConfigs entries for the modeled configs, sorted by name.
func (v configView) describe() (all []description) {
	for _, u := range v.specs[v.resource.kind] {
		if d, isShown := v.describeOne(u); isShown {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, byName)
	return all
}

func byName(a, b description) int { return strings.Compare(a.Name, b.Name) }

func (v configView) describeOne(u configSpec) (d description, isShown bool) {
	d = description{
		Name: u.name, ReadOnly: u.isReadOnly, ConfigSource: sourceDefault, ConfigType: u.kind, Synonyms: v.synonyms(u),
		IsSensitive: u.kind == typePassword || u.kind == typeUnknown,
	}
	if u.name == perIPOverrides {
		d.ConfigType = typeString
	}
	if len(d.Synonyms) > 0 {
		d.ConfigSource = d.Synonyms[0].Source
	}
	if len(d.Synonyms) > 0 || !u.isOptional() {
		d.Value = protocol.String(v.value(u.name))
	}
	_, isOwn := v.own[u.name]
	switch {
	case v.resource == resource{resourceBroker, ""}, v.resource.kind == resourceClientMetrics, v.resource.kind == resourceTopic && u.isOptional():
		isShown = isOwn
	default:
		isShown = !u.hasNoEffect || len(d.Synonyms) > 0 || u.kind != typeUnknown && !strings.HasPrefix(u.name, "listener.name.")
	}
	if isShown && len(d.Synonyms) > 0 && (u.hasNoEffect && d.ConfigSource != sourceStatic || v.resource == resource{resourceBroker, ""}) {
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

// compare describes the resources' configs on a broker and compares them with the model. Its
// callback returns the errors expected for a resource that cannot be described.
func (l *configModel) compare(broker int32, requested []resource, rejection func(resource) expectedErrors) {
	r, request := l.r, protocol.NewDescribeConfigsRequest()
	version := r.Version(request, 0, scenario.Latest)
	request.IncludeSynonyms, request.IncludeDocumentation = !r.OneIn(4), version >= 3 && r.OneIn(4)
	requested = distinct(requested)
	for _, of := range requested {
		request.Resources = append(request.Resources,
			protocol.DescribeConfigsResource{ResourceType: of.kind, ResourceName: of.name, ConfigurationKeys: l.chooseKeys(of.kind)})
	}
	if r.OneIn(8) { // a duplicate resource gets a single result
		request.Resources = append(request.Resources, request.Resources[0])
	}
	response := scenario.Call[*protocol.DescribeConfigsResponse](r.To(broker), request, version)
	scenario.Same(r, "number of DescribeConfigs results", len(response.Results), len(requested))
	for i, row := range response.Results {
		of, errs := requested[i], rejection(requested[i])
		scenario.Same(r, "resource of a DescribeConfigs result", resource{row.ResourceType, row.ResourceName}, of)
		if errs.check(r, "DescribeConfigs of "+of.String(), row.ErrorCode) {
			l.view(of, brokerName(broker)).compareConfigs(row.Configs, request, request.Resources[i].ConfigurationKeys, version)
		}
	}
}

func (of resource) String() string { return strconv.Itoa(int(of.kind)) + ":" + strconv.Quote(of.name) }

// chooseKeys chooses the config names for a DescribeConfigs request. An empty list requests all
// configs.
func (l *configModel) chooseKeys(kind int8) (names []string) {
	if len(l.specs[kind]) == 0 || !l.r.OneIn(4) {
		return nil
	}
	for _, u := range scenario.Some(l.r, l.specs[kind]) {
		names = append(names, u.name)
	}
	return append(names, "no.such.setting")
}

func (v configView) compareConfigs(got []description, request *protocol.DescribeConfigsRequest, names []string, version int16) {
	want := slices.DeleteFunc(v.describe(), func(d description) bool { return names != nil && !slices.Contains(names, d.Name) })
	// a broker has more configs than the model covers
	if names == nil && v.resource.kind == resourceBroker && v.resource.name != "" {
		got = slices.DeleteFunc(got, func(d description) bool { return v.spec(resourceBroker, d.Name).name == "" })
	}
	slices.SortFunc(got, byName)
	what := "on broker " + v.broker + ", a config of " + v.resource.String()
	for i := range min(len(got), len(want)) {
		scenario.Same(v.r, what+" has documentation", got[i].Documentation.Value != "", request.IncludeDocumentation)
		got[i].Documentation, want[i].ConfigType = protocol.NullString{}, sinceVersion(version, 3, want[i].ConfigType, 0)
		if !request.IncludeSynonyms || len(want[i].Synonyms)+len(got[i].Synonyms) == 0 {
			want[i].Synonyms = got[i].Synonyms[:0]
		}
		scenario.Same(v.r, what, got[i], want[i])
	}
	scenario.Same(v.r, "number of configs of "+v.resource.String(), len(got), len(want))
}
