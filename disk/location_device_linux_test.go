package disk

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestCloneOfADeviceHasAnotherIdentity(t *testing.T) {
	// partitionOf returns the directory in sysfs of a disk's first partition.
	partitionOf := func(serial string) string {
		disk := t.TempDir()
		if err := os.Mkdir(filepath.Join(disk, "p1"), 0o700); err != nil {
			t.Fatal(err)
		}
		for name, value := range map[string]string{"serial": serial, "p1/partition": "1"} {
			if err := os.WriteFile(filepath.Join(disk, name), []byte(value+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return disk + "/p1/"
	}
	for _, test := range []struct {
		name, serial, otherSerial, otherMachine string
		isSame                                  bool
	}{
		{"attached to another machine", "vol-1", "vol-1", "b", true},
		{"cloned on the same machine", "vol-1", "vol-2", "a", false},
		{"without a serial number", "", "", "a", true},
		{"without one, on another machine", "", "", "b", false},
	} {
		first := blockDeviceIdentity(partitionOf(test.serial), "a")
		second := blockDeviceIdentity(partitionOf(test.otherSerial), test.otherMachine)
		if slices.Equal(first, second) != test.isSame {
			t.Errorf("%s: got %q and %q", test.name, first, second)
		}
	}
}
