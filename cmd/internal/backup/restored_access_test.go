package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestRestoredUsersWaitForTheConfirmation(t *testing.T) {
	target := t.TempDir()
	writeSample(t, target)
	as := func(user, password string) string {
		file := filepath.Join(t.TempDir(), "client.properties")
		check(t, os.WriteFile(file, fmt.Appendf(nil, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\n"+
			"sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=%q password=%q;\n",
			user, password), 0o600))
		return "--command-config=" + file
	}
	const password = "long enough to be a password"
	address := startRestored(t, target, "latest", "listeners=SASL_PLAINTEXT://127.0.0.1:0", "admin.password="+password).Address()
	run("topic", "list", "-b", address, as("ann", "sample")).expect(t, 1, "confirm-recovery")
	run("cluster", "confirm-recovery", "--yes", "-b", address, as("admin", password)).expect(t, 0)
	run("topic", "list", "-b", address, as("ann", "sample")).expect(t, 0, "orders")

	// The authorizer covers the users that do not log in with a stored password.
	b := startRestored(t, target, "latest", authorizer[0], "super.users=User:other", "allow.everyone.if.no.acl.found=true")
	run("topic", "create", "new", "-b", b.Address()).expect(t, 1, "AUTHORIZATION_FAILED")
}
