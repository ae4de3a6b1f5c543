package storage

import (
	"fmt"
	"strings"
	"testing"
)

func TestLongestChain(t *testing.T) {
	// A file is BASE-END/GENERATION.
	for name, c := range map[string]struct{ files, want string }{
		"input and output":      {"0-5/0 0-9/1 5-9/0 9-12/0", "0-9/1 9-12/0"},
		"incomplete output":     {"0-5/0 0-7/1 5-9/0 9-12/0", "0-5/0 5-9/0 9-12/0"},
		"empty output":          {"0-5/0 0-0/1 5-5/0", "0-5/0 5-5/0"},
		"partly deleted input":  {"0-9/1 5-9/0 9-12/0", "0-9/1 9-12/0"},
		"missing batches":       {"0-4/0 5-9/0", "0-4/0"},
		"corrupt first segment": {"0-0/0 5-9/0", "0-0/0"},
	} {
		var files []*logSegment
		for _, text := range strings.Fields(c.files) {
			s := new(logSegment)
			if _, err := fmt.Sscanf(text, "%d-%d/%d", &s.base, &s.end, &s.generation); err != nil {
				t.Fatal(err)
			}
			files = append(files, s)
		}
		chain, unused := longestChain(files)
		var got []string
		for _, s := range chain {
			got = append(got, fmt.Sprintf("%d-%d/%d", s.base, s.end, s.generation))
		}
		if strings.Join(got, " ") != c.want || len(chain)+len(unused) != len(files) {
			t.Errorf("%s: got %s and %d unused files, want %s", name, got, len(unused), c.want)
		}
	}
}
