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
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Dir(root+formatUsersFile), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(root+formatUsersFile, []byte(want.Name+","+want.Password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	environ := []string{"KAFKA_LISTENERS=SASL_PLAINTEXT://:1", "KAFKA_SASL_ENABLED_MECHANISMS=SCRAM-SHA-512"}
	if c, err := Read(Machine{Environ: environ, Root: root}, nil); err != nil || !slices.Equal(c.Users, []config.User{want}) {
		t.Errorf("users: got %v and error %v, want %v", c.Users, err, want)
	}
}
