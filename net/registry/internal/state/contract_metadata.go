package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The metadata properties that the registry interprets.
const (
	versionProperty  = "confluent:version"  // kept equal to the number of the version
	reservedProperty = "confluent:reserved" // field names, separated by commas
)

type metadata struct {
	Tags       map[string][]string `json:"tags,omitempty"`
	Properties textMap             `json:"properties,omitempty"`
	Sensitive  []string            `json:"sensitive,omitempty"`
}

// textMap is a map of strings that, like Confluent's, also accepts numbers and booleans.
type textMap map[string]string

func (m *textMap) UnmarshalJSON(data []byte) error {
	var f fields
	if err := json.Unmarshal(data, &f); err != nil {
		return err
	}
	*m = textMap{}
	for name, value := range f {
		switch {
		case isNull(value):
		case value[0] == '{' || value[0] == '[':
			return fmt.Errorf("the value of %.100q is not a string", name)
		case value[0] == '"':
			(*m)[name] = f.text(name)
		default:
			(*m)[name] = string(value)
		}
	}
	return nil
}

func (m textMap) words() (words []string) {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		words = append(words, name, m[name])
	}
	return words
}

func decodeMetadata(value json.RawMessage) (m metadata, err error) {
	if isNull(value) {
		return m, nil
	}
	err = json.Unmarshal(value, &m)
	for path, tags := range m.Tags {
		m.Tags[path] = append([]string{}, sortedSet(tags)...)
	}
	m.Sensitive = sortedSet(m.Sensitive)
	return m, err
}

func canonicalMetadata(value json.RawMessage) (json.RawMessage, error) {
	if isNull(value) {
		return nil, nil
	}
	m, err := decodeMetadata(value)
	if err != nil {
		return nil, Errorf(BadRequest, "Invalid metadata: %.300v", err)
	}
	return marshal(m), nil
}

// metadata returns a copy of what is readable of the metadata.
func (c Contract) metadata() metadata {
	m, _ := decodeMetadata(c.Metadata)
	return m
}

// Property returns a metadata property, or "" if it is missing.
func (c Contract) Property(name string) string { return c.metadata().Properties[name] }

// withVersion sets the version property, or removes it if the number is 0.
func (c Contract) withVersion(number int32) Contract {
	m := c.metadata().overlay(metadata{Properties: textMap{versionProperty: strconv.Itoa(int(number))}})
	if number == 0 {
		delete(m.Properties, versionProperty)
	}
	c.Metadata = marshal(m)
	return c.withoutEmptyParts()
}

// reservedFields returns the sorted names of the reserved property.
func (c Contract) reservedFields() (names []string) {
	for name := range strings.SplitSeq(c.Property(reservedProperty), ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

func (m metadata) overlay(top metadata) metadata {
	merged := metadata{map[string][]string{}, textMap{}, sortedSet(slices.Concat(m.Sensitive, top.Sensitive))}
	for _, layer := range []metadata{m, top} {
		maps.Copy(merged.Tags, layer.Tags)
		maps.Copy(merged.Properties, layer.Properties)
	}
	return merged
}

// words returns the strings that a GUID covers.
func (m metadata) words() (words []string) {
	for _, path := range slices.Sorted(maps.Keys(m.Tags)) {
		words = append(append(words, path), m.Tags[path]...)
	}
	return slices.Concat(words, m.Properties.words(), m.Sensitive)
}

// LatestWithProperties returns the last selected version that has all the metadata properties.
func (s *State) LatestWithProperties(subject string, wanted map[string]string, d Deletion) (*Version, error) {
	versions, err := s.Versions(subject, d)
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(versions) {
		properties, hasAll := v.metadata().Properties, v.Metadata != nil
		for name, want := range wanted {
			got, found := properties[name]
			hasAll = hasAll && found && got == want
		}
		if hasAll {
			return v, nil
		}
	}
	return nil, errSchemaNotFound
}
