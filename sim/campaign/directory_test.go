package campaign

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/sim/plan"
)

func TestOtherBuildsAndOptionsAreRejected(t *testing.T) {
	c := newConfig(t, "", 2)
	mustRun(t, c)
	for want, change := range map[string]func(*Spec){
		"belongs to another build":                           func(s *Spec) { s.Build.SHA256 = "bb" },
		"has --seeds 2, but this command has --seeds 3":      func(s *Spec) { s.Seeds = 3 },
		"this command has --set 'a=b c'":                     func(s *Spec) { s.Set = []plan.Setting{{Name: "a", Value: "b c"}} },
		"has no --brokers, but this command has --brokers 3": func(s *Spec) { s.Brokers = 3 },
	} {
		changed := *c
		change(&changed.Spec)
		_, err := Run(t.Context(), &changed)
		if _, isConflict := errors.AsType[*ConflictError](err); !isConflict {
			t.Errorf("got %v, want a conflict", err)
		}
		wantText(t, err, want)
	}
	other := newConfig(t, "", 1)
	mustRun(t, other)
	_, err := Compare([]string{c.Dir, other.Dir}, nil)
	wantText(t, err, "has --seeds 1, but "+c.Dir+" has --seeds 2")
}

func TestOverlappingShardsCannotRunTogether(t *testing.T) {
	c := newConfig(t, "", 2)
	_, lock, err := claimDirectory(&Config{Dir: c.Dir, Spec: c.Spec, Shard: Shard{0, 2}})
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	for _, c.Shard = range []Shard{{0, 2}, {0, 1}} {
		_, err := Run(t.Context(), c)
		wantText(t, err, "is in use", "running shard 0/2")
	}
	c.Shard = Shard{1, 2}
	mustRun(t, c)
}

func TestBadFilesAreNamed(t *testing.T) {
	c, other := newConfig(t, "", 2), newConfig(t, "", 1)
	want := results(mustRun(t, c))
	mustRun(t, other)
	const first = "blocks/000000.json"
	block := mustRead(t, c.Dir, first)
	for _, test := range []struct{ file, content, want string }{
		{first, block[:len(block)/2], "is truncated"},
		{first, "", "is truncated"},
		{first, mustRead(t, other.Dir, first), "does not belong to this campaign"},
		{first, strings.Replace(block, `"seed":1,`, `"seed":9,`, 1), "is corrupt: unexpected seed 9"},
		{"blocks/000001.json", block, "contains block 0"},
		{"shards/0-of-1.json", "{", "is truncated"},
		{manifestFile, `{"name": "something else"}`, `has the format ""`},
	} {
		path, original := filepath.Join(c.Dir, test.file), mustRead(t, c.Dir, test.file)
		mustWrite(t, path, test.content)
		_, runErr := Run(t.Context(), c)
		_, loadErr := Compare([]string{c.Dir}, nil)
		wantText(t, runErr, path+" "+test.want)
		wantText(t, loadErr, path+" "+test.want)
		mustWrite(t, path, original)
	}
	if err := os.Remove(filepath.Join(c.Dir, first)); err != nil {
		t.Fatal(err)
	}
	wantText(t, mustLoad(t, nil, c.Dir).Incomplete, "missing blocks: 0 (seed 1)")
	if got := results(mustRun(t, c)); got != want {
		t.Errorf("after a block was deleted: got %s, want %s", got, want)
	}
}

func TestADirectoryWithOtherFilesIsRejected(t *testing.T) {
	c := newConfig(t, "", 1)
	c.Dir = t.TempDir()
	mustWrite(t, filepath.Join(c.Dir, "notes"), "")
	_, err := Run(t.Context(), c)
	wantText(t, err, `contains "notes" but no campaign.json`)
	if entries, _ := os.ReadDir(c.Dir); len(entries) != 1 {
		t.Errorf("the directory was changed: %v", entries)
	}
}
