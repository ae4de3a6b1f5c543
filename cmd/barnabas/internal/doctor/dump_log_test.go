package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// dumped runs dump-log in this process.
func dumped(words ...string) (out, talk string, code int) {
	p := newHarness(dumpLogCommand())
	code = p.guarded(append([]string{"dump-log"}, words...))
	return p.out.String(), p.talk.String(), code
}

// TestDumpLogOfNoSuchFile gives what can't be looked at: the rest is looked at all the same.
func TestDumpLogOfNoSuchFile(t *testing.T) {
	folder := t.TempDir()
	good, strange := filepath.Join(folder, "leader-epoch-checkpoint"), filepath.Join(folder, "note")
	aside := filepath.Join(folder, "quarantine-commit-00000000000000000007")
	for path, text := range map[string]string{good: "0\n1\n3 14\n", strange: "a note", aside: "JCMT"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		words     []string
		code      int
		out, talk string
	}{
		{[]string{filepath.Join(folder, "absent"), good}, 1, "epoch       epoch 3  start 14\n", "no such file"},
		{[]string{strange, good}, 1, "epoch       epoch 3  start 14\n", "neither its name nor its first bytes"},
		{[]string{aside, good}, 6, "DAMAGED: no header of a commit stands here", "DAMAGED in 1 places"},
		{[]string{folder}, 1, "", "it is no plain file"},
		{[]string{good, "--output", "json"}, 0, `{"item":"epoch","epoch":3,"start":14}` + "\n", ""},
		{nil, 2, "", "no FILE is given"},
		{[]string{good, "--output", "yaml"}, 2, "", "is none of table, json"},
	} {
		out, talk, code := dumped(c.words...)
		if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(talk, c.talk) {
			t.Errorf("%v: exit %d\n%s%s", c.words, code, out, talk)
		}
	}
	p := newHarness(dumpLogCommand())
	p.stdout = fullDisk{}
	if code := p.guarded([]string{"dump-log", good}); code != 1 || p.talk.String() != "barnabas: no space\n" {
		t.Errorf("exit %d: %s", code, p.talk.String())
	}
}
