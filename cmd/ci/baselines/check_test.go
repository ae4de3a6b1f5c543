package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const passingCampaign = `{"seed":1,"acked":5,"violations":[{"signature":"known"},{"signature":"consequence"}]}
{"summary":{"seeds":1,"sometimes_missed":["rare"],"pairs":[{"feature":"f","fault":"kill","seeds":1}],` +
	`"checks":[{"check":"Listed","applicable":100,"active":49,"evaluated":100,"enforced":60},{"check":"Other","applicable":100,"active":79}]}}
`

var passingFiles = map[string]string{
	"campaigns/swarm.1.json":  passingCampaign,
	"campaigns/sound.1.json":  `{"seed":1,"acked":5}` + "\n" + `{"summary":{"seeds":1,"sometimes_missed":["rare","elsewhere"]}}`,
	"coverage":                "core   100  90\n",
	"known-findings.txt":      "# comment\nknown\n",
	"min-active-checks.txt":   "Listed 50\n",
	"min-enforced-checks.txt": "Listed 60\n",
	"missed-probes.txt":       "rare # comment\n",
	"feature-fault-pairs.txt": "f kill\n",
	"min-coverage.txt":        "core 90\n",
}

func TestEachShortfallFails(t *testing.T) {
	const swarm = "campaigns/swarm.1.json"
	for _, c := range []struct{ file, old, new, want string }{
		{},
		{swarm, `"known"`, `"new"`, "--profile swarm --seed 1 has a violation: new"},
		{swarm, `"seeds":1,"some`, `"seeds":2,"some`, "incomplete after 1 seeds"},
		{swarm, `"acked":5`, `"acked":0`, "1 of 1 seeds acknowledged no record"},
		{swarm, `"active":49`, `"active":34`, "Listed: active in 34 of 100 seeds"},
		{swarm, `"active":79`, `"active":66`, "Other: active in 66 of 100 seeds"},
		{"min-active-checks.txt", "\n", "\nAbsent 0\n", "Absent: active in 0 of 0 seeds"},
		{"min-active-checks.txt", " 50", "", "want a number in column 2"},
		{swarm, `"enforced":60`, `"enforced":59`, "Listed: enforced in 59 of 100 evaluations"},
		{"min-enforced-checks.txt", "Listed", "Absent", "Absent: enforced in 0 of 0 evaluations"},
		{swarm, `"rare"`, `"rare","elsewhere"`, "probe elsewhere was missed"},
		{swarm, `"kill","seeds":1`, `"kill","seeds":0`, "f kill never coincided"},
		{"feature-fault-pairs.txt", "f kill", "", "lists no pair"},
		{"coverage", "90", "89", "core: 89% of statements"},
		{"coverage", "core", "other", "core: 0% of statements"},
	} {
		dir := t.TempDir()
		for name, text := range passingFiles {
			if name == c.file {
				text = strings.Replace(text, c.old, c.new, 1)
			}
			path := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		err := check(dir, dir, io.Discard)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %s for %s: got %v, want %q", c.file, c.new, c.old, err, c.want)
		}
	}
}
