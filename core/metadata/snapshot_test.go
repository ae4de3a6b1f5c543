package metadata

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// fillRandom randomizes every field of v, which is a message or a part of one. Lists are either nil
// or non-empty.
func fillRandom(rng *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		fillRandom(rng, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			fillRandom(rng, v.Field(i))
		}
	case reflect.Slice:
		if n := rng.IntN(4); n > 0 {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fillRandom(rng, v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fillRandom(rng, v.Index(i))
		}
	case reflect.Bool:
		v.SetBool(rng.IntN(2) == 0)
	case reflect.String:
		v.SetString(fmt.Sprint("text:", rng.IntN(1e6)))
	case reflect.Float64:
		v.SetFloat(float64(rng.IntN(100)) / 4)
	case reflect.Uint8, reflect.Uint16:
		v.SetUint(rng.Uint64N(200))
	case reflect.Int8, reflect.Int16:
		v.SetInt(rng.Int64N(120))
	default:
		v.SetInt(rng.Int64N(1 << 30))
	}
}

// randomized fills the message with random values.
func randomized[M protocol.Message](rng *rand.Rand, m M) M {
	fillRandom(rng, reflect.ValueOf(m))
	return m
}

// randomRecords generates random records of every type that holds state.
func randomRecords(rng *rand.Rand) (all []protocol.Message) {
	add := func(m protocol.Message) { all = append(all, m) }
	for range 3 {
		feature := randomized(rng, &protocol.FeatureLevelRecord{})
		feature.FeatureLevel++ // level 0 would remove the feature
		add(feature)
		add(randomized(rng, &protocol.RegisterBrokerRecord{}))
		add(randomized(rng, &protocol.RegisterControllerRecord{}))
		add(randomized(rng, &protocol.AccessControlEntryRecord{}))
		add(randomized(rng, &protocol.UserScramCredentialRecord{}))
		add(randomized(rng, &protocol.DelegationTokenRecord{}))
		quota := randomized(rng, &protocol.ClientQuotaRecord{})
		quota.Remove = false
		add(quota)
		setting := randomized(rng, &protocol.ConfigRecord{})
		setting.Value.Valid = true
		add(setting)
		topic := randomized(rng, &protocol.TopicRecord{})
		add(topic)
		for range rng.IntN(4) {
			p := randomized(rng, &protocol.PartitionRecord{})
			p.TopicId, p.LeaderRecoveryState = topic.TopicId, int8(rng.IntN(2))
			add(p)
		}
	}
	add(randomized(rng, &protocol.ZkMigrationStateRecord{}))
	add(&protocol.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: rng.Int64N(1e9) + 1})
	return all
}

// newestVersion returns the highest version of a record type.
func newestVersion(m protocol.Message) int16 {
	switch m.(type) {
	case *protocol.RegisterBrokerRecord:
		return 4
	case *protocol.PartitionRecord:
		return 2
	}
	return 0
}

// encodeSorted encodes the records in their highest version, and sorts the encodings.
func encodeSorted(t *testing.T, all []protocol.Message) (out []string) {
	t.Helper()
	for _, m := range all {
		p, err := protocol.AppendRecord(nil, protocol.Record{Message: m, Version: newestVersion(m)})
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, string(p))
	}
	slices.Sort(out)
	return out
}

// snapshotRecords returns the image's records after an encoding round trip.
func snapshotRecords(t *testing.T, i *Image) (all []protocol.Message) {
	t.Helper()
	for _, r := range i.Records() {
		p, err := protocol.AppendRecord(nil, r)
		if err != nil {
			t.Fatalf("%T in version %d: %v", r.Message, r.Version, err)
		}
		read, err := protocol.DecodeRecord(p)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, read.Message)
	}
	return all
}

// An image that drops a field looks correct until the log is replaced by a snapshot. The test
// therefore compares records, with every field randomized.
func TestAnImageForgetsNothing(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 1))
		all := randomRecords(rng)
		image := imageOf(t, all...)
		want := encodeSorted(t, all)
		if got := encodeSorted(t, snapshotRecords(t, image)); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %d records became %d others:\n%s", seed, len(want), len(got), firstDifference(got, want))
		}
		if got := encodeSorted(t, snapshotRecords(t, image.Copy())); !slices.Equal(got, want) {
			t.Fatalf("seed %d: the copy differs:\n%s", seed, firstDifference(got, want))
		}
	}
}

// firstDifference returns the first record that is in only one of the lists.
func firstDifference(got, want []string) string {
	for i, of := range [][]string{got, want} {
		for _, p := range of {
			if !slices.Contains([][]string{want, got}[i], p) {
				r, _ := protocol.DecodeRecord([]byte(p))
				return fmt.Sprintf("only in %s: %T %+v", [...]string{"the written records", "the records read back"}[i], r.Message, r.Message)
			}
		}
	}
	return "some are missing"
}

// Every field of a partition or broker change appears in the snapshot record afterwards.
func TestAChangeIsNotForgotten(t *testing.T) {
	for seed := range uint64(100) {
		rng := rand.New(rand.NewPCG(seed, 2))
		p, c := partitionRecord(0), protocol.NewPartitionChangeRecord()
		fillRandom(rng, reflect.ValueOf(c))
		c.TopicId, c.PartitionId, c.LeaderRecoveryState = orders, 0, int8(rng.IntN(2))
		c.Replicas, c.Directories = []int32{4, 5}, []protocol.UUID{{4}, {5}}
		want := *p
		want.Leader, want.LeaderEpoch, want.PartitionEpoch, want.LeaderRecoveryState = c.Leader, p.LeaderEpoch+1, p.PartitionEpoch+1, c.LeaderRecoveryState
		want.Replicas, want.Directories = c.Replicas, c.Directories
		for _, f := range []struct{ to, from *[]int32 }{
			{&want.Isr, &c.Isr},
			{&want.AddingReplicas, &c.AddingReplicas},
			{&want.RemovingReplicas, &c.RemovingReplicas},
			{&want.EligibleLeaderReplicas, &c.EligibleLeaderReplicas},
			{&want.LastKnownElr, &c.LastKnownElr},
		} {
			if *f.from != nil {
				*f.to = *f.from
			}
		}
		b, bc := registerRecord(7, 3), protocol.NewBrokerRegistrationChangeRecord()
		fillRandom(rng, reflect.ValueOf(bc))
		bc.BrokerId, bc.Fenced, bc.InControlledShutdown, bc.LogDirs = 7, -1, 1, []protocol.UUID{{9}}
		wantBroker := *b
		wantBroker.Fenced, wantBroker.InControlledShutdown, wantBroker.LogDirs, wantBroker.CordonedLogDirs = false, true, bc.LogDirs, bc.CordonedLogDirs
		got := snapshotRecords(t, imageOf(t, b, topicRecord(), p, c, bc))
		for i, m := range []protocol.Message{&wantBroker, topicRecord(), &want} {
			if a, b := encodeSorted(t, got[i:i+1]), encodeSorted(t, []protocol.Message{m}); !bytes.Equal([]byte(a[0]), []byte(b[0])) {
				t.Fatalf("seed %d:\n%s", seed, firstDifference(a, b))
			}
		}
	}
}
