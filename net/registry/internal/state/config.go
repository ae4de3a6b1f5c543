package state

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The compatibility levels.
const (
	levelNone     = "NONE"
	levelBackward = "BACKWARD"
	levelForward  = "FORWARD"
	levelFull     = "FULL"

	transitiveSuffix = "_TRANSITIVE"
)

var levels = []string{
	levelNone, levelBackward, levelForward, levelFull,
	levelBackward + transitiveSuffix, levelForward + transitiveSuffix, levelFull + transitiveSuffix,
}

var errInvalidLevel = Errorf(InvalidLevel, "Invalid compatibility level. Valid values are none, backward, forward, full, "+
	"backward_transitive, forward_transitive, and full_transitive")

// The fields of a config.
const (
	levelField            = "compatibilityLevel"
	requestLevelField     = "compatibility" // the level's name in an update
	groupField            = "compatibilityGroup"
	policyField           = "compatibilityPolicy"
	aliasField            = "alias"
	normalizeField        = "normalize"
	validateSchemasField  = "validateNewSchemas"
	validateFieldsField   = "validateFields"
	defaultMetadataField  = "defaultMetadata"
	overrideMetadataField = "overrideMetadata"
	defaultRuleSetField   = "defaultRuleSet"
	overrideRuleSetField  = "overrideRuleSet"
)

// configFields has the function that validates each field of an update, or nil if the field is only
// served after a takeover.
var configFields = map[string]func(json.RawMessage) (json.RawMessage, error){
	requestLevelField:     canonicalLevel,
	groupField:            canonicalValue[string],
	aliasField:            canonicalValue[string],
	normalizeField:        canonicalValue[bool],
	validateSchemasField:  canonicalValue[bool],
	validateFieldsField:   canonicalValue[bool],
	defaultMetadataField:  canonicalMetadata,
	overrideMetadataField: canonicalMetadata,
	defaultRuleSetField:   canonicalRuleSet,
	overrideRuleSetField:  canonicalRuleSet,
	policyField:           nil,
	"aliasForDeks":        nil,
}

func canonicalValue[T any](value json.RawMessage) (json.RawMessage, error) {
	var decoded T
	if err := json.Unmarshal(value, &decoded); err != nil {
		return nil, Errorf(BadRequest, "Invalid request body: %v", err)
	}
	return marshal(decoded), nil
}

func canonicalLevel(value json.RawMessage) (json.RawMessage, error) {
	var level string
	if json.Unmarshal(value, &level) != nil || !slices.Contains(levels, strings.ToUpper(level)) {
		return nil, errInvalidLevel
	}
	return marshal(strings.ToUpper(level)), nil
}

// ConfigUpdate has the fields to change in a config. A nil value removes its field.
type ConfigUpdate map[string]json.RawMessage

// ParseConfigUpdate validates the body of a request. It ignores unknown fields, and an empty level.
func ParseConfigUpdate(body map[string]json.RawMessage) (update ConfigUpdate, err error) {
	update = ConfigUpdate{}
	for given, value := range body {
		for name, canonical := range configFields {
			switch {
			case !strings.EqualFold(given, name), name == requestLevelField && IsEmpty(value):
			case IsEmpty(value):
				update[name] = nil
			case canonical == nil:
				return nil, Errorf(NotPermitted, "The field %s is not supported", name)
			default:
				if update[name], err = canonical(value); err != nil {
					return nil, err
				}
			}
		}
	}
	if len(update) == 0 {
		return nil, errInvalidLevel
	}
	return update, nil
}

// AliasTarget returns the subject for which a subject stands after the update, or itself if the update
// sets no alias.
func (u ConfigUpdate) AliasTarget(subject string) string {
	if alias := fields(u).text(aliasField); alias != "" && !IsContext(subject) {
		return ContextOf(subject).Qualify(alias)
	}
	return subject
}

// ResolveAlias returns the subject for which a subject stands, which is usually itself. An alias of an
// alias is not followed.
func (s *State) ResolveAlias(subject string) string {
	return ConfigUpdate(s.configs.at(subject).fields).AliasTarget(subject)
}

// Aliases yields each alias with its target.
func (s *State) Aliases(yield func(alias, target string) bool) {
	for subject := range s.configs.all {
		if target := s.ResolveAlias(subject); target != subject && !yield(subject, target) {
			return
		}
	}
}

func (s *State) level(subject string) string {
	return cmp.Or(s.configs.text(subject, levelField), levelBackward)
}

// LacksDefaultLevel reports whether there are subjects, but no record sets their default level.
func (s *State) LacksDefaultLevel() bool {
	return s.configs.text(Global, levelField) == "" && s.hasSubjects(Global, Live)
}

// isConfigured reports whether a boolean config applies to a subject with this value.
func (s *State) isConfigured(subject, name string, value bool) bool {
	return string(s.configs.inherited(subject, name)[name]) == strconv.FormatBool(value)
}

func (s *State) nearestConfig(subject string) fields {
	for _, scope := range scopes(subject) {
		if config, found := s.configs.get(scope); found {
			return config.fields
		}
	}
	return nil
}

// Config returns the fields of a subject's config, always with the effective level.
func (s *State) Config(subject string, defaultsToGlobal bool) (map[string]json.RawMessage, error) {
	if !s.configs.isDefined(subject) && !defaultsToGlobal {
		return nil, Errorf(ConfigNotFound, "Subject '%s' does not have subject-level compatibility configured", subject)
	}
	all := fields{levelField: marshal(s.level(subject))}
	for name, value := range s.nearestConfig(subject) {
		if _, isKnown := configFields[name]; isKnown && !IsEmpty(value) {
			all[name] = value
		}
	}
	return all, nil
}

// SetConfig changes the fields of the update, and keeps the others.
func (s *State) SetConfig(subject string, update ConfigUpdate) ([]Record, error) {
	if err := s.checkWritable(subject); err != nil {
		return nil, err
	}
	if target := update.AliasTarget(subject); target != subject {
		if err := checkSubject(target); err != nil {
			return nil, err
		}
	}
	config := fields{}
	maps.Copy(config, s.configs.at(subject).fields)
	for name, value := range update {
		if name == requestLevelField {
			name = levelField
		}
		config[name] = value
		if value == nil {
			delete(config, name)
		}
	}
	return s.putSetting(&s.configs, subject, config)
}

// DeleteConfig makes a subject or a context inherit its config.
func (s *State) DeleteConfig(subject string) ([]Record, error) {
	if !s.configs.isDefined(subject) {
		return nil, subjectNotFound(subject)
	}
	return s.configs.tombstones(subject), s.checkWritable(subject)
}
