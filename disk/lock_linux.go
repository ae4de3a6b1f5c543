package disk

import (
	"bytes"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// ownerIsDead says whether the process that signed the lock file is gone, or as good as gone. Its id may belong to another one by
// now: in a container the next broker has the same as the last. Whoever was born after the signature did not write it.
func ownerIsDead(descriptor int) bool {
	pid, err := strconv.Atoi(readOwnerPID(descriptor))
	if err != nil || pid <= 0 {
		return false // nobody signed, so nobody has written anything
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
	const blur = 20 * time.Millisecond // of the clocks that births and files have
	return dead || age+blur < time.Since(time.Unix(status.Mtim.Unix()))
}

// processAge returns how long ago a process was born, and whether it has died since and only its parent has not noticed.
func processAge(pid int) (age time.Duration, dead, ok bool) {
	const ticks = 100 // a second, on every machine that Go runs on
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:]) // the name before may hold anything
	var now unix.Timespec
	if err != nil || len(fields) < 20 || unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) != nil {
		return 0, false, false
	}
	startTicks, err := strconv.ParseInt(string(fields[19]), 10, 64)
	dead = fields[0][0] == 'Z' || fields[0][0] == 'X'
	return time.Duration(now.Nano()) - time.Duration(startTicks)*time.Second/ticks, dead, err == nil
}
