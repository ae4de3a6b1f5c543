package start

import (
	"os"
	"runtime"
)

// minThreads is the minimum GOMAXPROCS of a broker, even on fewer cores. A thread that blocks in
// disk I/O keeps its P until the runtime retakes it. With one P per core, a few writes hold them
// all, and the event loop waits while the cores are idle.
const minThreads = 8

// serveWithThreads adjusts GOMAXPROCS, GOGC and GOMEMLIMIT, and calls Serve. It is for a process
// that runs only brokers.
func serveWithThreads(s BrokerSpec, stop <-chan struct{}) error {
	now := runtime.GOMAXPROCS(0)
	if n := threadCount(os.Getenv("GOMAXPROCS"), now, runtime.NumCPU()); n != now {
		runtime.GOMAXPROCS(n)
	}
	brokers := 1
	if s.cluster != nil {
		brokers = s.cluster.brokers
	}
	s.pollers = pollerCount(runtime.GOMAXPROCS(0), runtime.NumCPU(), brokers)
	limitHeapHeadroom(s.Settings.HasTieredStorage())
	limitHeap(s, brokers)
	return Serve(s, stop)
}

// threadCount returns the GOMAXPROCS to use. It keeps an explicit setting, and also a value below
// the core count: that comes from a container's CPU quota, which more threads would exhaust in
// bursts.
func threadCount(set string, now, cores int) int {
	if set != "" || now < cores {
		return now
	}
	return max(now, minThreads)
}

// maxPollers is enough to keep the event loop busy, which takes about a quarter of the CPU.
const maxPollers = 4

// pollerCount returns the number of pollers for each of the process's brokers. A waiting poller keeps
// its P, so they get at most half of them, and none if there are few.
func pollerCount(threads, cores, brokers int) int {
	if threads < minThreads {
		return 0
	}
	return min(max(cores/2/brokers, 1), maxPollers, threads/2/brokers)
}
