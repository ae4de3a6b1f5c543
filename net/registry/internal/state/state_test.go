package state

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func stored(subject string, version, id int, text, more string) Record {
	return Record{schemaKey(subject, int32(version)), fmt.Appendf(nil, `{"id":%d,"schema":%q%s}`, id, text, more)}
}

// replay returns the state of a log, and its problems.
func replay(records ...Record) (s *State, problems error) {
	s = New()
	for offset, r := range records {
		problems = errors.Join(problems, s.Apply(r, int64(offset)))
	}
	return s, problems
}

func expectCode(t *testing.T, err error, want Code) {
	t.Helper()
	if e, _ := errors.AsType[*Error](err); e == nil || e.Code != want {
		t.Errorf("got %v, want the error code %d", err, want)
	}
}

func TestCloneLeavesTheOriginalUnchanged(t *testing.T) {
	s, _ := replay(stored("a", 1, 1, `"int"`, ""), stored("a", 2, 2, `"long"`, ""), stored("b", 1, 1, `"int"`, ""))
	before, clone := s.Records(), s.Clone()
	for _, r := range []Record{
		{Key: schemaKey("a", 1)},
		stored("b", 1, 1, `"int"`, `,"deleted":true`), stored("a", 3, 3, `"int"`, ""),
		{subjectKey(keyConfig, "a"), []byte(`{"compatibilityLevel":"NONE"}`)},
	} {
		if err := clone.Apply(r, NoOffset); err != nil {
			t.Fatal(err)
		}
	}
	versions, _ := s.Versions("a", Live)
	if after := s.Records(); !reflect.DeepEqual(after, before) || fmt.Sprint(Numbers(versions)) != "[1 2]" {
		t.Errorf("got the versions %v and\n%s\nwant\n%s", Numbers(versions), after, before)
	}
}

// Other registries have given one id to two schemas. Each version keeps its own.
func TestConflictingIDs(t *testing.T) {
	s, problems := replay(stored("z", 1, 1, `"int"`, ""), stored("a", 1, 1, `"long"`, ""))
	if problems == nil || !strings.Contains(problems.Error(), "gave the id 1 to two schemas") {
		t.Errorf("problems: got %v", problems)
	}
	exported, _ := replay(s.Records()...)
	for _, s := range []*State{s, exported} {
		if named, _ := s.ByID(1); named.Text != `"long"` || s.version("z", 1).Text != `"int"` {
			t.Errorf("id 1 names %s, and subject z has %s", named.Text, s.version("z", 1).Text)
		}
		if v, _, err := s.Register(Proposal{Subject: "new", Text: `"int"`}); err != nil || v.ID != 2 {
			t.Errorf("the displaced schema: got %+v, %v; want the id 2", v, err)
		}
	}
}

func TestUnreadableRecordKeepsItsID(t *testing.T) {
	s, problems := replay(stored("a", 1, 8, `"int"`, `,"references":7`))
	if problems == nil || s.HighestID() != 8 || len(s.Unretired()) != 1 {
		t.Errorf("got the highest id %d, the records %s, and %v", s.HighestID(), s.Unretired(), problems)
	}
}

func TestReferenceCycle(t *testing.T) {
	s, _ := replay(stored("a", 1, 1, `"int"`, `,"references":[{"name":"a","subject":"a","version":1}]`))
	_, _, err := s.Register(Proposal{Subject: "b", Text: `"int"`, References: []Reference{{"a", "a", 1}}})
	expectCode(t, err, InvalidSchema)
}

func TestLimits(t *testing.T) {
	s, _ := replay(stored("a", 1, 1, `"int"`, ""))
	s.limits.bytes = len(`"int""long"`) - 1
	_, _, err := s.Register(Proposal{Subject: "a", Text: `"long"`})
	expectCode(t, err, NotPermitted)
	s.limits = limits{bytes: defaultLimits.bytes, checkTime: -1}
	_, _, err = s.Register(Proposal{Subject: "a", Text: `"long"`})
	expectCode(t, err, Timeout)
}
