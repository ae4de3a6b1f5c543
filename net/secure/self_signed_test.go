package secure

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestEnsureKeepsAnOperatorsKey(t *testing.T) {
	files := SelfSignedIn(t.TempDir())
	authority, key, err := SelfSignedIn(t.TempDir()).ensureCA(time.Now()) // a pair with another subject
	if err != nil {
		t.Fatal(err)
	}
	err = writePEM(files.KeyStoreFile, key, authority.Raw)
	want, readErr := os.ReadFile(files.KeyStoreFile)
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	if _, err := files.Ensure([]string{"localhost"}, time.Now()); err == nil || !strings.Contains(err.Error(), "not generated here") {
		t.Errorf("got error %v, want one about the foreign key", err)
	}
	if got, _ := os.ReadFile(files.KeyStoreFile); !bytes.Equal(got, want) {
		t.Error("the key was replaced")
	}
}
