package state

import (
	"encoding/json"
	"errors"
)

// setting is the config or the mode of a subject or a context.
type setting struct {
	fields    fields
	otherKeys []string
}

// settings are the configs or the modes, by subject.
type settings struct {
	index[string, setting]
	keyType string
}

// settingBytes is the memory of a setting with short values.
const settingBytes = 512

// sizeOfSetting is the same for all levels and modes, so that a full registry can change those.
func sizeOfSetting(subject string, f fields) int {
	bytes := 0
	for _, value := range f {
		bytes += len(value)
	}
	return len(subject) + (1+bytes/settingBytes)*settingBytes
}

func (x *settings) apply(subject string, r Record) error {
	if r.Value == nil {
		x.delete(subject)
		return nil
	}
	var f fields
	if err := json.Unmarshal(r.Value, &f); err != nil || f == nil {
		return errors.New("its value is not a JSON object")
	}
	otherKeys := withKey(x.at(subject).otherKeys, r.Key, subjectKey(x.keyType, subject))
	x.set(subject, setting{f, otherKeys}, sizeOfSetting(subject, f))
	return nil
}

// scopes returns the subjects whose settings apply to a subject, nearest first.
func scopes(subject string) []string {
	return []string{subject, string(ContextOf(subject)), string(globalContext)}
}

// inherited returns the fields of the nearest scope that sets a field.
func (x *settings) inherited(subject, name string) fields {
	for _, scope := range scopes(subject) {
		if f := x.at(scope).fields; f.nonEmpty(name) != nil {
			return f
		}
	}
	return nil
}

// text returns the value of a string field that applies to a subject, or "".
func (x *settings) text(subject, name string) string { return x.inherited(subject, name).text(name) }

// isDefined reports whether a subject has its own setting. The top-level scopes have a default one.
func (x *settings) isDefined(subject string) bool {
	return x.has(subject) || subject == Global || Context(subject) == globalContext
}

func (x *settings) record(subject string, f fields) Record {
	return Record{subjectKey(x.keyType, subject), marshal(f)}
}

func (x *settings) tombstones(subject string) []Record {
	if old, found := x.get(subject); found {
		return tombstones(subjectKey(x.keyType, subject), old.otherKeys)
	}
	return nil
}

// putSetting returns the record that replaces a setting.
func (s *State) putSetting(x *settings, subject string, f fields) ([]Record, error) {
	if err := checkScope(subject); err != nil {
		return nil, err
	}
	growth := sizeOfSetting(subject, f)
	if x.isDefined(subject) {
		growth -= sizeOfSetting(subject, x.at(subject).fields)
	}
	return []Record{x.record(subject, f)}, s.checkRoom(growth)
}
