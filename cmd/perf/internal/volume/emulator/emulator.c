// emulator FILE BYTES BYTES_PER_S IOPS LATENCY_S BURST_S mounts a file in memory over FILE. Under a
// loop device, it behaves like a cloud volume: reads and writes share one FIFO queue and both
// limits, an operation is at most 256 KiB, and unused capacity is kept for BURST_S.
//
// It is one real-time thread in C, so that neither a runtime nor the load delays a completion.
#define _GNU_SOURCE
#define FUSE_USE_VERSION 34
#include <errno.h>
#include <fuse_lowlevel.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>

constexpr unsigned QUEUE_LENGTH = 4096;
constexpr size_t OPERATION_BYTES = 256 << 10;

struct transfer {
	fuse_req_t request;
	double due;
	size_t size, offset;
	bool is_read;
};

static struct transfer queue[QUEUE_LENGTH];
static unsigned head, tail;
static char *data;
static size_t capacity;
static double bandwidth, iops, latency, burst;
static double bytes_due, operations_due; // when each limit has admitted all queued transfers
static size_t last_end[2];               // of the last write and of the last read

static double max(double a, double b) { return a > b ? a : b; }

static double now() {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

// enqueue schedules the completion of a transfer, or fails the transfer and returns false.
static bool enqueue(fuse_req_t request, size_t size, size_t offset, bool is_read) {
	if (offset + size > capacity || tail - head == QUEUE_LENGTH) {
		fuse_reply_err(request, EIO);
		return false;
	}
	double t = now(), operations = (size + OPERATION_BYTES - 1) / OPERATION_BYTES;
	if (head != tail && offset == last_end[is_read]) // a busy volume merges sequential transfers
		operations = (double)size / OPERATION_BYTES;
	last_end[is_read] = offset + size;
	bytes_due = max(bytes_due, t - burst) + size / bandwidth;
	operations_due = max(operations_due, t - burst) + operations / iops;
	double due = max(t, max(bytes_due, operations_due)) + latency;
	queue[tail++ % QUEUE_LENGTH] = (struct transfer){request, due, size, offset, is_read};
	return true;
}

// complete_due completes the transfers that are due, and returns the seconds to wait for the next.
static double complete_due() {
	for (; head != tail; head++) {
		struct transfer *t = &queue[head % QUEUE_LENGTH];
		double wait = t->due - now();
		if (wait > 0)
			return wait;
		if (t->is_read)
			fuse_reply_buf(t->request, data + t->offset, t->size);
		else
			fuse_reply_write(t->request, t->size);
	}
	return 60;
}

static void on_init(void *, struct fuse_conn_info *connection) {
	connection->max_background = connection->congestion_threshold = QUEUE_LENGTH / 2;
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *) {
	struct stat attributes = {.st_ino = inode, .st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = capacity};
	fuse_reply_attr(request, &attributes, 1e6);
}

static void on_read(fuse_req_t request, fuse_ino_t, size_t size, off_t offset, struct fuse_file_info *) {
	enqueue(request, size, offset, true);
}

static void on_write(fuse_req_t request, fuse_ino_t, const char *bytes, size_t size, off_t offset,
		     struct fuse_file_info *) {
	if (enqueue(request, size, offset, false))
		memcpy(data + offset, bytes, size);
}

int main(int argc, char **argv) {
	if (argc != 7) {
		fputs("usage: emulator FILE BYTES BYTES_PER_S IOPS LATENCY_S BURST_S\n", stderr);
		return 2;
	}
	capacity = atoll(argv[2]);
	bandwidth = atof(argv[3]);
	iops = atof(argv[4]);
	latency = atof(argv[5]);
	burst = atof(argv[6]);
	data = mmap(nullptr, capacity, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (data == MAP_FAILED) {
		perror("mmap");
		return 1;
	}
	// Later page faults would count as the device's time. The priority rises only after this work.
	madvise(data, capacity, MADV_HUGEPAGE);
	if (madvise(data, capacity, MADV_POPULATE_WRITE)) {
		perror("populate memory");
		return 1;
	}
	if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1}))
		perror("the emulator has no real-time priority");
	prctl(PR_SET_TIMERSLACK, 1);

	struct fuse_lowlevel_ops handlers = {.init = on_init, .getattr = on_getattr, .read = on_read, .write = on_write};
	struct fuse_args args = FUSE_ARGS_INIT(1, argv);
	struct fuse_session *session = fuse_session_new(&args, &handlers, sizeof handlers, nullptr);
	if (!session || fuse_session_mount(session, argv[1]))
		return 1; // libfuse has printed the reason
	for (struct fuse_buf buffer = {};;) {
		double wait = complete_due();
		struct timespec timeout = {.tv_sec = wait, .tv_nsec = (wait - (long)wait) * 1e9};
		struct pollfd requests = {.fd = fuse_session_fd(session), .events = POLLIN};
		if (ppoll(&requests, 1, &timeout, nullptr) <= 0)
			continue;
		if (fuse_session_receive_buf(session, &buffer) <= 0)
			return 0; // the file was unmounted
		fuse_session_process_buf(session, &buffer);
	}
}
