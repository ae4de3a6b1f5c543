package txn

import (
	"fmt"
	"testing"
	"time"
)

// timedOut returns a coordinator that has aborted the transaction of producer 1001 in that epoch.
func timedOut(t *testing.T, version, epoch int16, reload bool) *fakeHost {
	d := newFakeHost(t)
	d.version = version
	d.init(-1, -1)
	d.machine.byID.At("shop").epoch = epoch
	d.add(1001, epoch)
	d.advance(31 * time.Second)
	if d.completeMarkers(); reload {
		d.start()
	}
	return d
}

func TestProducerRecoversAfterTimeout(t *testing.T) {
	for _, c := range []struct {
		epoch        int16
		nextProducer int64
		nextEpoch    int16
	}{{0, 1001, 1}, {maxProducerEpoch - 1, 1001, maxProducerEpoch}, {maxProducerEpoch, 1002, 0}} {
		for _, reload := range []bool{false, true} {
			t.Run(fmt.Sprintf("epoch=%d,reload=%t", c.epoch, reload), func(t *testing.T) {
				next := formatResult(c.nextProducer, c.nextEpoch, nil)
				d := timedOut(t, 2, c.epoch, reload)
				d.expect("add", d.add(1001, c.epoch), "PRODUCER_FENCED")
				d.expect("commit", d.end(1001, c.epoch, true, true), "INVALID_TXN_STATE")
				d.expect("abort in the old protocol", d.end(1001, c.epoch, false, false), "PRODUCER_FENCED")
				d.expect("abort", d.end(1001, c.epoch, false, true), next)
				d.start()
				d.expect("retried abort", d.end(1001, c.epoch, false, true), next)
				d.expect("next transaction", d.add(c.nextProducer, c.nextEpoch), next)

				d = timedOut(t, 2, c.epoch, reload)
				d.expect("init", d.init(1001, c.epoch), next)
				d.expect("retried init", d.init(1001, c.epoch), next)
				d.expect("next transaction", d.add(c.nextProducer, c.nextEpoch), next)
			})
		}
	}
}

func TestTimeoutFencesBeforeVersion2(t *testing.T) {
	d := timedOut(t, 1, 0, false)
	d.expect("abort", d.end(1001, 0, false, true), "PRODUCER_FENCED")
	d.expect("init", d.init(1001, 0), "PRODUCER_FENCED")
}

func TestReplacedProducerDoesNotRecoverAfterTimeout(t *testing.T) {
	d := timedOut(t, 2, 0, false)
	d.expect("successor", d.init(-1, -1), "1001/2")
	d.expect("abort", d.end(1001, 0, false, true), "PRODUCER_FENCED")
	d.expect("init", d.init(1001, 0), "PRODUCER_FENCED")
}

func TestEpochBumpDuringOwnTransaction(t *testing.T) {
	d := newFakeHost(t)
	d.init(-1, -1)
	d.add(1001, 0)
	d.expect("init", d.init(1001, 0), "CONCURRENT_TRANSACTIONS")
	d.completeMarkers()
	d.expect("retried init", d.init(1001, 0), "1001/1")
}

func TestReservedEpochsAreRejected(t *testing.T) {
	d := timedOut(t, 2, maxProducerEpoch, false)
	d.expect("add in the coordinator's epoch", d.add(1001, maxProducerEpoch+1), "PRODUCER_FENCED")
	d.expect("abort in the coordinator's epoch", d.end(1001, maxProducerEpoch+1, false, true), "PRODUCER_FENCED")
	d = timedOut(t, 1, 0, false)
	d.expect("abort without an epoch", d.end(1001, noEpoch, false, true), "PRODUCER_FENCED")
}

// The transaction has a timeout of 30 s, and is 20 s old when another coordinator loads it.
func TestTimeoutRunsFromRecordedStart(t *testing.T) {
	for _, c := range []struct{ skew, remaining time.Duration }{
		{0, 10 * time.Second},
		{5 * time.Second, 5 * time.Second},
		{time.Hour, 0},
		{-time.Hour, 30 * time.Second},
	} {
		d := newFakeHost(t)
		d.advance(2 * time.Hour)
		d.init(-1, -1)
		d.add(1001, 0)
		d.advance(20 * time.Second)
		d.skew = c.skew
		d.start()
		if d.advance(c.remaining - time.Millisecond); len(d.markers) > 0 {
			t.Errorf("clock skew %v: aborted less than %v after the load", c.skew, c.remaining)
		}
		if d.advance(3 * time.Millisecond); len(d.markers) != 1 {
			t.Errorf("clock skew %v: still ongoing %v after the load", c.skew, c.remaining)
		}
	}
}
