package state

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/net/registry/internal/format"
)

// Test returns the reasons why the subject's level rejects the proposed schema. It compares with one
// version, or as a registration would if the number is 0.
func (s *State) Test(p Proposal, number int32) ([]string, error) {
	earlier := Live.filter(s.subjects.at(p.Subject).all)
	if number != 0 && (number != Latest || len(earlier) > 0) {
		v, err := s.Version(p.Subject, number, Live)
		if err != nil {
			return nil, err
		}
		earlier = []*Version{v}
	}
	c, err := s.newCandidate(p)
	switch {
	case err != nil:
		return nil, err
	case c.invalid != nil:
		return nil, c.invalid
	}
	return s.incompatibilities(p.Subject, c, earlier)
}

// incompatibilities returns the reasons of the last earlier version that has any.
func (s *State) incompatibilities(subject string, c *candidate, earlier []*Version) (reasons []string, err error) {
	if s.isConfigured(subject, validateFieldsField, true) {
		if conflicts := reservationConflicts(c, earlier); len(conflicts) > 0 {
			return conflicts, nil
		}
	}
	if property := s.configs.text(subject, groupField); property != "" {
		group := c.stored.Property(property)
		earlier = slices.DeleteFunc(slices.Clone(earlier), func(v *Version) bool { return v.Property(property) != group })
	}
	level, isTransitive := strings.CutSuffix(s.level(subject), transitiveSuffix)
	if level == levelNone {
		return nil, nil
	}
	began := time.Now()
	for _, v := range slices.Backward(earlier) {
		if time.Since(began) > s.limits.checkTime {
			return nil, Errorf(Timeout, "Operation timed out: the compatibility check took more than %v", s.limits.checkTime)
		}
		add := func(problem string, details ...string) {
			for _, detail := range details {
				reasons = append(reasons, fmt.Sprintf("version %d %s: %s", v.Number, problem, detail))
			}
		}
		old, err := s.Parse(v.Schema)
		if err != nil {
			add("cannot be parsed", err.Error())
			break
		}
		if level != levelForward {
			add("is not readable with the new schema", format.Incompatibilities(c.parsed, old)...)
		}
		if level != levelBackward {
			add("cannot read data of the new schema", format.Incompatibilities(old, c.parsed)...)
		}
		if len(reasons) > 0 || !isTransitive {
			break
		}
	}
	return reasons, nil
}

// reservationConflicts returns the candidate's violations of the fields that metadata reserves.
func reservationConflicts(c *candidate, earlier []*Version) (reasons []string) {
	reserved := c.stored.reservedFields()
	for _, name := range reserved {
		if c.parsed.HasField(name) {
			reasons = append(reasons, fmt.Sprintf("the new schema has the reserved field %.100q", name))
		}
	}
	if len(earlier) == 0 {
		return reasons
	}
	for _, name := range earlier[len(earlier)-1].reservedFields() {
		if _, found := slices.BinarySearch(reserved, name); !found {
			return append(reasons, fmt.Sprintf("the new schema no longer reserves the field %.100q", name))
		}
	}
	return reasons
}
