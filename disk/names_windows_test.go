package disk

import (
	"errors"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/windows"

	"barnabas/core/env"
)

func TestNativePath(t *testing.T) {
	t.Chdir(`C:\`)
	for path, want := range map[string]string{
		"C:/data/aux.events-0": `\\?\C:\data\aux.events-0`,
		`D:\data/./a/../dot.`:  `\\?\D:\data\dot.`,
		"D:":                   `\\?\D:\`,
		".":                    `\\?\C:\`,
		"data/nul":             `\\?\C:\data\nul`,
		"/data":                `\\?\C:\data`,
		"//host/share/data":    `\\?\UNC\host\share\data`,
		`\\?\C:\data/file`:     `\\?\C:\data\file`,
	} {
		if got := nativePath(path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

// A file that another program has open, as a virus scanner does, is renamed once it is closed.
func TestRetryWhileInUse(t *testing.T) {
	path := tempDir(t) + "/file"
	scanner, err := os.Create(path) // does not allow a rename
	if err != nil {
		t.Fatal(err)
	}
	attempts := 0
	err = retryWhileInUse(func() error {
		if attempts++; attempts == 3 {
			scanner.Close()
		}
		return os.Rename(path, path+"2")
	}, windows.ERROR_SHARING_VIOLATION)
	if err != nil || attempts != 3 {
		t.Errorf("got %v after %d attempts, want success after 3", err, attempts)
	}
}

func TestRenameOfDirectoryInUseCanBeRetried(t *testing.T) {
	defer func(timeout time.Duration) { inUseTimeout = timeout }(inUseTimeout)
	inUseTimeout = 0
	dir := tempDir(t)
	if err := os.WriteFile(dir+"/file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	shell, err := os.Open(dir) // does not allow a rename
	if err != nil {
		t.Fatal(err)
	}
	if err := rename(dir, dir+"2"); classify(err) != env.ErrTooManyFiles {
		t.Errorf("while in use: got %v, want %v", err, env.ErrTooManyFiles)
	}
	shell.Close()
	if err := errors.Join(rename(dir, dir+"2"), rename(dir+"2", dir)); err != nil {
		t.Error(err)
	}
}

func TestWindowsErrorsAreClassified(t *testing.T) {
	for number, want := range map[windows.Errno]error{
		windows.ERROR_DISK_FULL: env.ErrNoSpace, windows.ERROR_WRITE_PROTECT: env.ErrReadOnly,
		windows.ERROR_ACCESS_DENIED: env.ErrPermission, windows.ERROR_CRC: env.ErrIO,
	} {
		if err := wrapError("write", "file", number); !errors.Is(err, want) {
			t.Errorf("%v is not %v", err, want)
		}
	}
}
