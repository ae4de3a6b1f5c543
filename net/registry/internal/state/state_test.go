package state

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

func stored(subject string, version, id int, text, more string) Record {
	return Record{schemaKey(subject, int32(version)), fmt.Appendf(nil, `{"id":%d,"schema":%q%s}`, id, text, more)}
}

// replay returns the state of a log, and its problems.
func replay(records ...Record) (s *State, problems error) {
	s = New(0)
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
		if named, _ := s.ByID(ID{Number: 1}); named.Text != `"long"` || s.version("z", 1).Text != `"int"` {
			t.Errorf("id 1 names %s, and subject z has %s", named.Text, s.version("z", 1).Text)
		}
		if v, _, err := s.Register(Proposal{Subject: "new", Text: `"int"`}); err != nil || v.ID != 2 {
			t.Errorf("the displaced schema: got %+v, %v; want the id 2", v, err)
		}
	}
}

func TestUnreadableRecordKeepsItsID(t *testing.T) {
	s, problems := replay(stored("a", 1, 8, `"int"`, `,"references":7`))
	if problems == nil || s.HighestID(DefaultContext) != 8 || len(s.Unretired()) != 1 {
		t.Errorf("got the highest id %d, the records %s, and %v", s.HighestID(DefaultContext), s.Unretired(), problems)
	}
}

func TestReferenceCycle(t *testing.T) {
	s, _ := replay(stored("a", 1, 1, `"int"`, `,"references":[{"name":"a","subject":"a","version":1}]`))
	_, _, err := s.Register(Proposal{Subject: "b", Text: `"int"`, References: []Reference{{"a", "a", 1}}})
	expectCode(t, err, InvalidSchema)
}

func TestLimits(t *testing.T) {
	s, _ := replay(stored("a", 1, 1, `"int"`, ""))
	s.limits.stateBytes = s.bytes()
	_, _, err := s.Register(Proposal{Subject: "a", Text: `"long"`})
	expectCode(t, err, NotPermitted)
	level := ConfigUpdate{requestLevelField: marshal(levelNone)}
	_, err = s.SetConfig("other", level)
	expectCode(t, err, NotPermitted)
	if _, err = s.SetConfig(Global, level); err != nil {
		t.Errorf("changing the default level of a full registry: %v", err)
	}
	s.limits = Budget(minBudget).limits()
	wide := `{"type":"int","x":[` + strings.Repeat("0,", 100_000) + `0]}`
	_, _, err = s.Register(Proposal{Subject: "a", Text: wide})
	expectCode(t, err, SchemaTooLarge)
	err = s.Apply(stored("wide", 1, 2, wide, ""), NoOffset)
	if err = errors.Join(err, s.checkParseBytes(Proposal{Subject: "wide", Text: wide})); err != nil {
		t.Errorf("a schema that was stored under a larger budget: %v", err)
	}
	s.limits.checkTime = -1
	_, _, err = s.Register(Proposal{Subject: "a", Text: `"long"`})
	expectCode(t, err, Timeout)
}

func memoryStats() (m runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m
}

func stateWithSubjects(count int) *State {
	var records []Record
	for i := range count {
		text := fmt.Sprintf(`{"type":"fixed","name":"F","size":%d}`, i)
		records = append(records, stored(fmt.Sprint("s", i), 1, i+1, text, `,"ts":1`))
	}
	s, _ := replay(records...)
	return s
}

func TestRegistrationCostDoesNotGrow(t *testing.T) {
	allocated := func(s *State) uint64 {
		before := memoryStats()
		for i := range 50 {
			s = s.Clone()
			_, records, err := s.Register(Proposal{Subject: fmt.Sprint("new", i), Text: fmt.Sprintf(`{"type":"int","n":%d}`, i)})
			if err != nil || s.Apply(records[0], NoOffset) != nil {
				t.Fatalf("got %s, %v", records, err)
			}
		}
		return memoryStats().TotalAlloc - before.TotalAlloc
	}
	if small, large := allocated(stateWithSubjects(1000)), allocated(stateWithSubjects(10_000)); large > 2*small {
		t.Errorf("allocated bytes: got %d with 1,000 subjects, and %d with 10,000", small, large)
	}
}

func TestSizeEstimate(t *testing.T) {
	before := memoryStats()
	s := stateWithSubjects(5000)
	actual := int64(memoryStats().HeapAlloc - before.HeapAlloc)
	if s.bytes() < actual*3/4 || s.bytes() > 2*actual {
		t.Errorf("estimated %d bytes, but the state has %d", s.bytes(), actual)
	}
	for i := range 5000 {
		s.remove(s.version(fmt.Sprint("s", i), 1))
	}
	if want := s.retired.bytes + s.highestIDs.bytes; s.bytes() != want {
		t.Errorf("bytes after deleting everything: got %d, want %d", s.bytes(), want)
	}
}
