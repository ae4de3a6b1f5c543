package start

import (
	"os"
	"runtime"
)

// minThreads is how many threads of a broker may run Go code at once, also on fewer cores. A thread that waits for the disk keeps its place
// until Go's runtime notices. With as many places as cores, a few writes take all of them, and the loop waits while the cores are idle.
const minThreads = 8

// serveWithThreads is serve in a process that does nothing else.
func serveWithThreads(s BrokerSpec, stop <-chan struct{}) error {
	now := runtime.GOMAXPROCS(0)
	if n := threadCount(os.Getenv("GOMAXPROCS"), now, runtime.NumCPU()); n != now {
		runtime.GOMAXPROCS(n)
	}
	return Serve(s, stop)
}

// threadCount returns how many threads may run Go code at once. What the operator has set stays. So does a number below that of the cores:
// it comes from a container's quota, which more threads would use up in bursts.
func threadCount(set string, now, cores int) int {
	if set != "" || now < cores {
		return now
	}
	return max(now, minThreads)
}
