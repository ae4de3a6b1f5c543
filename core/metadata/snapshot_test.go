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

// fill draws every field of v, which is a message or a part of one. A list is nil or has elements.
func fill(draw *rand.Rand, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		fill(draw, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			fill(draw, v.Field(i))
		}
	case reflect.Slice:
		if n := draw.IntN(4); n > 0 {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fill(draw, v.Index(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(draw, v.Index(i))
		}
	case reflect.Bool:
		v.SetBool(draw.IntN(2) == 0)
	case reflect.String:
		v.SetString(fmt.Sprint("text:", draw.IntN(1e6)))
	case reflect.Float64:
		v.SetFloat(float64(draw.IntN(100)) / 4)
	case reflect.Uint8, reflect.Uint16:
		v.SetUint(draw.Uint64N(200))
	case reflect.Int8, reflect.Int16:
		v.SetInt(draw.Int64N(120))
	default:
		v.SetInt(draw.Int64N(1 << 30))
	}
}

// drawn fills the message in.
func drawn[M protocol.Message](draw *rand.Rand, m M) M {
	fill(draw, reflect.ValueOf(m))
	return m
}

// everything draws records of every kind that says how something stands.
func everything(draw *rand.Rand) (all []protocol.Message) {
	add := func(m protocol.Message) { all = append(all, m) }
	for range 3 {
		feature := drawn(draw, &protocol.FeatureLevelRecord{})
		feature.FeatureLevel++ // 0 says that there is none
		add(feature)
		add(drawn(draw, &protocol.RegisterBrokerRecord{}))
		add(drawn(draw, &protocol.RegisterControllerRecord{}))
		add(drawn(draw, &protocol.AccessControlEntryRecord{}))
		add(drawn(draw, &protocol.UserScramCredentialRecord{}))
		add(drawn(draw, &protocol.DelegationTokenRecord{}))
		quota := drawn(draw, &protocol.ClientQuotaRecord{})
		quota.Remove = false
		add(quota)
		setting := drawn(draw, &protocol.ConfigRecord{})
		setting.Value.Valid = true
		add(setting)
		topic := drawn(draw, &protocol.TopicRecord{})
		add(topic)
		for range draw.IntN(4) {
			p := drawn(draw, &protocol.PartitionRecord{})
			p.TopicId, p.LeaderRecoveryState = topic.TopicId, int8(draw.IntN(2))
			add(p)
		}
	}
	add(drawn(draw, &protocol.ZkMigrationStateRecord{}))
	add(&protocol.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: draw.Int64N(1e9) + 1})
	return all
}

// newest is the newest version of the records that have several.
func newest(m protocol.Message) int16 {
	switch m.(type) {
	case *protocol.RegisterBrokerRecord:
		return 4
	case *protocol.PartitionRecord:
		return 2
	}
	return 0
}

// encoded returns the records in their newest version, in order of their bytes: one of the same key comes later and counts.
func encoded(t *testing.T, all []protocol.Message) (out []string) {
	t.Helper()
	for _, m := range all {
		p, err := protocol.AppendRecord(nil, protocol.Record{Message: m, Version: newest(m)})
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, string(p))
	}
	slices.Sort(out)
	return out
}

// written returns the image's records as who reads them sees them.
func written(t *testing.T, i *Image) (all []protocol.Message) {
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

// An image that forgets a field looks right until the log behind it is cut. So what is compared are records, with every field drawn.
func TestAnImageForgetsNothing(t *testing.T) {
	for seed := range uint64(300) {
		draw := rand.New(rand.NewPCG(seed, 1))
		all := everything(draw)
		image := built(t, all...)
		want := encoded(t, all)
		if got := encoded(t, written(t, image)); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %d records became %d others:\n%s", seed, len(want), len(got), firstDifference(got, want))
		}
		if got := encoded(t, written(t, image.Copy())); !slices.Equal(got, want) {
			t.Fatalf("seed %d: a copy says something else:\n%s", seed, firstDifference(got, want))
		}
	}
}

// firstDifference shows the first record that is in one list alone.
func firstDifference(got, want []string) string {
	for i, of := range [][]string{got, want} {
		for _, p := range of {
			if !slices.Contains([][]string{want, got}[i], p) {
				r, _ := protocol.DecodeRecord([]byte(p))
				return fmt.Sprintf("only in %s: %T %+v", [...]string{"what was written", "what was read"}[i], r.Message, r.Message)
			}
		}
	}
	return "some are missing"
}

// What a change says of a partition or a broker is in its record afterwards, field by field.
func TestAChangeIsNotForgotten(t *testing.T) {
	for seed := range uint64(100) {
		draw := rand.New(rand.NewPCG(seed, 2))
		p, c := partitionRecord(0), protocol.NewPartitionChangeRecord()
		fill(draw, reflect.ValueOf(c))
		c.TopicId, c.PartitionId, c.LeaderRecoveryState = orders, 0, int8(draw.IntN(2))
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
		b, bc := register(7, 3), protocol.NewBrokerRegistrationChangeRecord()
		fill(draw, reflect.ValueOf(bc))
		bc.BrokerId, bc.Fenced, bc.InControlledShutdown, bc.LogDirs = 7, -1, 1, []protocol.UUID{{9}}
		wantBroker := *b
		wantBroker.Fenced, wantBroker.InControlledShutdown, wantBroker.LogDirs, wantBroker.CordonedLogDirs = false, true, bc.LogDirs, bc.CordonedLogDirs
		got := written(t, built(t, b, topicRecord(), p, c, bc))
		for i, m := range []protocol.Message{&wantBroker, topicRecord(), &want} {
			if a, b := encoded(t, got[i:i+1]), encoded(t, []protocol.Message{m}); !bytes.Equal([]byte(a[0]), []byte(b[0])) {
				t.Fatalf("seed %d:\n%s", seed, firstDifference(a, b))
			}
		}
	}
}
