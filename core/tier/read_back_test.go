package tier

import (
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/simstore"
)

// eachDamage runs the test with each way to damage an object.
func eachDamage(t *testing.T, test func(t *testing.T, damage func(*simstore.Store, Object))) {
	for name, damage := range map[string]func(*simstore.Store, Object){
		"lost":    func(s *simstore.Store, o Object) { s.Remove(testPrefix(0) + o.Name()) },
		"batch":   func(s *simstore.Store, o Object) { s.Corrupt(testPrefix(0)+o.Name(), int(o.BatchBytes-1)) },
		"trailer": func(s *simstore.Store, o Object) { s.Corrupt(testPrefix(0)+o.Name(), int(o.Size-1)) },
	} {
		t.Run(name, func(t *testing.T) { test(t, damage) })
	}
}

// newUploadedBroker returns a leader that has the offsets 0 to 23 both on disk and in three objects.
func newUploadedBroker(t *testing.T) (*testBroker, []Object) {
	b := newTestBroker(t, 1, keepLocal)
	b.produce(25)
	b.advance(3 * testInterval)
	b.wantObjects(0, 8, 8, 16, 16, 24)
	objects, _ := b.stored(0)
	return b, objects
}

func TestLeaderUploadsADamagedObjectAgain(t *testing.T) {
	eachDamage(t, func(t *testing.T, damage func(*simstore.Store, Object)) {
		b, objects := newUploadedBroker(t)
		damage(b.Store, objects[1])
		b.Store.Intercept = func(r *simstore.Request) {
			if r.Op == simstore.OpPut {
				r.Effect = simstore.Down
			}
		}
		b.config.LocalRetentionBytes = 1
		b.publish()
		b.advance(time.Minute)
		b.wantStarts(0, 8)
		b.Store.Intercept = nil
		b.advance(2 * maxBackoff)
		b.wantStarts(0, 24)
		b.wantObjects(0, 8, 8, 16, 16, 24)
	})
}

func TestFollowerUploadsADamagedObjectAgain(t *testing.T) {
	eachDamage(t, func(t *testing.T, damage func(*simstore.Store, Object)) {
		b, objects := newUploadedBroker(t)
		b.elect(2)
		b.advance(2 * simhook.KnobCatalogIdleTime.DefaultDuration())
		damage(b.Store, objects[1])
		b.config.LocalRetentionBytes = 1
		b.publish()
		b.advance(3 * testInterval)
		b.wantStarts(0, 8)
		b.advance(time.Minute)
		b.wantStarts(0, 24)
		b.wantObjects(0, 8, 8, 16, 16, 24)
	})
}
