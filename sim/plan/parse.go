package plan

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/simhook"
	"barnabas/net/fault"
	"barnabas/sim/internal/faults/extension"
	"barnabas/sim/simdisk"
)

// MaxBytes limits the text of a plan.
const MaxBytes = 256 << 20

// Bounds on plan values, so that a malformed plan is rejected instead of exhausting memory.
const (
	maxBrokers      = 1000
	maxPartitions   = 1000
	maxDuration     = 1 << 60 * time.Nanosecond // 36 years
	maxBatchRecords = 1 << 16
	maxValueBytes   = 1 << 24
	maxBatchBytes   = 1 << 27
	maxWindowBytes  = 1 << 30
)

// Parse parses the text form of a plan. Errors include the line number.
func Parse(input string) (*Plan, error) {
	if len(input) > MaxBytes {
		return nil, fmt.Errorf("plan has %d bytes; the maximum is %d", len(input), MaxBytes)
	}
	r := &parser{plan: &Plan{}}
	number := 0
	for one := range strings.Lines(input) {
		number++
		l := &lineScanner{}
		l.tokenize(one)
		if len(l.words) > 0 {
			r.parseLine(l)
		}
		if l.err != nil && l.expectedForm() != "" {
			return nil, fmt.Errorf("line %d: %w; want: %s", number, l.err, l.expectedForm())
		}
		if l.err != nil {
			return nil, fmt.Errorf("line %d: %w", number, l.err)
		}
	}
	if err := r.checkPlan(); err != nil {
		return nil, fmt.Errorf("line %d: %w", number, err)
	}
	return r.plan, nil
}

// parser builds a plan line by line.
type parser struct {
	plan        *Plan
	sawHeader   bool
	client      *Client
	producer    *Producer // the one that send lines belong to
	churn       *Churn
	actor       *actorSyntax       // the one that action lines belong to
	parseAction func(*lineScanner) // parses an action line of actor
	churnHas    [2]bool            // whether the current churn has its consumer and its producer
	sawSeed     bool

	repeatedLines int // the sum of the counts of repeat lines
}

func (r *parser) parseLine(l *lineScanner) {
	keyword := l.word()
	if !r.sawHeader {
		if r.sawHeader = strings.Join(append([]string{keyword}, l.words...), " ") == Header; !r.sawHeader {
			l.failf("not a plan of a supported version: the first line must be %q", Header)
		}
		return
	}
	p := r.plan
	l.keyword = keyword
	switch keyword {
	case "seed":
		p.Seed, r.sawSeed = l.unsigned(1<<64-1), true
	case "virtual":
		p.Virtual = l.duration()
	case "mutant":
		p.Mutant = l.name()
	case "variant":
		p.Variant = l.variant()
	case "invariant":
		p.Invariants = append(p.Invariants, l.name())
	case "workload":
		p.Workloads = append(p.Workloads, Workload{Name: l.name(), Seed: l.unsigned(1<<32 - 1)})
	case "expect":
		p.Expect = l.name()
	case "reach":
		p.Reach = append(p.Reach, l.name())
	case "repeat":
		r.parseRepeat(l)
	case "set":
		p.Settings = append(p.Settings, l.setting(p.Settings))
	case "disk":
		p.Disks = append(p.Disks, l.disk())
		if len(p.Disks) > maxBrokers {
			l.failf("more than %d disks", maxBrokers)
		}
	case "network":
		l.network(p)
	case "chance":
		p.Chances = append(p.Chances, l.oneOf("site", simhook.BuggifyPointNames()))
	case "limit":
		p.Limits = append(p.Limits, l.limit(p.Limits))
	case "voters":
		l.voters(p)
	case "round":
		p.Rounds = append(p.Rounds, l.round())
	case "experimental":
		p.Experimental = true
	case "lean":
		p.Lean = true
	case "compound":
		p.Compound = true
	case "replicas":
		l.legacyReplicas(p)
	case "topic":
		p.Topics = append(p.Topics, l.name())
	case "load":
		p.Load = l.load()
	case "zones", "load-clients", "load-members", "load-fault":
		l.loadPart(l.keyword, p.Load)
	case "fault-slots":
		p.FaultSlots = int(l.unsigned(1 << 30))
	case "fault":
		p.Faults = append(p.Faults, l.fault(p.Brokers()))
	case "disaster":
		p.Disasters = append(p.Disasters, l.unsigned(1<<64-1))
	case "scenario":
		p.Scenarios = append(p.Scenarios, l.scenario())
	case "client":
		r.endActor(l)
		p.Clients = append(p.Clients, Client{ID: l.unsigned(1 << 32), FetchVersion: l.version("fetch-version")})
		r.client = &p.Clients[len(p.Clients)-1]
		if l.accept("linger") {
			r.client.Linger = l.duration()
		}
	default:
		r.parseClientLine(l, keyword)
	}
	l.expectEnd()
}

// parseClientLine parses a line that belongs to the current client.
func (r *parser) parseClientLine(l *lineScanner, keyword string) {
	c := r.client
	one, isActor := findActorSyntax(keyword)
	switch {
	case !isActor && !slices.Contains([]string{"producer", "consumer", "send", "churn", "with", "idle", "delete", "used-by-consumer", "used-by-producer", "life", "crash"}, keyword):
		l.failf("unknown keyword %q", keyword)
	case c == nil:
		l.failf("%s without a preceding client line", keyword)
	case isActor:
		r.parseActorLine(l, one, keyword)
	case keyword == "producer":
		r.endActor(l)
		c.Producers = append(c.Producers, l.producer(r.plan))
		r.producer = &c.Producers[len(c.Producers)-1]
	case keyword == "consumer":
		c.Consumers = append(c.Consumers, l.consumer(r.plan))
	case keyword == "crash":
		c.Crashes = append(c.Crashes, l.clientCrash())
	case keyword == "send":
		r.parseSend(l)
	case keyword == "churn":
		r.beginChurn(l)
	case r.churn == nil:
		l.failf("%s without a preceding churn line", keyword)
	case keyword == "life":
		r.churn.Incarnations = append(r.churn.Incarnations, Incarnation{Partitions: int32(l.unsigned(maxPartitions))})
		if r.churn.Incarnations[len(r.churn.Incarnations)-1].Partitions == 0 {
			l.failf("a topic needs at least one partition")
		}
	case keyword == "with":
		settings := &r.churn.Settings
		if last := len(r.churn.Incarnations) - 1; last >= 0 {
			settings = &r.churn.Incarnations[last].Settings
		}
		*settings = append(*settings, l.setting(*settings))
	case keyword == "idle":
		r.churn.Idle = l.duration()
	case keyword == "delete":
		r.churn.Deletes = append(r.churn.Deletes, l.duration())
	case keyword == "used-by-consumer":
		r.churn.Consumer, r.churnHas[0] = l.consumer(nil), true
	default:
		r.churn.Producer, r.churnHas[1] = l.producer(nil), true
		r.producer = &r.churn.Producer
	}
}

func (r *parser) parseSend(l *lineScanner) {
	if r.producer == nil {
		l.failf("send without a preceding producer line")
		return
	}
	s := Send{ID: l.unsigned(1 << 32), At: l.duration()}
	records, bytes, ok := strings.Cut(l.word(), "x")
	if !ok {
		l.failf("a batch must have the form RECORDSxBYTES")
	}
	s.Records, s.Bytes = l.parseUnsigned(records, maxBatchRecords), l.parseUnsigned(bytes, maxValueBytes)
	if s.Records == 0 || s.Bytes == 0 {
		l.failf("a batch needs at least one record and one byte per record")
	}
	if s.Records*s.Bytes > maxBatchBytes {
		l.failf("a batch has %d bytes; the maximum is %d", s.Records*s.Bytes, maxBatchBytes)
	}
	if l.accept("again") {
		s.ResendAfter = l.duration()
	}
	r.producer.Sends = append(r.producer.Sends, s)
}

// beginChurn parses the header line of a churn.
func (r *parser) beginChurn(l *lineScanner) {
	r.endActor(l)
	r.client.Churns = append(r.client.Churns, Churn{Topic: l.name()})
	r.churn = &r.client.Churns[len(r.client.Churns)-1]
	if r.plan.Brokers() > 1 {
		l.failf("\"churn\" requires a single broker")
	}
}

// endActor ends the current producer, churn or actor.
func (r *parser) endActor(l *lineScanner) {
	if err := r.checkChurn(); err != nil {
		l.failf("%w", err)
	}
	r.producer, r.churn, r.actor, r.parseAction, r.churnHas = nil, nil, nil, nil, [2]bool{}
}

// checkChurn returns an error if the current churn is incomplete.
func (r *parser) checkChurn() error {
	if r.churn == nil || r.churnHas == [2]bool{true, true} {
		return nil
	}
	return errors.New("the preceding churn has no used-by-consumer or used-by-producer line")
}

// checkPlan returns an error if the plan is incomplete or inconsistent.
func (r *parser) checkPlan() error {
	p := r.plan
	switch {
	case !r.sawHeader:
		return fmt.Errorf("not a plan: the first line must be %q", Header)
	case !r.sawSeed || p.Virtual <= 0 || p.Brokers() == 0 || len(p.Topics) == 0:
		return errors.New("incomplete plan: it needs seed, virtual, a disk for every broker, and a topic")
	case p.Brokers() > 1 && len(p.Topics) > 1:
		return fmt.Errorf("%d topics; a plan with several brokers must have exactly one", len(p.Topics))
	}
	return r.checkChurn()
}

func (l *lineScanner) voters(p *Plan) {
	p.Voters = int(l.unsigned(maxBrokers))
	p.Apart = l.accept("apart") && p.Voters > 0
	if p.Voters > p.Brokers() || p.Apart && p.Voters == p.Brokers() {
		l.failf("%d voters are too many for %d nodes", p.Voters, p.Brokers())
	}
}

// legacyReplicas parses the "replicas" line of older plans. In some of those, a script acted as the
// controller and assigned the replicas. Brokers now always elect a controller, so only the replica
// count and the voters are kept.
func (l *lineScanner) legacyReplicas(p *Plan) {
	if count := l.unsigned(maxBrokers); count > 0 && p.Value("default.replication.factor") == "" {
		p.Set("default.replication.factor", strconv.FormatUint(count, 10))
	}
	l.accept("moving")
	l.accept("elected")
	if l.accept("voters") {
		l.voters(p)
	}
}

func (l *lineScanner) setting(known []Setting) Setting {
	s := Setting{Name: l.name(), Value: l.word()}
	for _, k := range known {
		if k.Name == s.Name {
			l.failf("%s is set twice", s.Name)
		}
	}
	return s
}

func (l *lineScanner) disk() (d simdisk.Profile) {
	strictness := []string{simdisk.Ordered.String(), simdisk.PosixMin.String(), simdisk.Adversarial.String()}
	d.Strictness = simdisk.Strictness(slices.Index(strictness, l.oneOf("strictness", strictness)))
	if len(l.words) == 0 {
		return simdisk.Plain(d.Strictness)
	}
	l.expect("call")
	d.Call = l.duration()
	l.expect("read")
	d.Read = l.duration()
	l.expect("sync")
	d.Sync = l.duration()
	d.BytesPerMicrosecond = l.namedNumber("bytes-per-us", 1)
	d.Jitter = l.namedNumber("jitter", 0)
	d.SlowOneIn = l.namedNumber("slow-in", 1)
	d.SlowFactor = l.namedNumber("slow-factor", 1)
	d.Capacity = l.namedNumber("capacity", 0)
	return d
}

// namedNumber parses a keyword followed by a number of at least minValue.
func (l *lineScanner) namedNumber(name string, minValue int64) int64 {
	l.expect(name)
	n := int64(l.unsigned(1 << 40))
	if n < minValue {
		l.failf("%s must be at least %d", name, minValue)
		return minValue
	}
	return n
}

// optionalNumber is namedNumber, but returns 0 if the next word is not the name.
func (l *lineScanner) optionalNumber(name string, minValue int64) int64 {
	if len(l.words) == 0 || l.words[0] != name {
		return 0
	}
	return l.namedNumber(name, minValue)
}

func (l *lineScanner) network(p *Plan) {
	f := &p.Network
	l.expect("delay-min")
	f.DelayMin = l.duration()
	l.expect("delay-mean")
	f.DelayMean = l.duration()
	for _, n := range []struct {
		name     string
		maxValue uint64
		to       *uint64
	}{
		{"tail-in", 1 << 40, &f.TailIn},
		{"loss-in", 1 << 40, &f.LossIn},
		{"chunk-percent", 100, &f.ChunkPercent},
		{"slow-percent", 100, &f.SlowPercent},
		{"half-open-percent", 100, &f.HalfOpenPercent},
	} {
		l.expect(n.name)
		*n.to = l.unsigned(n.maxValue)
	}
	l.expect("half-open-max")
	f.HalfOpenMax = l.duration()
	if l.accept("window") {
		f.WindowBytes = int(l.unsigned(maxWindowBytes))
	}
	if l.accept("idle-loss-percent") {
		f.IdleLossPercent = l.unsigned(100)
	}
	if l.accept("proxy-percent") {
		f.ProxyPercent = l.unsigned(100)
	}
	f.BytesPerSecond = l.optionalNumber("bandwidth", minBandwidth)
}

func (l *lineScanner) fault(brokers int) (f Fault) {
	f.ID = l.unsigned(1 << 32)
	l.expect("at")
	f.At = l.duration()
	if l.accept("when") {
		f.When = l.trigger()
	}
	if l.hasCommonFault() {
		l.commonFault(&f, brokers)
		return f
	}
	var names []string
	for _, row := range kindSyntaxes() {
		names = append(names, row.name)
	}
	at := slices.Index(names, l.oneOf("fault kind", names))
	if at < 0 {
		return f
	}
	f.Kind = Kind(at)
	row := kindSyntaxes()[f.Kind]
	if row.hasBroker && (f.When == "" && !row.mayOmitBroker || len(l.words) > 0 && l.words[0] == "broker") {
		l.expect("broker")
		f.Broker = int32(l.unsigned(maxBrokers))
		if f.Broker < 1 || int(f.Broker) > brokers {
			l.failf("broker %d does not exist; each broker needs a disk line before the faults", f.Broker)
		}
	}
	l.faultFields(&f, &row)
	if l.err != nil || len(l.words) > 0 {
		l.form = faultPrefix + f.Kind.syntax().form
	}
	return f
}

// faultFields parses what follows a fault's broker.
func (l *lineScanner) faultFields(f *Fault, row *kindSyntax) {
	if row.variants != nil {
		f.Subkind = l.oneOf("variant of "+row.name, row.variants)
	}
	if row.hasRelease && l.accept("release") {
		f.Subkind = l.word()
		if _, ok := extension.ParseRelease(f.Subkind); !ok {
			l.failf("got the release %q, want one such as 0.9", f.Subkind)
		}
	}
	if row.hasFiles {
		l.expect("files")
		f.Files = l.word()
	}
	if row.hasLimits {
		f.Limits = l.diskLimits()
		if l.accept("for") {
			f.For = l.duration()
			if f.For == 0 {
				l.failf(`the duration must be positive; omit "for" if the disk never recovers`)
			}
		}
	}
	if row.hasFor {
		l.expect("for")
		f.For = l.duration()
	}
	if row.hasShift {
		l.expect("by")
		f.For = l.signedDuration()
	}
	if row.numberName != "" {
		f.Number = uint64(l.namedNumber(row.numberName, int64(row.minNumber)))
		if f.Number > row.maxNumber {
			l.failf("%s must be at most %d", row.numberName, row.maxNumber)
		}
	}
	if row.hasDown {
		l.expect("down")
		f.Down = l.duration()
	}
	if row.hasDelay {
		l.expect("delay")
		f.Delay = l.duration()
	}
	if row.hasTopic {
		l.expect("topic")
		f.Topic = l.name()
	}
	if row.hasRule {
		f.Rule = l.word()
		if _, err := fault.Parse(f.Rule); err != nil && l.err == nil {
			l.failf("%s: %v", row.name, err)
		}
	}
	f.Flag = row.flagName != "" && l.accept(row.flagName)
}

// topic parses the name of one of the plan's topics. If p is nil, as for a churn's own topic, any
// name is valid.
func (l *lineScanner) topic(p *Plan) string {
	name := l.name()
	if p != nil && !slices.Contains(p.Topics, name) {
		l.failf("topic %q does not exist; topic lines must precede clients", name)
	}
	return name
}

func (l *lineScanner) partition() int32 {
	if !l.accept("partition") {
		return 0
	}
	return int32(l.unsigned(maxPartitions))
}

func (l *lineScanner) version(name string) int16 {
	l.expect(name)
	return int16(l.unsigned(1<<15 - 1))
}

func (l *lineScanner) producer(p *Plan) (producer Producer) {
	producer.ID = l.unsigned(1 << 32)
	l.expect("topic")
	producer.Topic = l.topic(p)
	if p != nil && l.accept("key") {
		producer.Key = l.name()
	} else {
		producer.Partition = l.partition()
	}
	producer.Idempotent = l.accept("idempotent")
	l.expect("acks")
	word := l.word()
	if word == "all" {
		word = "-1"
	}
	acks, err := strconv.ParseInt(word, 10, 16)
	if err != nil || acks < -1 || acks > 1 || producer.Idempotent && acks != -1 {
		l.failf("acks must be all (or -1), 0 or 1, and all for an idempotent producer")
	}
	producer.Acks = int16(acks)
	producer.Version = l.version("version")
	if l.accept("codec") {
		producer.Codec = l.oneOf("codec", Codecs())
	}
	producer.Alternates = l.accept("alternates")
	if l.accept("max-latency") {
		producer.MaxLatency = l.duration()
		if producer.MaxLatency == 0 || acks == 0 {
			l.failf("max-latency must be positive, and needs acks -1 or 1")
		}
	}
	return producer
}

func (l *lineScanner) clientCrash() (c ClientCrash) {
	l.expect("at")
	c.At = l.duration()
	l.expect("down")
	c.Down = l.duration()
	return c
}

func (l *lineScanner) consumer(p *Plan) (c Consumer) {
	c.ID = l.unsigned(1 << 32)
	l.expect("topic")
	c.Topic, c.Partition = l.topic(p), l.partition()
	l.expect("wait")
	c.WaitMax = l.duration()
	c.BytesMin = int32(min(l.namedNumber("least", 0), 1<<31-1))
	c.BytesMax = int32(min(l.namedNumber("most", 1), 1<<31-1))
	l.expect("rereads")
	c.RewindOneIn = l.unsigned(1 << 32)
	if l.accept("wanders") {
		c.SeekOneIn = l.unsigned(1 << 32)
	}
	c.Session = l.accept("session")
	if l.accept("ends") {
		c.QueryEndOneIn = l.unsigned(1 << 32)
	}
	if l.accept("start-at") {
		c.StartAt = l.duration()
	}
	return c
}
