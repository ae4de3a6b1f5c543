package plan

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// Header is the first line of every plan. Its version is incremented when old plans would be
// misread.
const Header = "barnabas plan 1"

// String formats the plan as text, one item per line. Parse reads it back.
func (p *Plan) String() string {
	w := &writer{}
	w.line(Header)
	w.line("seed", p.Seed)
	w.line("virtual", p.Virtual)
	w.optional("mutant", p.Mutant)
	w.optional("variant", p.Variant)
	w.optional("expect", p.Expect)
	for _, probe := range p.Reach {
		w.line("reach", probe)
	}
	for _, name := range p.Invariants {
		w.line("invariant", name)
	}
	for _, s := range p.Settings {
		w.line("set", s.Name, quotable(s.Value))
	}
	for i := range p.Disks {
		w.disk(&p.Disks[i])
	}
	w.network(&p.Network)
	for _, site := range p.Chances {
		w.line("chance", site)
	}
	for _, l := range p.Limits {
		w.line("limit", l.Name, l.Value)
	}
	if p.Voters > 0 {
		w.line("voters", p.Voters, flagWord("apart", p.Apart))
	}
	if p.Experimental {
		w.line("experimental")
	}
	if p.Lean {
		w.line("lean")
	}
	if p.Compound {
		w.line("compound")
	}
	for _, topic := range p.Topics {
		w.line("topic", topic)
	}
	w.load(p.Load)
	if p.FaultSlots > 0 {
		w.line("fault-slots", p.FaultSlots)
	}
	for i := range p.Faults {
		w.fault(&p.Faults[i])
	}
	for _, seed := range p.Disasters {
		w.line("disaster", seed)
	}
	for _, s := range p.Scenarios {
		words := []any{"scenario", s.Name, s.Seed}
		if s.AllKnobs {
			words = append(words, "all-knobs")
		}
		if s.HasDisaster {
			words = append(words, "disaster")
		}
		w.line(words...)
	}
	for _, r := range p.Rounds {
		w.round(r)
	}
	for _, one := range p.Workloads {
		w.line("workload", one.Name, one.Seed)
	}
	for i := range p.Clients {
		w.client(&p.Clients[i])
	}
	return w.b.String()
}

// quotable is a string that may need quotes.
type quotable string

// writer writes lines of words.
type writer struct{ b strings.Builder }

// line writes one line, formatting numbers and durations as Parse expects. Empty strings, such as
// unset flags, are omitted.
func (w *writer) line(words ...any) {
	first := true
	for _, word := range words {
		s := ""
		switch x := word.(type) {
		case string:
			if s = x; s == "" {
				continue
			}
		case quotable:
			if s = string(x); s == "" || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r == '"' || r == '#' || r > '~' }) {
				s = strconv.QuoteToASCII(s)
			}
		case time.Duration:
			s = formatDuration(x)
		default:
			s = fmt.Sprint(x)
		}
		if !first {
			w.b.WriteByte(' ')
		}
		first = false
		w.b.WriteString(s)
	}
	w.b.WriteByte('\n')
}

func (w *writer) optional(name, value string) {
	if value != "" {
		w.line(name, value)
	}
}

// formatDuration formats a duration in ASCII.
func formatDuration(d time.Duration) string { return strings.ReplaceAll(d.String(), "µ", "u") }

func flagWord(name string, on bool) string {
	if on {
		return name
	}
	return ""
}

func (w *writer) disk(d *simdisk.Profile) {
	w.line("disk", d.Strictness.String(), "call", d.Call, "read", d.Read, "sync", d.Sync, "bytes-per-us", d.BytesPerMicrosecond,
		"jitter", d.Jitter, "slow-in", d.SlowOneIn, "slow-factor", d.SlowFactor, "capacity", d.Capacity)
}

func (w *writer) network(f *simnet.Faults) {
	if *f == (simnet.Faults{}) {
		return
	}
	words := []any{
		"network", "delay-min", f.DelayMin, "delay-mean", f.DelayMean, "tail-in", f.TailIn, "loss-in", f.LossIn,
		"chunk-percent", f.ChunkPercent, "slow-percent", f.SlowPercent, "half-open-percent", f.HalfOpenPercent,
		"half-open-max", f.HalfOpenMax,
	}
	if f.WindowBytes != 0 {
		words = append(words, "window", f.WindowBytes)
	}
	if f.IdleLossPercent != 0 {
		words = append(words, "idle-loss-percent", f.IdleLossPercent)
	}
	if f.ProxyPercent != 0 {
		words = append(words, "proxy-percent", f.ProxyPercent)
	}
	if f.BytesPerSecond != 0 {
		words = append(words, "bandwidth", f.BytesPerSecond)
	}
	w.line(words...)
}

func (w *writer) fault(f *Fault) {
	r := kindSyntaxes()[f.Kind]
	words := []any{"fault", f.ID, "at", f.At, flagWord("when", f.When != ""), f.When, r.name}
	if r.hasBroker && f.Broker != 0 {
		words = append(words, "broker", f.Broker)
	}
	if r.variants != nil {
		words = append(words, f.Subkind)
	}
	if r.hasRelease && f.Subkind != "" {
		words = append(words, "release", f.Subkind)
	}
	if r.hasFiles {
		words = append(words, "files", quotable(f.Files))
	}
	if r.hasLimits {
		words = append(words, diskLimitWords(f.Limits)...)
	}
	if r.hasFor || r.hasLimits && f.For != 0 {
		words = append(words, "for", f.For)
	}
	if r.hasShift {
		words = append(words, "by", f.For)
	}
	if r.numberName != "" {
		words = append(words, r.numberName, f.Number)
	}
	if r.hasDown {
		words = append(words, "down", f.Down)
	}
	if r.hasDelay {
		words = append(words, "delay", f.Delay)
	}
	if r.hasTopic {
		words = append(words, "topic", f.Topic)
	}
	if r.hasRule {
		words = append(words, quotable(f.Rule))
	}
	w.line(append(words, flagWord(r.flagName, f.Flag))...)
}

func (w *writer) client(c *Client) {
	words := []any{"client", c.ID, "fetch-version", c.FetchVersion}
	if c.Linger != 0 {
		words = append(words, "linger", c.Linger)
	}
	w.line(words...)
	for _, crash := range c.Crashes {
		w.line(" crash", "at", crash.At, "down", crash.Down)
	}
	for i := range c.Producers {
		w.producer(" producer", &c.Producers[i])
	}
	for i := range c.Consumers {
		w.consumer(" consumer", &c.Consumers[i])
	}
	for i := range c.Churns {
		churn := &c.Churns[i]
		w.line(" churn", churn.Topic)
		for _, s := range churn.Settings {
			w.line("  with", s.Name, quotable(s.Value))
		}
		for k := range churn.Incarnations {
			w.line("  life", churn.Incarnations[k].Partitions)
			for _, s := range churn.Incarnations[k].Settings {
				w.line("   with", s.Name, quotable(s.Value))
			}
		}
		if churn.Idle != 0 {
			w.line("  idle", churn.Idle)
		}
		for _, at := range churn.Deletes {
			w.line("  delete", at)
		}
		w.consumer("  used-by-consumer", &churn.Consumer)
		w.producer("  used-by-producer", &churn.Producer)
	}
	for i := range c.Deletions {
		w.line(" deletion", "topic", c.Deletions[i].Topic)
		for _, t := range c.Deletions[i].Requests {
			w.line("  turn", t.ID, t.At)
		}
	}
	for i := range c.Members {
		w.member(&c.Members[i])
	}
	for i := range c.Inquiries {
		q := &c.Inquiries[i]
		w.line(append([]any{" inquiry", q.ID, "topic", q.Topic}, partitionWords(q.Partition)...)...)
		for _, a := range q.Requests {
			w.line("  ask", a.ID, a.At, a.Kind)
		}
	}
	for i := range c.TopicOwners {
		w.solo(&c.TopicOwners[i])
	}
	for i := range c.TopicAdmins {
		w.rival(&c.TopicAdmins[i])
	}
	for i := range c.ACLUsers {
		w.guest(&c.ACLUsers[i])
	}
	for i := range c.Transactors {
		w.transactor(&c.Transactors[i])
	}
	for i := range c.ShareConsumers {
		w.worker(&c.ShareConsumers[i])
	}
	for i := range c.SASLUsers {
		w.visitor(&c.SASLUsers[i])
	}
	for i := range c.Administrators {
		w.administrator(&c.Administrators[i])
	}
}

// partitionWords returns the words that name a partition, or nil for partition 0.
func partitionWords(index int32) []any {
	if index == 0 {
		return nil
	}
	return []any{"partition", index}
}

func (w *writer) producer(keyword string, p *Producer) {
	words := []any{keyword, p.ID, "topic", p.Topic}
	if p.Key != "" {
		words = append(words, "key", p.Key)
	} else {
		words = append(words, partitionWords(p.Partition)...)
	}
	words = append(words, flagWord("idempotent", p.Idempotent), "acks", p.Acks, "version", p.Version)
	if p.Codec != "" {
		words = append(words, "codec", p.Codec)
	}
	words = append(words, flagWord("alternates", p.Alternates))
	if p.MaxLatency != 0 {
		words = append(words, "max-latency", p.MaxLatency)
	}
	w.line(words...)
	for _, s := range p.Sends {
		words := []any{"   send", s.ID, s.At, fmt.Sprintf("%dx%d", s.Records, s.Bytes)}
		if s.ResendAfter != 0 {
			words = append(words, "again", s.ResendAfter)
		}
		w.line(words...)
	}
}

func (w *writer) consumer(keyword string, c *Consumer) {
	words := append([]any{keyword, c.ID, "topic", c.Topic}, partitionWords(c.Partition)...)
	words = append(words, "wait", c.WaitMax, "least", c.BytesMin, "most", c.BytesMax, "rereads", c.RewindOneIn)
	if c.SeekOneIn != 0 {
		words = append(words, "wanders", c.SeekOneIn)
	}
	words = append(words, flagWord("session", c.Session))
	if c.QueryEndOneIn != 0 {
		words = append(words, "ends", c.QueryEndOneIn)
	}
	if c.StartAt != 0 {
		words = append(words, "start-at", c.StartAt)
	}
	w.line(words...)
}
