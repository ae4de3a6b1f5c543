package state

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strconv"
)

// Contract is the data contract of a schema. The registry stores it, and serializers run its rules.
// In a stored schema, an empty part is nil. In a proposal, a nil part is inherited from the latest
// version, and an empty object is not.
type Contract struct {
	Metadata, RuleSet json.RawMessage
}

// Canonical validates the contract of a request, and returns it in the form to store.
func (c Contract) Canonical() (_ Contract, err error) {
	if c.Metadata, err = canonicalMetadata(c.Metadata); err != nil {
		return c, err
	}
	c.RuleSet, err = canonicalRuleSet(c.RuleSet)
	return c, err
}

func (c Contract) isZero() bool { return c.Metadata == nil && c.RuleSet == nil }

func (c Contract) withoutEmptyParts() Contract {
	for _, part := range []*json.RawMessage{&c.Metadata, &c.RuleSet} {
		if len(*part) == 0 || string(*part) == "{}" {
			*part = nil
		}
	}
	return c
}

// encoded returns the same bytes for equal contracts, however their registries formatted them.
func (c Contract) encoded() []byte { return marshal([]any{c.metadata(), c.ruleSet()}) }

func (c Contract) equal(other Contract) bool {
	isSameText := bytes.Equal(c.Metadata, other.Metadata) && bytes.Equal(c.RuleSet, other.RuleSet)
	return isSameText || bytes.Equal(c.encoded(), other.encoded())
}

// overlay returns c with the tags, properties and rules of top, which replace those of the same name.
func (c Contract) overlay(top Contract) Contract {
	switch {
	case c.Metadata == nil:
		c.Metadata = top.Metadata
	case top.Metadata != nil:
		c.Metadata = marshal(c.metadata().overlay(top.metadata()))
	}
	switch {
	case c.RuleSet == nil:
		c.RuleSet = top.RuleSet
	case top.RuleSet != nil:
		c.RuleSet = marshal(c.ruleSet().overlay(top.ruleSet()))
	}
	return c.withoutEmptyParts()
}

// hash writes what a contract adds to a GUID in Confluent's registry.
func (c Contract) hash(w io.Writer) {
	var words []string
	if c.Metadata != nil {
		words = slices.Concat([]string{"\x01"}, c.metadata().words())
	}
	if c.RuleSet != nil {
		words = slices.Concat(words, []string{"\x01"}, c.ruleSet().words())
	}
	for _, word := range words {
		_, _ = io.WriteString(w, word) // a hash does not fail
	}
}

// match compares a proposed contract with a version's. Either may omit the version property.
func (c Contract) match(v *Version) match {
	if c.equal(v.Contract) {
		return identical
	}
	wanted, actual := c.Property(versionProperty), cmp.Or(v.Property(versionProperty), strconv.Itoa(int(v.Number)))
	if (wanted == "" || wanted == actual) && c.withVersion(0).equal(v.withVersion(0)) {
		return equivalent
	}
	return different
}

// effectiveContract returns the contract that a new version gets: the proposed or inherited one,
// between the config's defaults and overrides.
func (s *State) effectiveContract(p Proposal) Contract {
	c := p.Contract
	if latest := s.latest(p.Subject); latest != nil {
		if c.Metadata == nil {
			c.Metadata = latest.Metadata
		}
		if c.RuleSet == nil {
			c.RuleSet = latest.RuleSet
		}
	}
	defaults, overrides := s.configuredContracts(p.Subject)
	return defaults.overlay(c).overlay(overrides)
}

// configuredContracts returns the defaults and overrides. Unlike other configs, and as in Confluent's
// registry, they come only from the nearest scope that has any config.
func (s *State) configuredContracts(subject string) (defaults, overrides Contract) {
	f := s.nearestConfig(subject)
	return Contract{f.nonEmpty(defaultMetadataField), f.nonEmpty(defaultRuleSetField)},
		Contract{f.nonEmpty(overrideMetadataField), f.nonEmpty(overrideRuleSetField)}
}

func isNull(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
