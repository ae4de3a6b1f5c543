package state

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/net/registry/internal/format"
)

// limits apply to new versions.
type limits struct {
	bytes int // of the text of all versions, which is kept in memory
	// checkTime bounds a transitive check, during which other writes wait. Each pair has a step budget.
	checkTime time.Duration
}

var defaultLimits = limits{bytes: 256 << 20, checkTime: 4 * time.Second}

// Lookup returns the last selected version of the subject that has the proposed schema.
func (s *State) Lookup(p Proposal, d Deletion) (*Version, error) {
	if _, err := s.Versions(p.Subject, d); err != nil {
		return nil, err
	}
	c, err := s.newCandidate(p)
	if err != nil {
		return nil, err
	}
	if v := s.find(p, c, d); v != nil {
		return v, nil
	}
	if text := c.parsed.TextWithMapFields(); text != "" { // producers that only look up keep their ids
		p.Text = text
		return s.Lookup(p, d)
	}
	return nil, Errorf(SchemaNotFound, "Schema not found")
}

// find also compares the id and the version, if they are proposed. It prefers a live version.
func (s *State) find(p Proposal, c *candidate, d Deletion) *Version {
	for _, selection := range []Deletion{Live, d} {
		for _, v := range slices.Backward(s.subjects[p.Subject].all) {
			if selection.selects(v) && (p.ID == 0 || p.ID == v.ID) && (p.Version == 0 || p.Version == v.Number) &&
				s.matches(c, v.Schema) {
				return v
			}
		}
	}
	return nil
}

// Register returns the subject's version that has the proposed schema, and the record that adds it if
// it is new. With an id, it imports the schema.
func (s *State) Register(p Proposal) (*Version, []Record, error) {
	c, err := s.newCandidate(p)
	if err != nil {
		return nil, nil, err
	}
	if v := s.find(p, c, Live); v != nil {
		return v, nil, nil
	}
	if err := CheckSubject(p.Subject); err != nil {
		return nil, nil, err
	}
	if err := s.checkWritable(p.Subject); err != nil {
		return nil, nil, err
	}
	var v *Version
	switch isImporting := s.mode(p.Subject) == ModeImport; {
	case p.ID > 0 && !isImporting:
		err = Errorf(NotPermitted, "Subject %s is not in import mode", p.Subject)
	case p.ID == 0 && isImporting:
		err = Errorf(NotPermitted, "Subject %s is not in read-write mode", p.Subject)
	case isImporting:
		v, err = s.importVersion(p, c)
	default:
		v, err = s.newVersion(p, c)
	}
	if err != nil {
		return nil, nil, err
	}
	if s.bytes+len(v.Text) > s.limits.bytes {
		return nil, nil, Errorf(NotPermitted, "The registry is full: it holds at most %d MiB of schemas", s.limits.bytes>>20)
	}
	return v, []Record{v.record()}, nil
}

func (s *State) nextNumber(subject string) (int32, error) {
	last, err := s.Version(subject, Latest, LiveOrDeleted)
	switch {
	case err != nil:
		return 1, nil
	case last.Number == math.MaxInt32:
		return 0, Errorf(NotPermitted, "Subject %s has no version numbers left", subject)
	}
	return last.Number + 1, nil
}

func (s *State) newVersion(p Proposal, c *candidate) (*Version, error) {
	if c.invalid != nil {
		return nil, c.invalid
	}
	if err := s.checkSupported(p.Subject); err != nil {
		return nil, err
	}
	number, err := s.nextNumber(p.Subject)
	if err != nil {
		return nil, err
	}
	if p.Version != 0 && p.Version != number {
		return nil, Errorf(InvalidSchema, "Version is not one more than previous version")
	}
	reasons, err := s.incompatibilities(p.Subject, c, Live.filter(s.subjects[p.Subject].all))
	if err != nil {
		return nil, err
	}
	if len(reasons) > 0 {
		return nil, Errorf(Incompatible, "Schema being registered is incompatible with an earlier schema for subject %q, details: [%s]",
			p.Subject, strings.Join(reasons, "; "))
	}
	v := &Version{Subject: p.Subject, Number: number}
	if v.ID, v.Schema = s.existingID(p, c); v.Schema != nil {
		return v, nil
	}
	if s.highestID == math.MaxInt32 {
		return nil, Errorf(NotPermitted, "The registry has no schema ids left")
	}
	v.ID, v.Schema = s.highestID+1, c.stored
	return v, nil
}

// existingID finds the candidate under another subject, or soft-deleted under its own.
func (s *State) existingID(p Proposal, c *candidate) (int32, *Schema) {
	ids := slices.Concat(s.guids[c.stored.GUID], s.guids[c.given.GUID])
	if deleted := s.find(Proposal{Subject: p.Subject}, c, Deleted); deleted != nil {
		ids = slices.Insert(ids, 0, deleted.ID)
	}
	for _, id := range ids {
		if schema, _ := s.ByID(id); schema != nil && !schema.hasContract() && s.matches(c, schema) {
			return id, schema
		}
	}
	return 0, nil
}

// checkSupported rejects a subject whose new versions would inherit a data contract in Confluent's
// registry. Without its encryption rule, for example, producers would write plaintext.
func (s *State) checkSupported(subject string) error {
	if latest, err := s.Version(subject, Latest, Live); err == nil && latest.hasContract() {
		return Errorf(NotPermitted, "Subject %s has metadata or a rule set, which new versions cannot inherit", subject)
	}
	for _, name := range UnsupportedConfigs {
		if !IsEmpty(s.configs[subject].fields[name]) || !IsEmpty(s.configs[Global].fields[name]) {
			return Errorf(NotPermitted, "The config of subject %s has %s, which is not supported; delete that config", subject, name)
		}
	}
	return nil
}

// importVersion checks no compatibility. It keeps the text, and so the GUID, of the other registry.
func (s *State) importVersion(p Proposal, c *candidate) (v *Version, err error) {
	v = &Version{Schema: c.given, Subject: p.Subject, Number: p.Version, ID: p.ID}
	if c.isNormalized || v.Type == format.Protobuf && !strings.ContainsAny(p.Text, ";{") { // or base64
		v.Schema = c.stored
	}
	if v.Number == 0 {
		if v.Number, err = s.nextNumber(p.Subject); err != nil {
			return nil, err
		}
	}
	if old := s.version(p.Subject, v.Number); old != nil && old.ID != p.ID {
		return nil, Errorf(NotPermitted, "Version %d of subject %s already has the id %d", v.Number, p.Subject, old.ID)
	}
	named, _ := s.ByID(p.ID)
	digest := s.retired[p.ID].Digest
	switch {
	case named != nil && !named.hasContract() && s.matches(c, named):
		v.Schema = named
	case named == nil && digest == c.stored.digest():
		v.Schema = c.stored
	case named != nil || digest != "" && digest != v.digest():
		return nil, Errorf(NotPermitted, "Overwrite new schema with id %d is not permitted.", p.ID)
	}
	return v, nil
}

// Test returns the reasons why the subject's level rejects the proposed schema. It compares with one
// version, or as a registration would if the number is 0.
func (s *State) Test(p Proposal, number int32) ([]string, error) {
	earlier := Live.filter(s.subjects[p.Subject].all)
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
