package registry_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"barnabas/net/registry"
)

// register returns the id of a schema under a subject of its own.
func (n node) register(t *testing.T, name string) int {
	t.Helper()
	code, body := n.send("POST /subjects/" + name + "/versions " + record(name))
	var response struct{ ID int }
	if err := json.Unmarshal([]byte(body), &response); err != nil || code != 200 {
		t.Fatalf("register %s: got %d %s", name, code, body)
	}
	return response.ID
}

// The directory is copied back twice, without a recovery command. Without its location, it looks as after
// a rollback in place.
func TestRollbackRepeatsNoID(t *testing.T) {
	c := startCluster(t)
	n := c.start(registry.Options{})
	if id := n.register(t, "users"); id != 1 {
		t.Fatalf("first id: got %d, want 1", id)
	}
	n.Close()
	c.Stop()
	backup := t.TempDir()
	must(t, os.CopyFS(backup, os.DirFS(c.DataDir())))
	must(t, os.Remove(filepath.Join(backup, "last-location")))

	issued := map[int]bool{1: true}
	for _, name := range []string{"payments", "refunds"} {
		c.Restart()
		n = c.start(registry.Options{})
		id := n.register(t, name)
		if issued[id] {
			t.Errorf("%s got the id %d again", name, id)
		}
		issued[id] = true
		n.Close()

		n = c.start(registry.Options{})
		if next := n.register(t, name+"2"); next != id+1 {
			t.Errorf("after a restart of the registry alone: got the id %d, want %d", next, id+1)
		}
		n.Close()
		c.Stop()
		must(t, os.RemoveAll(c.DataDir()))
		must(t, os.CopyFS(c.DataDir(), os.DirFS(backup)))
	}
}
