//go:build synctests

package simtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

var historyFile = flag.String("history", "testdata/passed.json", "the saved history that TestSavedHistory checks")

// savedHistory is everything on which the verdict of a run depends.
type savedHistory struct {
	Test       string // ends in the seed
	Skips      []int  // as for newModel
	Operations []operation
}

// encode returns JSON with a line for each operation.
func (s *savedHistory) encode() []byte {
	encoded, _ := json.Marshal(s) // all fields can be encoded
	return append(bytes.ReplaceAll(encoded, []byte(`{"Call"`), []byte("\n"+`{"Call"`)), '\n')
}

// save writes the history to a file, and also to the test's log, which is all that CI keeps.
func (s *savedHistory) save(t *testing.T) {
	encoded := s.encode()
	t.Logf("history:\n%s", encoded)
	file, err := os.CreateTemp("", "barnabas-registry-history-*.json")
	if err == nil {
		_, err = file.Write(encoded)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		t.Logf("the history cannot be saved: %v", err)
		return
	}
	t.Logf("To check the history of %s again, run:\n"+
		"go test -tags synctests barnabas/net/registry/internal/simtest -run '^TestSavedHistory$' -history %s",
		s.Test, file.Name())
}

func loadHistory(t *testing.T, path string) *savedHistory {
	t.Helper()
	encoded, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var s savedHistory
	if err := json.Unmarshal(encoded, &s); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	if len(s.Operations) == 0 {
		t.Fatalf("%s has no operations", path)
	}
	return &s
}

func (s *savedHistory) check(maxSteps int) error {
	return (&history{operations: s.Operations}).checkWith(s.Skips, maxSteps)
}

// TestSavedHistory checks the file that -history names, without running a cluster.
func TestSavedHistory(t *testing.T) {
	s := loadHistory(t, *historyFile)
	if err := s.check(*maxSearchSteps); err != nil {
		t.Errorf("%s: %v", s.Test, err)
	}
}

// A history has the same verdict after it was saved, and a search that ends early is no violation.
func TestVerdictOfASavedHistory(t *testing.T) {
	for _, c := range []struct {
		name      string
		change    func(*savedHistory)
		maxSteps  int
		want, not error
	}{
		{"unchanged", func(*savedHistory) {}, 100, nil, errUndecided},
		{"without the skip", func(s *savedHistory) { s.Skips = nil }, 100, errNotLinearizable, errUndecided},
		{"short search", func(*savedHistory) {}, 2, errUndecided, errNotLinearizable},
	} {
		t.Run(c.name, func(t *testing.T) {
			original, path := loadHistory(t, "testdata/passed.json"), filepath.Join(t.TempDir(), "history.json")
			c.change(original)
			if err := os.WriteFile(path, original.encode(), 0o600); err != nil {
				t.Fatal(err)
			}
			loaded := loadHistory(t, path)
			if !reflect.DeepEqual(loaded, original) {
				t.Errorf("loaded history: got %+v, want %+v", loaded, original)
			}
			if err := loaded.check(c.maxSteps); !errors.Is(err, c.want) || errors.Is(err, c.not) {
				t.Errorf("verdict: got %v, want %v", err, c.want)
			}
		})
	}
}
