package metadata

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/security"
)

// A user that is deleted and created again gets a new generation, even on a broker that sees only a
// snapshot.
func TestRecreatedUserIsAnotherUser(t *testing.T) {
	user := func(password string) protocol.Message {
		return &protocol.UserScramCredentialRecord{Name: "alice", Mechanism: 1, Salt: []byte("salt"), StoredKey: []byte(password), Iterations: 4096}
	}
	remove := &protocol.RemoveUserScramCredentialRecord{Name: "alice", Mechanism: 1}
	i := &Image{}
	life := func() int64 { return i.Auxiliary.Life(security.ScramSHA256, "alice") }
	apply := func(messages ...protocol.Message) {
		t.Helper()
		if err := i.ApplyBatch(batchOf(t, i.End, messages...)); err != nil {
			t.Fatal(err)
		}
	}
	restore := func(messages ...protocol.Message) {
		t.Helper()
		if err := i.Restore([][]byte{batchOf(t, 0, messages...)}, i.End+record.Offset(10)); err != nil {
			t.Fatal(err)
		}
	}
	if life() != 0 {
		t.Fatal("the user exists before it is created")
	}
	apply(user("one"))
	first := life()
	apply(user("two"))
	if first == 0 || life() != first {
		t.Errorf("a password change changed the generation from %d to %d", first, life())
	}
	restore(user("two"))
	if life() != first {
		t.Errorf("a snapshot changed the generation from %d to %d", first, life())
	}
	restore(user("three"))
	second := life()
	if second == first || second == 0 {
		t.Errorf("a user recreated between snapshots kept generation %d", second)
	}
	apply(remove, user("three"))
	if third := life(); third == second || third == first || third == 0 {
		t.Errorf("a recreated user reused a generation: %d, %d, %d", first, second, third)
	}
	restore(featureRecord("a"))
	if life() != 0 {
		t.Error("a user that is missing from the snapshot still exists")
	}
}
