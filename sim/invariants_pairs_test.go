package sim

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"barnabas/core/mutant"
)

const invariantMutantsFile = "testdata/campaign/invariant-mutants.txt"

// Every safety invariant is paired with a mutant, which cmd/ci/mutants runs, or else names a
// unit test and is a known gap in docs/CLAIMS.md.
func TestEverySafetyInvariantHasAMutant(t *testing.T) {
	listed := make(map[string]bool)
	for line := range strings.Lines(readFiles(t, invariantMutantsFile)) {
		row := strings.Fields(line)
		switch {
		case len(row) == 0 || row[0][0] == '#':
			continue
		case ClassOf(row[0]) != Safety || listed[row[0]]:
			t.Errorf("%s is not a safety invariant, or is listed twice", row[0])
		case len(row) == 4 && row[1] == "test":
			checkUnitTestRow(t, row[0], row[2], row[3])
		case len(row) == 5:
			_, exists := mutant.Find(row[1])
			minutes, _ := strconv.ParseFloat(row[3], 64)
			_, err := strconv.ParseUint(row[4], 10, 64)
			o := Options{Profile: row[2], Virtual: time.Duration(minutes * float64(time.Minute))}
			if !exists || err != nil || len(validateOptions(o)) > 0 {
				t.Errorf("invalid mutant, profile, minutes or seed: %s", line)
			}
		default:
			t.Errorf("malformed line: %s", line)
		}
		listed[row[0]] = true
	}
	for _, v := range Invariants() {
		if ClassOf(v.Name) == Safety && !listed[v.Name] {
			t.Errorf("safety invariant %s has no mutant in sim/%s", v.Name, invariantMutantsFile)
		}
	}
}

func checkUnitTestRow(t *testing.T, invariant, dir, test string) {
	tests := readFiles(t, "../"+dir+"/*_test.go") + readFiles(t, "../"+dir+"/testdata/*.txt")
	expects := strings.Contains(tests, strconv.Quote(invariant)) || strings.Contains(tests, "\n-- "+invariant+" ")
	if !strings.Contains(tests, "func "+test+"(") || !expects {
		t.Errorf("%s has no test %s, or no case that expects %s", dir, test, invariant)
	}
	_, gaps, _ := strings.Cut(readFiles(t, "../docs/CLAIMS.md"), "Known gaps:")
	if gaps, _, _ = strings.Cut(gaps, "\n**"); !strings.Contains(gaps, invariant) {
		t.Errorf("%s has no mutant, but is not a known gap in docs/CLAIMS.md", invariant)
	}
}

// readFiles returns the concatenated files that match the pattern.
func readFiles(t *testing.T, pattern string) string {
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}
