package state

import (
	"cmp"
	"slices"
)

// The modes.
const (
	modeReadWrite = "READWRITE"
	modeReadOnly  = "READONLY"
	// modeOverride, as the mode of a context, makes subjects with a mode of their own read-only too.
	modeOverride = "READONLY_OVERRIDE"
	ModeImport   = "IMPORT"
)

const modeField = "mode"

// mode returns the mode that applies to a subject.
func (s *State) mode(subject string) string {
	for _, scope := range append(scopes(subject), Global) {
		if s.modes.at(scope).fields.text(modeField) == modeOverride {
			return modeOverride
		}
	}
	return cmp.Or(s.modes.text(subject, modeField), modeReadWrite)
}

// Mode returns the mode of a subject.
func (s *State) Mode(subject string, defaultsToGlobal bool) (string, error) {
	if !s.modes.isDefined(subject) && !defaultsToGlobal {
		return "", Errorf(ModeNotFound, "Subject '%s' does not have subject-level mode configured", subject)
	}
	return s.mode(subject), nil
}

// SetMode changes the mode of a subject. Unless it is forced, an import needs an empty destination.
func (s *State) SetMode(subject, mode string, isForced bool) ([]Record, error) {
	if !slices.Contains([]string{modeReadWrite, modeReadOnly, modeOverride, ModeImport}, mode) {
		return nil, Errorf(InvalidMode, "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE and IMPORT.")
	}
	if mode == ModeImport && s.mode(subject) != ModeImport && !isForced && s.hasSubjects(subject, Live) {
		return nil, Errorf(NotPermitted, "Cannot import since found existing subjects")
	}
	return s.putSetting(&s.modes, subject, fields{modeField: marshal(mode)})
}

// DeleteMode makes a subject or a context inherit its mode. A recursive deletion includes the subjects
// of a context.
func (s *State) DeleteMode(subject string, isRecursive bool) ([]Record, error) {
	records := s.modes.tombstones(subject)
	switch {
	case isRecursive && IsContext(subject):
		for other := range s.modes.all {
			if other != subject && ContextOf(other) == Context(subject) {
				records = append(records, s.modes.tombstones(other)...)
			}
		}
	case !s.modes.isDefined(subject):
		return nil, subjectNotFound(subject)
	}
	return records, nil
}

func (s *State) checkWritable(subject string) error {
	if mode := s.mode(subject); mode != modeReadWrite && mode != ModeImport {
		return Errorf(NotPermitted, "Subject %s is in read-only mode", cmp.Or(subject, "null"))
	}
	return nil
}
