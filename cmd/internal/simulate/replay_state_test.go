package simulate

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestReplayPrintsTheState(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state.plan")
	text := `barnabas plan 1
seed 1
virtual 3s
disk ordered
topic orders
fault 1 at 2s crash broker 1 down 500ms
client 1 fetch-version 13
 producer 0 topic orders acks 1 version 9
  send 1 100ms 3x1
`
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	plain, _ := runRealSim("replay " + path)
	digest := regexp.MustCompile(`\b[0-9a-f]{16}\b`).FindAllString(plain.Out.String(), 1)[0]
	for _, c := range []struct {
		flags string
		code  int
		want  string
	}{
		{"--at 0s", 0, `1 +broker,voter +starting`},
		{"--at 1.5s", 0, `(?s)orders-0 +1 +leader +1 +0 +1 +0 +3 +3 +3 .*` + digest},
		{"--at 2.2s", 0, `(?s)broker 1 is down.*orders-0 +1 +on-disk +- +- +- +0 +- +- +3 `},
		{"--at 2.2s --output json", 0, `^{"at_ns":2200000000,.*"role":"on-disk".*}\n{.*` + digest},
		{"--at 1h", 1, `the run ends at .*, before 1h`},
		{"--at 1s --twice", 2, `cannot be used with --twice`},
	} {
		p, code := runRealSim("replay " + path + " " + c.flags)
		if out := p.Out.String() + p.Err.String(); code != c.code || !regexp.MustCompile(c.want).MatchString(out) {
			t.Errorf("%s: exit %d; want %d and %s in:\n%s", c.flags, code, c.code, c.want, out)
		}
	}
}
