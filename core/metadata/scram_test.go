package metadata

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/security"
)

// A user that is deleted and created again gets a new generation, even on a broker that sees only a
// snapshot.
func TestAUserWhoIsMadeAgainIsAnother(t *testing.T) {
	user := func(password string) protocol.Message {
		return &protocol.UserScramCredentialRecord{Name: "alice", Mechanism: 1, Salt: []byte("salt"), StoredKey: []byte(password), Iterations: 4096}
	}
	remove := &protocol.RemoveUserScramCredentialRecord{Name: "alice", Mechanism: 1}
	i := &Image{}
	life := func() int64 { return i.Kept.Life(security.ScramSHA256, "alice") }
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
		t.Fatal("there is a user before one is made")
	}
	apply(user("one"))
	first := life()
	apply(user("two"))
	if first == 0 || life() != first {
		t.Errorf("with a new password the user is another: %d, then %d", first, life())
	}
	restore(user("two"))
	if life() != first {
		t.Errorf("after a snapshot the user is another: %d, then %d", first, life())
	}
	restore(user("three"))
	second := life()
	if second == first || second == 0 {
		t.Errorf("who is made again while the broker is away is the same: %d", second)
	}
	apply(remove, user("three"))
	if third := life(); third == second || third == first || third == 0 {
		t.Errorf("who is made again is the same: %d, %d, %d", first, second, third)
	}
	restore(featureRecord("a"))
	if life() != 0 {
		t.Error("who is gone in the snapshot is still there")
	}
}
