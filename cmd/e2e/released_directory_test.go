//go:build e2e

package e2e

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The sample is a data directory as the binary of release 0.5 left it after kill -9. Its broker lost
// an unclean election in a cluster of three, which was then reduced to that broker.
//
//	orders     record-0 to record-19; lost-0 to lost-4 were set aside from offset 10
//	payments   one Avro record for each version of payments-value, which have the IDs 1 and 2
//	_schemas   also had ID 3, which was deleted permanently
func TestReleasedDirectoryKeepsSchemasAndSetAsideRecords(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `set aside`)
	dir := t.TempDir()
	must(t, untar("testdata/data-925d6841.tar.gz", dir))
	data := filepath.Join(dir, "data")
	requireLines := func(want []string, args ...string) {
		t.Helper()
		if got := strings.Fields(requireCLI(t, exitOK, "", args...)); !slices.Equal(got, want) {
			t.Fatalf("%v: got %q, want %q", args, got, want)
		}
	}
	for range 2 { // the second start reads what this release has written
		b := startBroker(t, data, "--schema-registry=127.0.0.1:0", "--set", smallJournal)
		url := registryURL(t, b)
		requireLines(numbered("record", 0, 20), "consume", "orders", "-e", "-b", b.address())
		requireLines([]string{`{"cents":100}`, `{"cents":250,"currency":"CHF"}`},
			"consume", "payments", "-e", "-b", b.address(), "--schema-registry", url)
		added, err := registryClient(t, url).CreateSchema(testContext(t), "new-value", numberedSchema(1))
		if err != nil || added.ID <= 3 {
			t.Errorf("ID of a new schema: got %d, %v, want one above 3", added.ID, err)
		}

		var item struct{ Name string }
		listed := requireCLI(t, exitOK, `"kind":"committed"`, "quarantine", "list", "--data", data, "--output", "json")
		must(t, json.Unmarshal([]byte(listed), &item))
		requireLines(numbered("lost", 0, 5), "quarantine", "export", item.Name, "--data", data)
		b.Kill()
	}
}
