package disk

import (
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// A file that is sealed against growth behaves like one on a full disk.
func TestLockFileNeedsNoSpace(t *testing.T) {
	for before, want := range map[string]string{"1234567890\n": strconv.Itoa(os.Getpid()), "": ""} {
		descriptor, err := unix.MemfdCreate(lockName, unix.MFD_ALLOW_SEALING)
		if err != nil {
			t.Fatal(err)
		}
		defer closeDescriptor(descriptor)
		if err := writeFull(descriptor, []byte(before), 0); err != nil {
			t.Fatal(err)
		}
		if _, err := unix.FcntlInt(uintptr(descriptor), unix.F_ADD_SEALS, unix.F_SEAL_GROW); err != nil {
			t.Fatal(err)
		}
		err = writeOwnerPID(descriptor)
		if got := readOwnerPID(descriptor); err != nil || got != want {
			t.Errorf("after %q: got owner %q and error %v, want %q", before, got, err, want)
		}
	}
}
