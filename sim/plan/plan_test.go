package plan

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// randomPlan generates a plan for round-trip tests. It need not be runnable.
func randomPlan(t *rapid.T) *Plan {
	name := rapid.StringMatching(`[a-z][a-z0-9.-]{0,9}`)
	times := rapid.Custom(func(t *rapid.T) time.Duration { return time.Duration(rapid.Int64Range(0, 1<<50).Draw(t, "ns")) })
	id := rapid.Uint64Range(0, 1<<32)
	p := &Plan{Seed: rapid.Uint64().Draw(t, "seed"), Virtual: 1 + times.Draw(t, "virtual")}
	if rapid.Bool().Draw(t, "planted") {
		p.Mutant, p.Expect = name.Draw(t, "mutant"), name.Draw(t, "expect")
	}
	settings := func() (all []Setting) {
		for _, name := range rapid.SliceOfNDistinct(name, 0, 3, rapid.ID[string]).Draw(t, "settings") {
			all = append(all, Setting{name, rapid.String().Draw(t, "value")})
		}
		return all
	}
	p.Settings = settings()
	for range rapid.IntRange(1, 3).Draw(t, "brokers") {
		p.Disks = append(p.Disks, simdisk.RandomProfile(env.NewRandom(p.Seed, 1), rapid.Uint64Range(0, 9).Draw(t, "disk")))
	}
	if rapid.Bool().Draw(t, "network") {
		p.Network = simnet.Faults{DelayMin: times.Draw(t, "min"), LossIn: id.Draw(t, "loss"), SlowPercent: 7, HalfOpenMax: times.Draw(t, "max"), WindowBytes: rapid.IntRange(0, 9).Draw(t, "window")}
		p.Network.IdleLossPercent, p.Network.ProxyPercent = p.Network.LossIn%3, p.Network.LossIn%2*100
		p.Network.BytesPerSecond = int64(p.Network.LossIn%5) << 20
	}
	for site := range simhook.BuggifyPointNames() {
		if rapid.Bool().Draw(t, "site") {
			p.Chances = append(p.Chances, simhook.BuggifyPoint(site).String())
		}
	}
	for _, l := range simhook.AllKnobs() {
		if rapid.Bool().Draw(t, "limit") {
			p.Limits = append(p.Limits, Limit{l.String(), rapid.IntRange(1, 99).Draw(t, "value")})
		}
	}
	if p.Brokers() > 1 {
		p.Voters = rapid.IntRange(0, p.Brokers()-1).Draw(t, "voters")
		p.Apart = p.Voters > 0 && rapid.Bool().Draw(t, "apart")
	}
	p.Topics = []string{name.Draw(t, "topic")}
	p.FaultSlots = rapid.IntRange(0, 9).Draw(t, "fault slots")
	for range rapid.IntRange(0, 5).Draw(t, "faults") {
		p.Faults = append(p.Faults, randomFault(t, p, times, id))
	}
	if rapid.Bool().Draw(t, "round") {
		p.Rounds = []Round{{ID: 1, Fault: "down", Limits: simdisk.Limits{IOPS: rapid.Int64Range(0, 2).Draw(t, "iops")}}}
	}
	producer := func() Producer {
		made := Producer{ID: id.Draw(t, "id"), Topic: p.Topics[0], Acks: int16(rapid.IntRange(-1, 1).Draw(t, "acks")), Version: 9, Codec: rapid.SampledFrom([]string{"", "lz4"}).Draw(t, "codec"), Alternates: rapid.Bool().Draw(t, "alternates")}
		made.Partition = rapid.Int32Range(0, 3).Draw(t, "partition")
		made.Idempotent = made.Acks == -1 && rapid.Bool().Draw(t, "idempotent")
		if made.Acks != 0 {
			made.MaxLatency = times.Draw(t, "latency")
		}
		for range rapid.IntRange(0, 4).Draw(t, "sends") {
			records := rapid.Uint64Range(1, maxBatchRecords).Draw(t, "records")
			made.Sends = append(made.Sends, Send{
				ID: id.Draw(t, "id"), At: times.Draw(t, "at"), Records: records,
				Bytes: rapid.Uint64Range(1, min(maxValueBytes, maxBatchBytes/records)).Draw(t, "bytes"), ResendAfter: times.Draw(t, "again"),
			})
		}
		return made
	}
	consumer := func() Consumer {
		return Consumer{
			ID: id.Draw(t, "id"), Topic: p.Topics[0], Partition: rapid.Int32Range(0, 3).Draw(t, "partition"), WaitMax: times.Draw(t, "wait"), BytesMin: rapid.Int32Range(0, 9).Draw(t, "least"),
			BytesMax: rapid.Int32Range(1, 1<<31-1).Draw(t, "most"), RewindOneIn: id.Draw(t, "rereads"), SeekOneIn: id.Draw(t, "wanders"),
			QueryEndOneIn: id.Draw(t, "ends"), StartAt: times.Draw(t, "start"), Session: rapid.Bool().Draw(t, "session"),
		}
	}
	for range rapid.IntRange(0, 3).Draw(t, "clients") {
		c := Client{ID: id.Draw(t, "id"), FetchVersion: 12, Linger: times.Draw(t, "linger")}
		for range rapid.IntRange(0, 2).Draw(t, "producers") {
			c.Producers = append(c.Producers, producer())
		}
		for range rapid.IntRange(0, 2).Draw(t, "consumers") {
			c.Consumers = append(c.Consumers, consumer())
		}
		if p.Brokers() == 1 {
			for range rapid.IntRange(0, 2).Draw(t, "churns") {
				c.Churns = append(c.Churns, Churn{
					Topic: p.Topics[0], Settings: settings(), Producer: producer(), Consumer: consumer(), Idle: times.Draw(t, "idle"),
					Deletes: rapid.SliceOfN(times, 1, 3).Draw(t, "deletes"), Incarnations: []Incarnation{{2, settings()}, {1, nil}},
				})
			}
			for range rapid.IntRange(0, 1).Draw(t, "rivals") {
				act := TopicRequest{id.Draw(t, "id"), times.Draw(t, "at"), rapid.SampledFrom(TopicRequests()).Draw(t, "act")}
				c.TopicAdmins = append(c.TopicAdmins, TopicAdmin{ID: id.Draw(t, "id"), Topic: "contested", Requests: []TopicRequest{act}})
			}
		}
		for range rapid.IntRange(0, 1).Draw(t, "transactors") {
			deal := Action{id.Draw(t, "id"), times.Draw(t, "at"), rapid.SampledFrom(TransactionEndings()).Draw(t, "deal")}
			c.Transactors = append(c.Transactors, Transactor{
				ID: id.Draw(t, "id"), UsesV2: rapid.Bool().Draw(t, "newer"), Timeout: times.Draw(t, "timeout"), Chain: true, Reads: 2, Transactions: []Action{deal},
			})
		}
		for range rapid.IntRange(0, 1).Draw(t, "administrators") {
			job := Action{id.Draw(t, "id"), times.Draw(t, "at"), rapid.SampledFrom(Jobs()).Draw(t, "job")}
			c.Administrators = append(c.Administrators, Administrator{ID: id.Draw(t, "id"), Jobs: []Action{job}})
		}
		for range rapid.IntRange(0, 1).Draw(t, "deletions") {
			c.Deletions = append(c.Deletions, Deletion{Topic: p.Topics[0], Requests: []DeleteRequest{{id.Draw(t, "id"), times.Draw(t, "at")}}})
		}
		for range rapid.IntRange(0, 2).Draw(t, "members") {
			m := Member{
				ID: id.Draw(t, "id"), Group: "g", Topic: p.Topics[0], Instance: rapid.SampledFrom([]string{"", "one"}).Draw(t, "instance"),
				Protocol: rapid.SampledFrom(GroupProtocols()).Draw(t, "protocol"), Session: times.Draw(t, "session"),
				Rebalance: times.Draw(t, "rebalance"), Expires: times.Draw(t, "expires"),
			}
			for range rapid.IntRange(0, 2).Draw(t, "deeds") {
				m.Faults = append(m.Faults, MemberFault{
					ID: id.Draw(t, "id"), At: times.Draw(t, "at"), Kind: rapid.SampledFrom(MemberFaults()).Draw(t, "deed"),
					For: times.Draw(t, "for"), Syncing: rapid.Bool().Draw(t, "syncing"),
				})
			}
			c.Members = append(c.Members, m)
		}
		for range rapid.IntRange(0, 1).Draw(t, "inquiries") {
			ask := Action{id.Draw(t, "id"), times.Draw(t, "at"), rapid.SampledFrom(InquiryRequests()).Draw(t, "question")}
			c.Inquiries = append(c.Inquiries, Inquiry{ID: id.Draw(t, "id"), Topic: p.Topics[0], Partition: 2, Requests: []Action{ask}})
		}
		if p.Brokers() == 1 {
			step := Action{id.Draw(t, "id"), times.Draw(t, "at"), rapid.SampledFrom(TopicOwnerSteps()).Draw(t, "step")}
			c.TopicOwners = append(c.TopicOwners, TopicOwner{ID: id.Draw(t, "id"), Topic: "alone", Steps: []Action{step}})
		}
		p.Clients = append(p.Clients, c)
	}
	return p
}

// randomFault generates a fault with all the fields that its kind uses.
func randomFault(t *rapid.T, p *Plan, times *rapid.Generator[time.Duration], id *rapid.Generator[uint64]) Fault {
	f := Fault{ID: id.Draw(t, "id"), At: times.Draw(t, "at"), Kind: rapid.SampledFrom(Kinds()).Draw(t, "kind")}
	r := kindSyntaxes()[f.Kind]
	f.When = rapid.SampledFrom(append(States(), "", "", "")).Draw(t, "when")
	if r.hasBroker && (f.When == "" && !r.mayOmitBroker || rapid.Bool().Draw(t, "named")) {
		f.Broker = int32(rapid.IntRange(1, p.Brokers()).Draw(t, "broker"))
	}
	if r.hasDown {
		f.Down = times.Draw(t, "down")
	}
	if r.hasLimits {
		f.Limits = rapid.SampledFrom([]simdisk.Limits{
			{IOPS: 1}, {Latency: time.Second}, {BytesPerSecond: 1 << 27, IOPS: 3000, Latency: time.Millisecond},
		}).Draw(t, "limits")
	}
	if r.hasFor || r.hasLimits {
		f.For = times.Draw(t, "for")
	}
	if r.hasShift {
		f.For = times.Draw(t, "by") - times.Draw(t, "back")
	}
	if r.hasFiles {
		f.Files = rapid.SampledFrom([]string{"", "*.log", "a b"}).Draw(t, "files")
	}
	if r.variants != nil {
		f.Subkind = rapid.SampledFrom(r.variants).Draw(t, "how")
	}
	if r.numberName != "" {
		f.Number = rapid.Uint64Range(r.minNumber, r.maxNumber).Draw(t, "number")
	}
	if r.hasDelay {
		f.Delay = times.Draw(t, "delay")
	}
	if r.hasTopic {
		f.Topic = p.Topics[0]
	}
	if r.hasRule {
		f.Rule = rapid.SampledFrom([]string{"Produce lose=answer", "Fetch delay=2s times=3"}).Draw(t, "says")
	}
	f.Flag = r.flagName != "" && rapid.Bool().Draw(t, "flag")
	return f
}

func TestEveryPlanReadsBackAsItWasWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := randomPlan(t)
		text := want.String()
		got, err := Parse(text)
		if err != nil {
			t.Fatalf("%v\n%s", err, text)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v\nwant %+v\n%s", got, want, text)
		}
	})
}

const smallPlan = `barnabas plan 1
seed 7
virtual 10s
set log.cleanup.policy "compact,delete" # a comment
disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0

topic t
fault 1 at 1.5s crash broker 1 down 2s
client 0 fetch-version 13
producer 0 topic t idempotent acks -1 version 9
send 0 20ms 3x100 again 5ms
consumer 0 topic t wait 500ms least 1 most 1048576 rereads 0
`

func TestInvalidPlanIsRejectedWithItsLine(t *testing.T) {
	if _, err := Parse(strings.Replace(smallPlan, "seed 7", "seed 7 # ISO 8859-1: \xE4", 1)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, to, want string }{
		{"barnabas plan 1", "barnabas plan 2", `line 1: not a plan of a supported version: the first line must be "barnabas plan 1"`},
		{smallPlan, "", `line 0: not a plan: the first line must be "barnabas plan 1"`},
		{"seed 7", "seed seven", `line 2: "seven" is not a number from 0 to 18446744073709551615`},
		{"seed 7\n", "", `line 11: incomplete plan: it needs seed, virtual, a disk for every broker, and a topic`},
		{"10s", "10", `line 3: invalid duration "10"; use a form such as 1.5s, 20ms or 100us`},
		{"10s", "-10s", `line 3: negative duration -10s`},
		{"10s", "9999999h", `line 3: invalid duration "9999999h"; use a form such as 1.5s, 20ms or 100us`},
		{`"compact,delete"`, `"compact`, `line 4: unterminated quoted string`},
		{`"compact,delete"`, "\"\xE4\"", `line 4: the line is not UTF-8; save the file as UTF-8`},
		{"ordered", "sloppy", `line 5: unknown strictness "sloppy"; valid values: ordered, posix-min, adversarial`},
		{"slow-in 200", "slow-in 0", `line 5: slow-in must be at least 1`},
		{"read 60us", "60us", `line 5: got "60us", want "read"`},
		{"crash", "crush", `line 8: unknown fault kind "crush"; valid values: crash, power, pause, `},
		{"broker 1", "broker 2", `line 8: broker 2 does not exist; each broker needs a disk line before the faults`},
		{"down 2s", "down 2s together", `line 8: unexpected "together" at end of line`},
		{"crash broker 1 down 2s", "throttle-disk for 1s", `line 8: want at least one of bandwidth, iops and latency`},
		{"crash broker 1 down 2s", "throttle-disk bandwidth 125", `line 8: bandwidth must be at least 4096`},
		{"crash broker 1 down 2s", "throttle-disk latency 1h", `line 8: latency must be at most 1m0s`},
		{"crash broker 1 down 2s", "throttle-disk iops 9 for 0s", `line 8: the duration must be positive`},
		{"down 2s", "", `line 8: unexpected end of line`},
		{"client 0 fetch-version 13\n", "", `line 9: producer without a preceding client line`},
		{"0 topic t idempotent", "0 topic u idempotent", `line 10: topic "u" does not exist; topic lines must precede clients`},
		{"acks -1", "acks 1", `line 10: acks must be all (or -1), 0 or 1, and all for an idempotent producer`},
		{"3x100", "3", `line 11: a batch must have the form RECORDSxBYTES`},
		{"3x100", "0x100", `line 11: a batch needs at least one record and one byte per record`},
		{"3x100", "3x99999999999", `line 11: "99999999999" is not a number from 0 to 16777216`},
		{"consumer 0", "customer 0", `line 12: unknown keyword "customer"`},
		{"consumer 0", "turn 0 1s\nconsumer 0", `line 12: turn without a preceding deletion line`},
		{"consumer 0", "churn again\nconsumer 0", ``},
	} {
		_, err := Parse(strings.Replace(smallPlan, c.old, c.to, 1))
		if c.want == "" {
			c.want = "line 13: the preceding churn has no used-by-consumer or used-by-producer line"
		}
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%q instead of %q: %v\nwant %s", c.to, c.old, err, c.want)
		}
	}
}

// In some older plans, a script acted as the controller and assigned the replicas. They still
// parse, and their brokers elect a controller.
func TestOlderPlansOpen(t *testing.T) {
	disk := "disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0\n"
	for _, c := range []struct {
		line, factor string
		voters       int
		apart        bool
	}{
		{"replicas 2 moving", "2", 0, false}, {"replicas 0 moving elected", "", 0, false}, {"replicas 0 moving elected voters 1 apart", "", 1, true},
	} {
		p, err := Parse(strings.Replace(smallPlan, "topic t\n", disk+disk+c.line+"\ntopic t\n", 1))
		if err != nil {
			t.Errorf("%s: %v", c.line, err)
			continue
		}
		if got := p.Value("default.replication.factor"); got != c.factor || p.Voters != c.voters || p.Apart != c.apart {
			t.Errorf("%s: default.replication.factor=%s, %d voters, apart: %t", c.line, got, p.Voters, p.Apart)
		}
	}
}

// Any input is either rejected with a line number, or yields a plan that round-trips.
func FuzzParse(f *testing.F) {
	f.Add(smallPlan)
	f.Add(writtenHeader + "repeat 3 every 2s fault 4 at 1s crash broker 1|2 down 1s\nrepeat 2 scenario a 7")
	files, err := filepath.Glob("../testdata/regressions/*.plan")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text)
		if err != nil {
			if !strings.HasPrefix(err.Error(), "line ") {
				t.Fatalf("error without a line number: %v", err)
			}
			return
		}
		again, err := Parse(p.String())
		if err != nil || !reflect.DeepEqual(again, p) {
			t.Fatalf("%v\n%s", err, p)
		}
	})
}

func TestBatchSizeIsLimited(t *testing.T) {
	const text = "barnabas plan 1\ntopic t\nclient 3 fetch-version 4\n producer 0 topic t acks 1 version 9\n  send 1 64ms 65536x16777216\n"
	if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "a batch has 1099511627776 bytes") {
		t.Errorf("got %v, want an error about the size of the batch", err)
	}
}
