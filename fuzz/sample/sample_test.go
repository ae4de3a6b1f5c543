package sample

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var checks = flag.Int("rapid.checks", 100, "stands in for rapid's flag")

func TestOnlyAPlainCommandIsSampled(t *testing.T) {
	const sampled, whole = "2 [1 3] map[a:1] 10 false", "9 [1 2 3] map[a:1 b:2] 100 true"
	defer func(usual []string) { os.Args = usual }(os.Args)
	for _, c := range []struct{ long, full, args, want string }{
		{"", "", "-test.paniconexit0 -test.v=true -test.timeout 1m", sampled},
		{"1", "", "", whole},
		{"", "1", "", whole},
		{"", "", "-test.run=TestX", whole},
		{"", "", "--test.run TestX", whole},
		{"", "", "-full", whole},
	} {
		t.Setenv("TEST_LONG", c.long)
		t.Setenv("TEST_FULL", c.full)
		os.Args = strings.Fields("x.test " + c.args)
		gotChecks, hasRun := 0, false
		t.Run("", func(t *testing.T) {
			Checks(t, 10)
			gotChecks = *checks
			Skip(t)
			hasRun = true
		})
		named := EveryKey(t, 2, map[string]int{"b": 2, "a": 1})
		if got := fmt.Sprint(Size(t, 2, 9), Every(t, 2, []int{1, 2, 3}), named, gotChecks, hasRun); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
