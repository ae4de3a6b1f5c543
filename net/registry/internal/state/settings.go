package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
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

// The modes.
const (
	modeReadWrite = "READWRITE"
	modeReadOnly  = "READONLY"
	// modeOverride, as the global mode, makes subjects with a mode of their own read-only too.
	modeOverride = "READONLY_OVERRIDE"
	ModeImport   = "IMPORT"
)

// The fields of configs and modes.
const (
	levelField     = "compatibilityLevel"
	normalizeField = "normalize"
	modeField      = "mode"
)

// UnsupportedConfigs are the fields of Confluent's configs that would change how schemas are
// registered.
var UnsupportedConfigs = []string{
	"alias", "aliasForDeks", "compatibilityGroup", "compatibilityPolicy",
	"defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet",
}

// setting is the config or the mode of a subject.
type setting struct {
	fields    fields
	otherKeys []string
}

func (s setting) text(name string) (text string) {
	_ = json.Unmarshal(s.fields[name], &text) // a missing field has no value
	return text
}

func applySetting(settings map[string]setting, k key, r Record) error {
	subject := k.subject()
	if r.Value == nil {
		delete(settings, subject)
		return nil
	}
	var f fields
	if err := json.Unmarshal(r.Value, &f); err != nil || f == nil {
		return errors.New("its value is not a JSON object")
	}
	settings[subject] = setting{f, withKey(settings[subject].otherKeys, r.Key, subjectKey(k.Type, subject))}
	return nil
}

func (s *State) level(subject string) string {
	return cmp.Or(s.configs[subject].text(levelField), s.configs[Global].text(levelField), levelBackward)
}

// normalizes reports whether a config asks to normalize the schemas of a subject.
func (s *State) normalizes(subject string) bool {
	for _, of := range []string{subject, Global} {
		if value := string(s.configs[of].fields[normalizeField]); value == "true" || value == "false" {
			return value == "true"
		}
	}
	return false
}

// Config returns the fields of a subject's config, always with the effective level.
func (s *State) Config(subject string, defaultsToGlobal bool) (map[string]json.RawMessage, error) {
	config, found := s.configs[subject]
	switch {
	case found || subject == Global:
	case defaultsToGlobal:
		config = s.configs[Global]
	default:
		return nil, Errorf(ConfigNotFound, "Subject '%s' does not have subject-level compatibility configured", subject)
	}
	all := fields{levelField: marshal(s.level(subject))}
	for name, value := range config.fields {
		if name != levelField && (name == normalizeField || slices.Contains(UnsupportedConfigs, name)) && !IsEmpty(value) {
			all[name] = value
		}
	}
	return all, nil
}

// SetConfig changes the level unless it is "", and normalize unless it is nil.
func (s *State) SetConfig(subject, level string, normalize *bool) ([]Record, error) {
	if !slices.Contains(levels, level) && (level != "" || normalize == nil) {
		return nil, Errorf(InvalidLevel, "Invalid compatibility level. Valid values are none, backward, forward, full, "+
			"backward_transitive, forward_transitive, and full_transitive")
	}
	if err := s.checkWritable(subject); err != nil {
		return nil, err
	}
	config := fields{}
	maps.Copy(config, s.configs[subject].fields)
	if level != "" {
		config[levelField] = marshal(level)
	}
	if normalize != nil {
		config[normalizeField] = marshal(*normalize)
	}
	return []Record{{subjectKey(keyConfig, subject), marshal(config)}}, nil
}

// DeleteConfig makes a subject inherit the global config, or resets that.
func (s *State) DeleteConfig(subject string) ([]Record, error) {
	if _, found := s.configs[subject]; !found && subject != Global {
		return nil, subjectNotFound(subject)
	}
	return deleteSetting(s.configs, keyConfig, subject), s.checkWritable(subject)
}

func deleteSetting(settings map[string]setting, keyType, subject string) []Record {
	if old, found := settings[subject]; found {
		return tombstones(subjectKey(keyType, subject), old.otherKeys)
	}
	return nil
}

// mode returns the mode that applies to a subject.
func (s *State) mode(subject string) string {
	global := s.modes[Global].text(modeField)
	if global == modeOverride {
		return global
	}
	return cmp.Or(s.modes[subject].text(modeField), global, modeReadWrite)
}

// Mode returns the mode of a subject.
func (s *State) Mode(subject string, defaultsToGlobal bool) (string, error) {
	if _, found := s.modes[subject]; !found && subject != Global && !defaultsToGlobal {
		return "", Errorf(ModeNotFound, "Subject '%s' does not have subject-level mode configured", subject)
	}
	return s.mode(subject), nil
}

// SetMode changes the mode of a subject. Unless it is forced, an import needs an empty destination.
func (s *State) SetMode(subject, mode string, isForced bool) ([]Record, error) {
	if !slices.Contains([]string{modeReadWrite, modeReadOnly, modeOverride, ModeImport}, mode) {
		return nil, Errorf(InvalidMode, "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE and IMPORT.")
	}
	if mode == ModeImport && s.mode(subject) != ModeImport && !isForced {
		if live := s.Subjects(Live); subject == Global && len(live) > 0 || slices.Contains(live, subject) {
			return nil, Errorf(NotPermitted, "Cannot import since found existing subjects")
		}
	}
	return []Record{{subjectKey(keyMode, subject), marshal(fields{modeField: marshal(mode)})}}, nil
}

// DeleteMode makes a subject inherit the global mode, or resets that.
func (s *State) DeleteMode(subject string) ([]Record, error) {
	if _, found := s.modes[subject]; !found && subject != Global {
		return nil, subjectNotFound(subject)
	}
	return deleteSetting(s.modes, keyMode, subject), nil
}

func (s *State) checkWritable(subject string) error {
	if mode := s.mode(subject); mode != modeReadWrite && mode != ModeImport {
		return Errorf(NotPermitted, "Subject %s is in read-only mode", cmp.Or(subject, "null"))
	}
	return nil
}
