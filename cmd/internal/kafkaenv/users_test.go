package kafkaenv

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"barnabas/core/config"
)

func TestFormatUserKeepsItsPassword(t *testing.T) {
	want := config.User{Name: "the shop", Password: ` two; tea\pots `, Mechanism: "SCRAM-SHA-512"}
	environ := []string{
		"KAFKA_LISTENERS=SASL_PLAINTEXT://:1", "KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256,SCRAM-SHA-512",
		formatUsersVariable + "=" + want.Mechanism + "," + want.Name + "," + want.Password + "\n",
	}
	if c, err := Read(Machine{Environ: environ}, nil); err != nil || !slices.Equal(c.Users, []config.User{want}) {
		t.Errorf("users: got %v and error %v, want %v", c.Users, err, want)
	}
}

// Scripts format with a random ID at every start, and rely on --ignore-formatted.
func TestFormatClusterIDAppliesToANewDirectory(t *testing.T) {
	empty, formatted := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(formatted, "meta.properties"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		variable, dir, want string
		warnings            int
	}{{"", empty, "a", 0}, {"", formatted, "", 0}, {"a", formatted, "a", 0}, {"b", empty, "b", 1}} {
		got, err := Read(Machine{Environ: []string{formatIDVariable + "=a", "CLUSTER_ID=" + c.variable}}, nil)
		if err != nil || got.ClusterIDOf(c.dir) != c.want || len(got.Warnings) != c.warnings {
			t.Errorf("%+v: got the ID %q, warnings %q and error %v", c, got.ClusterIDOf(c.dir), got.Warnings, err)
		}
	}
}
