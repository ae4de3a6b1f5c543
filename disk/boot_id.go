package disk

import (
	"os"
	"strings"
)

// bootID tells one run of the machine's system from the next. Linux says it; elsewhere it is not known, which is "".
func bootID() string {
	p, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(p))
}
