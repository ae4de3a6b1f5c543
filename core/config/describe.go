package config

import (
	"slices"
	"strconv"
)

// Description is one config in a DescribeConfigs response.
type Description struct {
	Name     string
	Value    string
	HasValue bool
	Source   DescribedSource
	Type     Type
	Meaning  string
	// IsSensitive hides the value whatever its type: a config provider supplied it, or it is a URL
	// with credentials.
	IsSensitive bool
	// Synonyms are the possible sources of the value, highest precedence first. The first one is in
	// effect.
	Synonyms []DescribedSynonym
}

// DescribedSynonym is one source of a config's value.
type DescribedSynonym struct {
	Name, Value string
	Source      DescribedSource
}

// DescribedSource is Kafka's ConfigSource.
type DescribedSource int8

// The supported config sources.
const (
	SourceTopic          DescribedSource = 1
	SourceDynamicBroker  DescribedSource = 2 // dynamic config of this broker
	SourceDynamicDefault DescribedSource = 3 // dynamic cluster-wide default
	SourceBroker         DescribedSource = 4 // static config
	SourceDefault        DescribedSource = 5
	SourceClientMetrics  DescribedSource = 7
	SourceGroup          DescribedSource = 8
)

// Describe describes the broker configs in table order, followed by their aliases.
func (s *Settings) Describe() []Description {
	all := make([]Description, len(brokerTable))
	for i, row := range brokerTable {
		e := &s.values[i]
		all[i] = Description{
			Name: row.Name, Value: e.text, HasValue: e.isExplicit || !row.hasNullDefault(), Type: row.Rule.Type, Meaning: row.Meaning,
			Synonyms: s.synonyms(Synonym{row.Name, 1}), Source: SourceDefault, IsSensitive: e.mayBeSecret(row),
		}
		if e.isExplicit {
			all[i].Source = all[i].Synonyms[0].Source
		} else if row.Name == minISRConfig {
			all[i].Synonyms[0].Value = e.text
		}
		if alias := all[i]; row.Alias != "" {
			alias.Name = row.Alias
			all = append(all, alias)
		}
	}
	return all
}

// Describe describes the topic's configs, sorted by name. Test-only configs are omitted unless they
// are set.
func (t TopicSettings) Describe() []Description {
	var all []Description
	for _, row := range topicTable {
		own, given := t.explicitValue(row)
		if row.isOptional() && !given {
			continue
		}
		e := entry{value: own}
		if !given {
			e = t.effective(row)
		}
		d := Description{
			Name: row.Name, Value: e.text, HasValue: true, Type: row.Rule.Type, Meaning: row.Meaning(), Source: SourceDefault,
			Synonyms: t.broker.synonyms(row.Broker...),
		}
		if given {
			d.Synonyms = append([]DescribedSynonym{{row.Name, own.text, SourceTopic}}, d.Synonyms...)
		}
		if len(d.Synonyms) > 0 {
			d.Source = d.Synonyms[0].Source
		}
		if row.Name == minISRConfig && t.defaultMinISR > 0 {
			d.Synonyms[len(d.Synonyms)-1].Value = strconv.Itoa(t.defaultMinISR)
		}
		all = append(all, d)
	}
	return all
}

// synonyms returns the values of the given broker configs by precedence: dynamic per-broker,
// dynamic cluster-wide, static, default.
func (s *Settings) synonyms(of ...Synonym) []DescribedSynonym {
	var own, all, given, defaults []DescribedSynonym
	for _, synonym := range of {
		i := rowIndex(synonym.Name)
		if e, ok := s.brokerLayer.at(i); ok {
			own = append(own, DescribedSynonym{synonym.Name, e.text, SourceDynamicBroker})
		}
		if e, ok := s.clusterLayer.at(i); ok {
			all = append(all, DescribedSynonym{synonym.Name, e.text, SourceDynamicDefault})
		}
		if e := &s.staticValues()[i]; e.isExplicit {
			given = append(given, DescribedSynonym{synonym.Name, e.text, SourceBroker})
		}
		if !brokerTable[i].hasNullDefault() {
			defaults = append(defaults, DescribedSynonym{synonym.Name, brokerTable[i].Default, SourceDefault})
		}
	}
	return slices.Concat(own, all, given, defaults)
}
