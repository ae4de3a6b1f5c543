package simulate

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// logPlan has two topics, and a request fault that rejects one Produce request.
const logPlan = `barnabas plan 1
seed 1
virtual 300ms
disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0
topic orders
topic other
fault 1 at 1ms command broker 1 "Produce topic=orders error=NOT_ENOUGH_REPLICAS times=1"
client 3 fetch-version 4
 producer 0 topic orders acks 1 version 9
   send 1 64ms 1x1
 producer 1 topic other acks 1 version 9
   send 1 70ms 1x1
`

func TestTheLogIsFiltered(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log.plan")
	if err := os.WriteFile(path, []byte(logPlan), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ flags, want, unwanted string }{
		{"--log table", `request Produce v9 #\d+ from client-3 .*Name=orders`, `cannot be decoded`},
		{"--log requests", `fault: broker 1 injects a fault into Produce v9 .*error NOT_ENOUGH_REPLICAS`, `sends completed`},
		{"--errors --request produce", `client-3 .*response Produce .*: NOT_ENOUGH_REPLICAS .*request: .*Name=orders`, `: ok|Metadata`},
		{"--topic other", `other-0 +lead`, `Name=orders PartitionData|orders-0 +lead`},
		{"--topic orders --partition 0", `Name=orders PartitionData`, `Name=other PartitionData`},
		{"--partition 1", `Index=1 Records`, `Name=orders PartitionData`},
		{"--node client-3 --from 70ms --to 80ms", `Name=other`, `(?m)^ +0\.0[0-69]|broker-1 .*disk`},
		{"--group g", `fault: `, `request Produce`},
		{"--transactional-id t", `fault: `, `request Produce`},
	} {
		p, code := runRealSim("replay " + path + " " + c.flags)
		out := p.Out.String()
		if code != 0 || !regexp.MustCompile(c.want).MatchString(out) || regexp.MustCompile(c.unwanted).MatchString(out) {
			t.Errorf("%s: exit %d; want %s and no %s in:\n%.3000s%s", c.flags, code, c.want, c.unwanted, out, p.Err.String())
		}
	}
	for flags, want := range map[string]string{
		"--request Fetsh": "did you mean Fetch", "--node 1": "broker-1", "--from 2s --to 1s": "is before --from",
	} {
		if p, code := runRealSim("replay " + path + " " + flags); code != 2 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%s: exit %d, want 2 and %q: %s", flags, code, want, p.Err.String())
		}
	}
}

func TestOverridesReachTheSavedPlan(t *testing.T) {
	path := filepath.Join(t.TempDir(), "set.plan")
	p, code := runRealSim("run --seed 3 --minutes 0.01 --brokers 1 --set durability=replicated --save " + path)
	saved, _ := os.ReadFile(path)
	for _, want := range []string{" --set 'durability=replicated'\n", "\nset durability replicated\n", "\n# commit unknown"} {
		if code != 0 || !strings.Contains(string(saved), want) {
			t.Errorf("exit %d; the plan lacks %q: %s%.500s", code, want, p.Err.String(), saved)
		}
	}
	for flags, want := range map[string]string{
		"--set durability": "want key=value", "--set listeners=x": `"listeners"`, "--scenario groups --set durability=fsync": "scenarios choose",
	} {
		if p, code := runRealSim("run " + flags); code != 2 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%s: exit %d, want 2 and %q: %s", flags, code, want, p.Err.String())
		}
	}
}
