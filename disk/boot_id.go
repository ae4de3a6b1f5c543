package disk

import (
	"os"
	"strings"
)

// bootID returns an ID that changes with each boot of the machine. Only Linux provides one;
// elsewhere it is "".
func bootID() string {
	p, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(p))
}
