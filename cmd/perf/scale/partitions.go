//go:build linux

package main

// measurePartitions writes one batch of 3,000 bytes to each partition of a broker, and restarts it.
func measurePartitions(r *run, partitions int) {
	r.createBrokers(1)
	t := r.newTopics("events", partitions, 1, 3000)
	create := r.step("create", t.create, r.awaitIdle)
	r.report("create: CPU s", create.cpu.Seconds())

	acknowledged := r.step("produce", t.produceRound(0))
	r.reportTimes("produce until acknowledged", acknowledged)
	produce := r.step("produce", r.awaitIdle).plus(acknowledged.usage)
	r.report("produce until idle: CPU s", produce.cpu.Seconds())
	r.report("produce until idle: MB written", float64(produce.written)/1e6)
	r.report("create and produce: CPU s", (create.cpu + produce.cpu).Seconds())
	r.reportMemory("create and produce")

	r.step("kill -9", r.kill)
	reportStart(r, "after kill -9", t)

	stop := r.step("clean stop", r.terminate)
	r.reportTimes("clean stop", stop)
	r.report("clean stop: MB written", float64(stop.written)/1e6)
	reportStart(r, "after the clean stop", t)
	// A small load stays in the journal until the clean stop, so only the total has the same work.
	r.report("total: CPU s", r.usage().cpu.Seconds())
}

// reportStart starts the broker and reads all records. Both times count from the start.
func reportStart(r *run, when string, t *topics) {
	ready := r.step("start "+when, r.start)
	r.reportTimes("ready "+when, ready)
	read := r.step("read "+when, t.verify)
	r.reportTimes("all read "+when, cost{ready.plus(read.usage), ready.elapsed + read.elapsed})
	r.reportMemory("all read " + when)
}
