package replicas

// In this scenario a link between two brokers fails amid concurrent transactions, and stays down. The
// third broker can always relay, so all work must complete exactly once (rule T13).

import (
	"fmt"
	"time"

	"barnabas/sim/scenario"
)

// failedLinksSetup gives all writers one coordinator, so that their calls queue behind each other.
func failedLinksSetup(d *scenario.Draws) scenario.Setup {
	return handoverSetup(d).With("transaction.state.log.num.partitions", "1")
}

func playFailedLinks(r *scenario.Run) {
	r.MakeTopic(peerTopic, peerPartitions)
	var writers []*retryingWriter
	for i := range 4 {
		writers = append(writers, newRetryingWriter(r, fmt.Sprint("writer-", i)))
	}
	pause := func() time.Duration { return time.Duration(r.Between(1, 400)) * time.Millisecond }
	for range 2 {
		r.Calm()
		running := len(writers)
		for _, w := range writers {
			r.Go(func(r *scenario.Run) {
				for range 3 {
					w.transact(r, pause())
				}
				running--
			})
		}
		r.Sleep(pause())
		ids := scenario.Shuffled(r, r.Brokers())
		r.Step("the link between brokers %d and %d fails", ids[0], ids[1])
		r.Cut(ids[0], ids[1])
		setShareOffset(r, peerTopic, int32(r.Below(peerPartitions)))
		for running > 0 { // each request has a deadline
			r.Sleep(pause())
		}
		r.Mend()
	}
	checkWriters(r, writers...)
}
