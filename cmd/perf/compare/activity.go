//go:build linux

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/fuzz/harness"
)

// ticksPerSecond is USER_HZ, the unit of CPU times in /proc.
const ticksPerSecond = 100

// activity holds cumulative counters of what the machine does beside the measurement.
type activity struct {
	at                    time.Time
	others, kernel, steal float64 // CPU seconds of other processes, of kernel threads, and of the host
	otherBytes            float64 // read from and written to block devices by other processes
}

// readActivity reads the counters. The measurement is this process and its children, except for
// the brokers of the waiting cluster, which may be nil. The counters of a process include its
// finished children, so short-lived processes count too.
func readActivity(waiting *cluster) activity {
	a := activity{at: time.Now()}
	stat, _ := os.ReadFile("/proc/stat")
	line, _, _ := bytes.Cut(stat, []byte("\n"))
	if n := parseNumbers(line); len(n) > 8 { // cpu user nice system idle iowait irq softirq steal
		a.steal = n[8] / ticksPerSecond
	}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		stat, _ := os.ReadFile(dir + "/stat") // empty if the process has just exited
		parent, isKernel, cpu := parseProcessStat(stat)
		isWaiting := waiting != nil && slices.ContainsFunc(waiting.processes, func(p *harness.Process) bool { return p.Cmd.Process.Pid == pid })
		switch {
		case isKernel:
			a.kernel += cpu
		case isWaiting || pid != os.Getpid() && parent != os.Getpid():
			a.others += cpu
			a.otherBytes += sumFields(dir+"/io", "read_bytes:", "write_bytes:")
		}
	}
	return a
}

// parseProcessStat parses /proc/PID/stat. The CPU seconds include those of finished children.
func parseProcessStat(stat []byte) (parent int, isKernel bool, cpu float64) {
	const kernelThreadFlag = 0x200000
	n := parseNumbers(stat[bytes.LastIndexByte(stat, ')')+1:]) // the name may contain anything
	if len(n) < 15 {
		return 0, false, 0
	}
	return int(n[1]), int64(n[6])&kernelThreadFlag != 0, (n[11] + n[12] + n[13] + n[14]) / ticksPerSecond
}

// parseNumbers returns a number for each field of the text, or 0 if it is none.
func parseNumbers(text []byte) (numbers []float64) {
	for field := range bytes.FieldsSeq(text) {
		n, _ := strconv.ParseFloat(string(field), 64)
		numbers = append(numbers, n)
	}
	return numbers
}

// sumFields adds the numbers that follow the given names in a file. An unreadable file counts as 0.
func sumFields(file string, names ...string) (sum float64) {
	text, _ := os.ReadFile(file)
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && slices.Contains(names, fields[0]) {
			n, _ := strconv.ParseFloat(fields[1], 64)
			sum += n
		}
	}
	return sum
}

// since returns the average rates between two readings.
func (a activity) since(before activity) values {
	// The counters advance in ticks, which would dominate a shorter interval.
	rate := func(amount float64) float64 { return max(amount, 0) / max(a.at.Sub(before.at).Seconds(), 1) }
	return values{
		otherCores:     rate(a.others - before.others),
		kernelCores:    rate(a.kernel - before.kernel),
		stealPercent:   100 * rate(a.steal-before.steal) / float64(runtime.NumCPU()),
		otherMegabytes: rate(a.otherBytes-before.otherBytes) / 1e6,
	}
}

// wasBusy reports whether the machine did enough beside a measurement to disturb it. Kernel threads
// do not count, because they mostly write back the load's own data.
func (r result) wasBusy() bool {
	v := r.Values
	return v[otherCores] > 0.15 || v[stealPercent] > 10 || v[otherMegabytes] > 10
}
