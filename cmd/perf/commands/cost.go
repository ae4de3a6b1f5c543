//go:build linux

package main

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// cost is what a line has consumed, in seconds and bytes.
type cost struct {
	wall, cpu, memory       float64
	ioBytes                 float64 // that the command has read and written, in files, pipes and sockets
	brokerCPU, brokerMemory float64
	requests                float64
	brokerBytes             float64 // of the broker's requests, responses and compactions
}

// measure runs a row. The scrapes enclose the other readings, so that their CPU is not counted.
func (t *trial) measure(r row) (c cost, err error) {
	before, err := t.scrape()
	if err != nil {
		return c, err
	}
	requests, brokerBytes := brokerCounts(before)
	if err := t.resetPeaks(); err != nil {
		return c, err
	}
	ioBefore, errBefore := ioBytes()
	brokerCPU, began := t.brokerCPU(), time.Now()
	state, err := t.execute(r)
	if err != nil {
		return c, err
	}
	c.wall, c.brokerCPU = time.Since(began).Seconds(), t.brokerCPU()-brokerCPU
	c.cpu, c.memory = (state.UserTime() + state.SystemTime()).Seconds(), float64(state.SysUsage().(*syscall.Rusage).Maxrss)*1024
	ioAfter, errAfter := ioBytes()
	if r.await == nil { // its polls would be counted
		c.ioBytes = ioAfter - ioBefore
	}
	for _, b := range t.brokers {
		c.brokerMemory += float64(b.Memory("VmHWM"))
	}
	after, err := t.scrape()
	if err := cmp.Or(errBefore, errAfter, err); err != nil {
		return c, err
	}
	c.requests, c.brokerBytes = brokerCounts(after)
	c.requests, c.brokerBytes = c.requests-requests, c.brokerBytes-brokerBytes
	if r.printsAll {
		err = t.checkOutput(r.line)
	}
	return c, err
}

func brokerCounts(sum func(prefix string) float64) (requests, bytes float64) {
	return sum("barnabas_request_seconds_count"), sum("barnabas_network_received_bytes_total") +
		sum("barnabas_network_sent_bytes_total") + sum(`barnabas_disk_io_bytes_total{class="compaction"`)
}

func (t *trial) brokerCPU() (seconds float64) {
	for _, b := range t.brokers {
		seconds += b.Usage().CPU.Seconds()
	}
	return seconds
}

// resetPeaks lowers the peak resident size of the brokers to the current one. It does the same for
// this process, whose peak a child inherits.
func (t *trial) resetPeaks() error {
	debug.FreeOSMemory()
	reset := func(pid int) error { return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0) }
	err := reset(os.Getpid())
	for _, b := range t.brokers {
		err = cmp.Or(err, reset(b.Cmd.Process.Pid))
	}
	return err
}

// ioBytes returns the bytes of the reads and writes of this process and of its exited children.
func ioBytes() (float64, error) {
	self, err := procfs.Self()
	if err != nil {
		return 0, err
	}
	counts, err := self.IO()
	return float64(counts.RChar + counts.WChar), err
}

// checkOutput requires a line of output for each unit of the size.
func (t *trial) checkOutput(line string) error {
	out, err := os.Open(t.path("out"))
	if err != nil {
		return err
	}
	defer out.Close()
	count, lines := 0, bufio.NewScanner(out)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		count++
	}
	if count < t.size {
		return cmp.Or(lines.Err(), fmt.Errorf("%s: lines of output: got %d, want at least %d", line, count, t.size))
	}
	return nil
}
