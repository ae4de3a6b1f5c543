package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRunningKafkaPreventsTakeover(t *testing.T) {
	d := newKafkaDir(t)
	d.crash()
	file, err := os.OpenFile(filepath.Join(d.path, ".lock"), os.O_RDWR, 0)
	d.check(err)
	defer file.Close()
	// Unlike Kafka's lock, that of an open file description also conflicts within one process.
	d.check(unix.FcntlFlock(file.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
	d.expectRefusal("in use by Apache Kafka", false, ignoreACLs)
}
