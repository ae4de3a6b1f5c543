//go:build e2e

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// The journal has the only copy of the topic, its records and the group's offsets.
func TestRebuildADamagedJournal(t *testing.T) {
	t.Parallel()
	expectAlarms(t, `DATA LOSS|rebuilding the journal`)
	dir, flags := t.TempDir(), setFlags(quickGroups...)
	p := newProcedure(t, startBroker(t, dir, flags...))
	unread := p.produce("orders")[100:]
	p.run("consume", "orders", "--group", "shop", "-n", "100")
	p.run("produce", "orders", "-f", p.fileWith("destroyed\n"))
	unread = append(unread, p.produce("orders")...)
	requireCLI(t, 1, "stop the broker first", "rebuild-journal", "--data", dir, "--yes")
	p.via.Kill()
	requireCLI(t, 1, "needs no rebuild", "rebuild-journal", "--data", dir, "--yes")

	path := filepath.Join(dir, "journal-0000000001.segment")
	content := []byte(readFile(path))
	clear(content[:4096])
	must(t, os.WriteFile(path, content, 0o600))
	requireCLI(t, exitOK, "nothing that the journal", "rebuild-journal", "--data", dir, "--dry-run")

	content[bytes.Index(content, []byte("destroyed"))] ^= 1
	must(t, os.WriteFile(path, content, 0o600))
	requireCLI(t, 2, "add --yes", "rebuild-journal", "--data", dir)
	requireCLI(t, exitViolation, "barnabas rebuild-journal", "doctor", "--data", dir)
	requireCLI(t, exitOK, "lost: offsets", "rebuild-journal", "--data", dir, "--yes")
	requireCLI(t, exitViolation, "rebuild the journal", "doctor", "--data", dir)

	p.via = startBroker(t, dir, flags...)
	p.verify()
	p.wantValues(unread, "consume", "orders", "--group", "shop", "-e")
	p.via.stop(t)
	requireCLI(t, exitOK, "serve everything", "doctor", "--data", dir, "--deep")
}
