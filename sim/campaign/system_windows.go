package campaign

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// lockFile locks a file until it is closed or the process ends. Unless wait is set, it returns
// errLocked if the file is locked already.
func lockFile(path string, wait bool) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	how := uint32(windows.LOCKFILE_EXCLUSIVE_LOCK)
	if !wait {
		how |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	// Other processes cannot read a locked range, so it lies beyond the file's contents.
	if err := windows.LockFileEx(windows.Handle(file.Fd()), how, 0, 1, 0, &windows.Overlapped{Offset: 1 << 30}); err != nil {
		file.Close()
		if err == windows.ERROR_LOCK_VIOLATION {
			err = errLocked
		}
		return nil, fmt.Errorf("could not lock %s: %w", path, err)
	}
	return file, nil
}

// detach keeps the terminal's Ctrl-C from reaching a worker, where it would look like a crash.
func detach(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NEW_PROCESS_GROUP}
}

// cpuTime returns the CPU time that this process has used.
func cpuTime() time.Duration {
	var creation, exit, kernel, user windows.Filetime
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &creation, &exit, &kernel, &user) // fails only for invalid arguments
	ticks := func(t windows.Filetime) int64 { return int64(t.HighDateTime)<<32 | int64(t.LowDateTime) }
	return time.Duration(ticks(kernel)+ticks(user)) * 100 * time.Nanosecond
}
