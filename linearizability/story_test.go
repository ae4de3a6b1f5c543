package linearizability

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// story is a scripted case: a history with its expected findings. A file in testdata holds a
// sequence of them:
//
//	== name
//	the lines of a history, without the header
//	-- ANOMALY LINES: one per finding, with the numbers of the lines in the case that prove it
//
// A case without findings must be clean. A malformed history has the line "-- error TEXT".
type story struct {
	name string
	text string
	want []string
}

// storyFiles are the files of scripted cases. Porcupine must agree on those in the first two.
var storyFiles = []string{"stories.txt", "registers.txt", "stale.txt", "senseless.txt", "transactions.txt", "shares.txt"}

func readStories(t testing.TB, file string) (all []story) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range strings.Split(string(text), "\n== ")[1:] {
		name, rest, _ := strings.Cut(part, "\n")
		s := story{name: name, text: header + "\n"}
		for _, line := range strings.Split(strings.TrimSpace(rest), "\n") {
			if want, ok := strings.CutPrefix(line, "-- "); ok {
				s.want = append(s.want, want)
			} else {
				s.text += line + "\n"
			}
		}
		all = append(all, s)
	}
	return all
}

// findings returns the findings of Check, in the format of the case files.
func (s *story) findings() (h *History, got []string, err error) {
	if h, err = Read(strings.NewReader(s.text)); err != nil {
		return nil, nil, err
	}
	report, err := Check(h)
	if err != nil {
		return h, []string{"error " + err.Error()}, nil
	}
	for _, f := range report.Findings {
		line := f.Anomaly.String()
		for _, at := range f.Operations {
			line += fmt.Sprintf(" %d", h.Line(at)-1) // without the header
		}
		for _, e := range f.Evidence {
			line += fmt.Sprintf(" %d", e.Line-1)
		}
		got = append(got, line)
	}
	return h, got, nil
}

// matches reports whether the findings are the expected ones.
func (s *story) matches(got []string) bool {
	return strings.Join(got, "\n") == strings.Join(s.want, "\n")
}

func TestStories(t *testing.T) {
	for _, file := range storyFiles {
		for _, s := range readStories(t, file) {
			t.Run(s.name, func(t *testing.T) {
				h, got, err := s.findings()
				if err != nil {
					t.Fatal(err)
				}
				if !s.matches(got) {
					t.Errorf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(s.want, "\n"))
				}
				if !slices.Contains([]string{"stories.txt", "registers.txt"}, file) {
					return
				}
				if v := Linearize(h, porcupineTimeout); (v == Linearizable) != (len(s.want) == 0) {
					t.Errorf("Porcupine says it is %v", v)
				}
			})
		}
	}
}
