package proctree

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// isolate gives the program a session, which its descendants keep when they change their process
// group or lose their parent. The kernel kills the program if its own parent is killed.
func isolate(attributes *syscall.SysProcAttr) {
	attributes.Setsid, attributes.Setpgid, attributes.Pdeathsig = true, false, syscall.SIGKILL
}

// members finds the processes of a tree: those of its session, and their descendants. It misses only
// a daemon, which has left the session and lost its parent before a search has seen it.
type members struct {
	mu    sync.Mutex
	known map[processID]bool // found by the last search
}

// processID includes the start time, because the kernel reuses PIDs.
type processID struct{ pid, startTime int }

type process struct {
	processID
	parent, group, session int
	hasExited              bool // it only waits to be reaped
}

// groups returns the process groups that have a running member of the tree with this ID.
func (m *members) groups(id int) (groups []int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := listProcesses()
	if len(all) == 0 { // /proc is not mounted
		return firstGroup(id)
	}
	var found []process
	children := make(map[int][]process) // that are not yet found, by parent
	for _, p := range all {
		if p.session == id || m.known[p.processID] {
			found = append(found, p)
		} else {
			children[p.parent] = append(children[p.parent], p)
		}
	}
	m.known = make(map[processID]bool)
	for at := 0; at < len(found); at++ {
		p := found[at]
		found, m.known[p.processID] = append(found, children[p.pid]...), true
		if !p.hasExited && !slices.Contains(groups, p.group) {
			groups = append(groups, p.group)
		}
	}
	return groups
}

func listProcesses() (all []process) {
	// The indexes of the fields that follow "PID (NAME)" in proc_pid_stat(5).
	const stateAt, parentAt, groupAt, sessionAt, threadsAt, startTimeAt = 0, 1, 2, 3, 17, 19
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile("/proc/" + entry.Name() + "/stat") // empty if the process is gone
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if len(fields) <= startTimeAt {
			continue
		}
		number := func(at int) int {
			n, _ := strconv.Atoi(fields[at])
			return n
		}
		// A process that is being reaped has the group 0 or -1, which kill(2) would misinterpret.
		if number(groupAt) > 1 {
			all = append(all, process{
				processID: processID{pid, number(startTimeAt)},
				parent:    number(parentAt), group: number(groupAt), session: number(sessionAt),
				hasExited: fields[stateAt] == "Z" && number(threadsAt) <= 1,
			})
		}
	}
	return all
}
