package record

import (
	"encoding/hex"
	"errors"
	"testing"
)

// goldenMarker is the record that Apache Kafka writes for a commit with coordinator epoch 5.
const goldenMarker = "20" + "00" + "00" + "00" + "08" + "00000001" + "0c" + "000000000005" + "00"

func TestMarkersAreThoseOfKafka(t *testing.T) {
	batch := AppendMarker(nil, Marker{Committed: true, CoordinatorEpoch: 5}, 7, 3, 1000)
	h, err := Check(batch)
	if err != nil || !h.Attributes.IsMarker() || h.ProducerID != 7 || h.ProducerEpoch != 3 || h.BaseSequence != -1 {
		t.Fatalf("%+v, %v", h, err)
	}
	if got := hex.EncodeToString(batch[HeaderBytes:]); got != goldenMarker {
		t.Errorf("got  %s\nwant %s", got, goldenMarker)
	}
	for _, want := range []Marker{{true, 5}, {false, 1 << 30}, {false, 0}} {
		batch := AppendMarker(nil, want, 7, 3, 1000)
		h, _ := Check(batch)
		if got, err := ParseMarker(batch, &h); got != want || err != nil {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
	}
}

func TestWhatIsNoMarker(t *testing.T) {
	for name, key := range map[string][]byte{"short key": {0, 0}, "another type": {0, 0, 0, 2}} {
		b := NewBuilder(nil, TransactionalBatch|ControlBatch, 0)
		b.Append(1, key, make([]byte, 6))
		batch := b.Finish(0)
		h, _ := Check(batch)
		if _, err := ParseMarker(batch, &h); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
