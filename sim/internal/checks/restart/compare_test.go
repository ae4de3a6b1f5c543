package restart

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/ordered"
	"barnabas/core/task"
)

type sample struct {
	self     *sample
	list     []int
	id       [2]byte
	byName   ordered.Map[string, *sample]
	any      any
	timer    *task.Timer
	callback func()
}

func TestComparison(t *testing.T) {
	for want, change := range map[string]func(*sample){
		"": func(s *sample) { s.list, s.timer, s.callback = []int{}, new(task.Timer), func() {} },

		"restart.sample.list: s.list[0] is 4, but recovers as none":      func(s *sample) { s.list = []int{4, 5} },
		"restart.sample.id: s.id is 0x0001, but recovers as 0x0000":      func(s *sample) { s.id[1] = 1 },
		`restart.sample.any: s.any is "1", but recovers as 1`:            func(s *sample) { s.any = "1" },
		"restart.sample.any: s.byName[a].any is 2, but recovers as none": func(s *sample) { s.byName.At("a").any = 2 },
		"restart.sample.byName: s.byName[a] is none, but recovers as {}": func(s *sample) { s.byName.Delete("a") },
	} {
		var sides [2]sample
		for i := range sides {
			sides[i].self, sides[i].any = &sides[i], 1
			sides[i].byName.Set("a", new(sample))
		}
		change(&sides[0])
		c := comparison{usedRows: make(map[string]bool)}
		c.compare("s", &sides[0], &sides[1])
		if got := fmt.Sprint(c.differences); got != "["+want+"]" {
			t.Errorf("differences: got %s, want [%s]", got, want)
		}
	}
}

func TestEachVolatileFieldHasOneRowWithAReason(t *testing.T) {
	for i, r := range volatile {
		if r.why == "" {
			t.Errorf("%s %s has no reason", r.of, r.fields)
		}
		for field := range strings.FieldsSeq(r.fields) {
			if rowsByName[r.of+"."+field] != &volatile[i] {
				t.Errorf("%s.%s has two rows", r.of, field)
			}
		}
	}
}
