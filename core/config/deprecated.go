package config

// This file keeps former exported names compiling.

// Deprecated: Use InterBrokerMechanism.
const BetweenBrokers = InterBrokerMechanism

// Deprecated: Use DefaultDataDir.
const DefaultFolder = DefaultDataDir

// Deprecated: Use RandomPairs.
func Draw(choose func(name string, n int) int) []Pair { return RandomPairs(choose) }

// Deprecated: Use HasCrossConstraint.
func IsRelated(name string) bool { return HasCrossConstraint(name) }

// Deprecated: Use ResourceBroker.
const OfBroker = ResourceBroker

// Deprecated: Use ResourceBrokerLogger.
const OfBrokerLogger = ResourceBrokerLogger

// Deprecated: Use ResourceClientMetrics.
const OfClientMetrics = ResourceClientMetrics

// Deprecated: Use ResourceGroup.
const OfGroup = ResourceGroup

// Deprecated: Use ResourceTopic.
const OfTopic = ResourceTopic

// Deprecated: Use ValidValues.
func (r Rule) Takes() string { return r.ValidValues() }

// Deprecated: Use WithVoterCount.
func (s *Settings) AmongVoters(voters int) *Settings { return s.WithVoterCount(voters) }

// Deprecated: Use DataDir.
func (s *Settings) Folder() string { return s.DataDir() }

// Deprecated: Use HasOverride.
func (s *Settings) HasOwn(listener, name string) bool { return s.HasOverride(listener, name) }

// Deprecated: Use ControllerListeners.
func (s *Settings) Meeting() []Listener { return s.ControllerListeners() }

// Deprecated: Use ListenerValue.
func (s *Settings) Of(listener, name string) string { return s.ListenerValue(listener, name) }

// Deprecated: Use OverrideInt.
func (s *Settings) OwnInt(listener, name string) (n int, ok bool) {
	return s.OverrideInt(listener, name)
}

// Deprecated: Use MaxUnauthenticatedBytes.
func (s *Settings) StrangersBytesMax(listener string) int { return s.MaxUnauthenticatedBytes(listener) }

// Deprecated: Use OAuth.
func (s *Settings) Tokens(l Listener) (t OAuth, ok bool) { return s.OAuth(l) }

// Deprecated: Use ListValues.
func (s *Settings) Words(name string) []string { return s.ListValues(name) }

// Deprecated: Use ClampSizes.
func Settle(pairs []Pair) { ClampSizes(pairs) }

// Deprecated: Use Redact.
func Shown(of int8, name, value string) string { return Redact(of, name, value) }

// Deprecated: Use ControllerMechanism.
const ToControllers = ControllerMechanism

// Deprecated: Use OAuth.
type Tokens = OAuth

// Deprecated: Use Name.
func (t Type) Word() string { return t.Name() }

// Deprecated: Use WarnKafkaVariables.
func WarnOfKafkas(variables []string) Warning { return WarnKafkaVariables(variables) }

// Deprecated: Use IgnoredConfigs.
func WithoutEffect() []string { return IgnoredConfigs() }
