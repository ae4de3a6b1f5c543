// Package poll waits for sockets and for io_uring on a few goroutines, the pollers, which also run
// the event loop's steps. A small request is then read, decided, submitted to the disk and
// acknowledged without waking another thread:
//
//	epoll_wait → read → step → io_uring_enter → epoll_wait → step → write
//
// Go's own poller needs a goroutine switch for each socket, and wakes a spare thread for each
// switch. With small requests, that costs more than the broker's work.
//
// A socket's reader is ordinary sequential code in a coroutine. Its poller resumes it when data has
// arrived, and it yields when the socket is drained. Before anything that may block or take long,
// the reader calls Detach, and continues on a goroutine of its own until it next waits for data.
// So one connection cannot delay the others, and bulk transfers still use all cores.
//
// A waiting poller keeps its slot in Go's scheduler for up to 10 ms, so a process needs spare slots
// (GOMAXPROCS) to use pollers. They exist only on Linux.
package poll
