package disk

import (
	"bytes"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// ownerIsDead reports whether the process that wrote the lock file has exited or is a zombie. Its
// PID may have been reused: in a container, each broker gets the same one. A process that started
// after the file was written is not the owner.
func ownerIsDead(descriptor int) bool {
	pid, err := strconv.Atoi(readOwnerPID(descriptor))
	if err != nil || pid <= 0 {
		return false // no process recorded its PID, so none has written anything
	}
	if unix.Kill(pid, 0) == unix.ESRCH {
		return true
	}
	age, dead, ok := processAge(pid)
	if !ok {
		return false
	}
	var status unix.Stat_t
	if retryOnEINTR(func() error { return unix.Fstat(descriptor, &status) }) != nil {
		return false
	}
	const blur = 20 * time.Millisecond // tolerance between process start times and file times
	return dead || age+blur < time.Since(time.Unix(status.Mtim.Unix()))
}

// processAge returns how long ago a process started, and whether it is a zombie.
func processAge(pid int) (age time.Duration, dead, ok bool) {
	const ticks = 100 // per second, on every platform that Go supports
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	// the command name before it may contain any character
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:])
	var now unix.Timespec
	if err != nil || len(fields) < 20 || unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) != nil {
		return 0, false, false
	}
	startTicks, err := strconv.ParseInt(string(fields[19]), 10, 64)
	dead = fields[0][0] == 'Z' || fields[0][0] == 'X'
	return time.Duration(now.Nano()) - time.Duration(startTicks)*time.Second/ticks, dead, err == nil
}
