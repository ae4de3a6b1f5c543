package chaos

import (
	"io"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
)

func TestRepeatedIDsGetAUniqueAlternative(t *testing.T) {
	for values, want := range map[string]string{
		`{"a":1,"order":{"id":1}} {"a":1,"order":{"id":2}}`: "--match 'json:order.id'",
		`{"a":1} {"b":2}`: "--match value",
		"same same":       "give each line a unique field",
	} {
		s := inputSource{id: matcher{part: "key"}}
		for value := range strings.FieldsSeq(values) {
			s.records = append(s.records, &kgo.Record{Key: []byte("customer"), Value: []byte(value)})
		}
		s.checkIDs(&cli.Program{Stderr: io.Discard})
		if !strings.Contains(s.idAdvice, want) {
			t.Errorf("%s: got %q, want %q", values, s.idAdvice, want)
		}
	}
}

func TestADuplicateCannotHideALoss(t *testing.T) {
	twoInputs := func(outputs string) *snapshot {
		found := newSnapshot()
		for range 2 {
			found.addInput("customer", &kgo.Record{}, position{})
		}
		for _, value := range []byte(outputs) {
			found.addOutput("customer", &kgo.Record{Value: []byte{value}}, position{})
		}
		return found
	}
	for _, row := range []struct {
		baseline, outputs string
		isDoubtful        bool
	}{{"ab", "aab", false}, {"ab", "aa", true}, {"ab", "aaa", true}, {"ab", "cd", false}, {"ab", "cde", true}, {"aa", "aaa", true}} {
		r := &seedRun{experiment: &experiment{}, found: twoInputs(row.outputs)}
		r.baseline, r.source.idAdvice = twoInputs(row.baseline), "advice"
		if got := r.findHiddenLoss(); (got != "") != row.isDoubtful {
			t.Errorf("%+v: got %q", row, got)
		}
	}
}
