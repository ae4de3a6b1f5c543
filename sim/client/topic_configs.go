package client

import "slices"

// TopicConfigs is what all clients together know of topics' settings that they change. Of one that several change at once, or whose change
// had no answer, nothing is known until it is changed alone.
type TopicConfigs struct{ configs []ConfigState }

// ConfigState is what is known of one config of one topic.
type ConfigState struct {
	Topic, Name, Value string
	Changes            int  // that were ever begun
	inFlight           int  // that had no answer
	Known              bool // value is in force
}

// Get returns the state of a config, adding it if necessary. The pointer is valid until the next call.
func (s *TopicConfigs) Get(topic, name string) *ConfigState {
	at := slices.IndexFunc(s.configs, func(r ConfigState) bool { return r.Topic == topic && r.Name == name })
	if at < 0 {
		at = len(s.configs)
		s.configs = append(s.configs, ConfigState{Topic: topic, Name: name})
	}
	return &s.configs[at]
}

// BeginChange notes that a change is asked for, and returns what notes its end.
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
