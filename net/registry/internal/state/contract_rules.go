package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

type ruleSet struct {
	Migration []rule `json:"migrationRules,omitempty"`
	Domain    []rule `json:"domainRules,omitempty"`
	Encoding  []rule `json:"encodingRules,omitempty"`
	EnableAt  string `json:"enableAt,omitempty"`
}

type rule struct {
	Name      string   `json:"name"`
	Doc       string   `json:"doc,omitempty"`
	Kind      string   `json:"kind"`
	Mode      string   `json:"mode"`
	Type      string   `json:"type"`
	Tags      []string `json:"tags,omitempty"`
	Params    textMap  `json:"params,omitempty"`
	Expr      string   `json:"expr,omitempty"`
	OnSuccess string   `json:"onSuccess,omitempty"`
	OnFailure string   `json:"onFailure,omitempty"`
	Disabled  bool     `json:"disabled"`
}

func decodeRuleSet(value json.RawMessage) (s ruleSet, err error) {
	if isNull(value) {
		return s, nil
	}
	err = json.Unmarshal(value, &s)
	for _, rules := range [][]rule{s.Migration, s.Domain, s.Encoding} {
		for i := range rules {
			r := &rules[i]
			r.Kind, r.Mode, r.Tags = cmp.Or(r.Kind, "TRANSFORM"), cmp.Or(r.Mode, "WRITEREAD"), sortedSet(r.Tags)
		}
	}
	return s, err
}

func canonicalRuleSet(value json.RawMessage) (json.RawMessage, error) {
	if isNull(value) {
		return nil, nil
	}
	s, err := decodeRuleSet(value)
	if err = cmp.Or(err, s.validate(), checkRuleLists(value)); err != nil {
		return nil, Errorf(InvalidRuleSet, "Invalid ruleSet: %.300v", err)
	}
	return marshal(s), nil
}

// checkRuleLists rejects an unknown list of rules. Dropping it could leave records unencrypted.
func checkRuleLists(value json.RawMessage) error {
	var f fields
	if err := json.Unmarshal(value, &f); err != nil {
		return err
	}
	for name, list := range f {
		if !slices.Contains([]string{"migrationRules", "domainRules", "encodingRules", "enableAt"}, name) && !IsEmpty(list) {
			return fmt.Errorf("unknown field %q", name)
		}
	}
	return nil
}

func (s ruleSet) all() []rule { return slices.Concat(s.Migration, s.Domain, s.Encoding) }

func (s ruleSet) validate() error {
	isUsed := map[string]bool{}
	for i, r := range s.all() {
		if isUsed[r.Name] {
			return fmt.Errorf("two rules are named %q", r.Name)
		}
		isUsed[r.Name] = true
		if err := r.validate(i < len(s.Migration)); err != nil {
			return fmt.Errorf("rule %.100q: %w", r.Name, err)
		}
	}
	return nil
}

var ruleName = regexp.MustCompile(`^[\pL_][\pL\p{Nd}_-]*$`)

func (r rule) validate(isMigration bool) error {
	modes := []string{"WRITE", "READ", "WRITEREAD"}
	if isMigration {
		modes = []string{"UPGRADE", "DOWNGRADE", "UPDOWN"}
	}
	switch bothWays := modes[2]; {
	case !ruleName.MatchString(r.Name):
		return errors.New("want a name of letters, digits, '_' and '-' that begins with a letter or '_'")
	case r.Type == "":
		return errors.New("the type is missing")
	case r.Kind != "TRANSFORM" && r.Kind != "CONDITION":
		return fmt.Errorf("kind: got %q, want TRANSFORM or CONDITION", r.Kind)
	case !slices.Contains(modes, r.Mode):
		return fmt.Errorf("mode: got %q, want one of %s", r.Mode, strings.Join(modes, ", "))
	case r.Mode != bothWays && strings.Contains(r.OnSuccess+r.OnFailure, ","):
		return fmt.Errorf("a pair of actions needs the mode %s", bothWays)
	}
	return nil
}

// ruleSet returns a copy of what is readable of the rule set.
func (c Contract) ruleSet() ruleSet {
	s, _ := decodeRuleSet(c.RuleSet)
	return s
}

// HasRule reports whether the contract has a rule of a type, such as ENCRYPT.
func (c Contract) HasRule(ruleType string) bool {
	return slices.ContainsFunc(c.ruleSet().all(), func(r rule) bool { return r.Type == ruleType })
}

func (s ruleSet) overlay(top ruleSet) ruleSet {
	merge := func(below, above []rule) []rule {
		isReplaced := map[string]bool{}
		for _, r := range above {
			isReplaced[r.Name] = true
		}
		return append(slices.DeleteFunc(below, func(r rule) bool { return isReplaced[r.Name] }), above...)
	}
	return ruleSet{
		merge(s.Migration, top.Migration), merge(s.Domain, top.Domain), merge(s.Encoding, top.Encoding),
		cmp.Or(top.EnableAt, s.EnableAt),
	}
}

// words returns the strings that a GUID covers.
func (s ruleSet) words() (words []string) {
	for _, r := range s.all() {
		words = append(append(words, r.Name, r.Doc, r.Kind, r.Mode, r.Type), r.Tags...)
		words = append(append(words, r.Params.words()...), r.Expr, r.OnSuccess, r.OnFailure)
		if r.Disabled {
			words = append(words, "\x01")
		}
	}
	return append(words, s.EnableAt)
}
