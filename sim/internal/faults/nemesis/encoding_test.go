package nemesis

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
)

// A fault's type keeps every field that plans write.
func TestEncodingRoundTrip(t *testing.T) {
	text := func(f plan.Fault) string { return (&plan.Plan{Faults: []plan.Fault{f}}).String() }
	for _, kind := range plan.Kinds() {
		for number := range uint64(NumInstants) {
			f := plan.Fault{
				ID: 1, At: time.Second, Kind: kind, Broker: 2, Down: 3 * time.Second, For: 4 * time.Second, Number: number + 1,
				Files: "files", Subkind: "how", Flag: true, Rule: "rule", When: "state", Topic: "topic", Delay: 5 * time.Second,
			}
			f.Limits.IOPS = 6
			if got, want := text(Encode(Decode(f))), text(f); got != want {
				t.Fatalf("got\n%swant\n%s", got, want)
			}
		}
	}
}

// The fields of plan.Fault mean something else for each kind, so the rest of the simulator uses the types.
func TestOnlyTheEncodingNamesKinds(t *testing.T) {
	encoding, err := os.ReadFile("encoding.go")
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`plan\.\w+:`).FindAllString(string(encoding), -1)
	if len(names) != len(plan.Kinds()) {
		t.Fatalf("kinds with a type: got %d, want %d", len(names), len(plan.Kinds()))
	}
	use := regexp.MustCompile(strings.ReplaceAll(strings.Join(names, "|"), ":", `\b`) + `|plan\.Kind\b|\.(Flag|Subkind)\b|\bf\.Number\b`)
	for _, pattern := range []string{"../../../*.go", "../../*/*/*.go", "../../../shrink/*.go"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, _ := os.ReadFile(file)
			// The clients take the variants of plan.Tier as they are.
			isExempt := filepath.Base(file) == "encoding.go" || filepath.Base(filepath.Dir(file)) == "client"
			if found := use.Find(text); found != nil && !isExempt && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("%s uses %s", file, found)
			}
		}
	}
}
