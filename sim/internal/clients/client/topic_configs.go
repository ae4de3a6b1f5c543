package client

import "slices"

// TopicConfigs tracks the topic configs that clients change, across all clients. A config's value
// is unknown after concurrent changes or a change without a response, until a later change
// completes while no other is outstanding.
type TopicConfigs struct{ configs []ConfigState }

// ConfigState is what is known of one config of one topic.
type ConfigState struct {
	Topic, Name, Value string
	Changes            int  // number of changes started
	inFlight           int  // changes without a response so far
	Known              bool // Value is in effect
}

// Get returns the state of a config, adding it if necessary. The pointer is valid until the next
// call.
func (s *TopicConfigs) Get(topic, name string) *ConfigState {
	at := slices.IndexFunc(s.configs, func(r ConfigState) bool { return r.Topic == topic && r.Name == name })
	if at < 0 {
		at = len(s.configs)
		s.configs = append(s.configs, ConfigState{Topic: topic, Name: name})
	}
	return &s.configs[at]
}

// BeginChange records the start of a change. The caller calls end when the change completes.
func (s *TopicConfigs) BeginChange(topic, name, value string) (end func(done bool)) {
	r := s.Get(topic, name)
	r.Changes++
	r.inFlight++
	r.Known = false
	mine := r.Changes
	return func(done bool) {
		r := s.Get(topic, name)
		r.inFlight--
		r.Known, r.Value = done && r.Changes == mine && r.inFlight == 0, value
	}
}

// Snapshot returns a copy of the state of every config.
func (s *TopicConfigs) Snapshot() []ConfigState { return slices.Clone(s.configs) }
