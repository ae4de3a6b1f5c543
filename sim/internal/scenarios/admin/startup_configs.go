package admin

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/storage"
	"barnabas/sim/scenario"
)

// The model specifies which static configs a broker accepts and rejects, and how it interprets
// listeners, credentials and sizes.

// parse passes alternating config names and values to the broker's parser as if they came from a
// file. It returns nil if they are correctly rejected.
func parse(r *scenario.Run, isValid bool, texts ...string) *config.Settings {
	var pairs []config.Pair
	for pair := range slices.Chunk(texts, 2) {
		pairs = append(pairs, config.Pair{Name: pair[0], Value: pair[1], Origin: config.Origin{Source: config.FromFile, Name: "file"}})
	}
	r.Step("start with %q", texts)
	s, _, err := config.Parse(pairs)
	if (err == nil) != isValid {
		r.Wrong("the configs are valid: %t, but the error is: %v", isValid, err)
	}
	return s
}

// displayedValue returns a config's value as it appears in a listing.
func displayedValue(s *config.Settings, name string) string {
	all := s.All()
	if at := slices.IndexFunc(all, func(one config.Setting) bool { return one.Name == name }); at >= 0 {
		return all[at].Value
	}
	return ""
}

// checkStartupValue parses one config with a value at or beyond its bounds.
func checkStartupValue(r *scenario.Run) {
	specs := slices.DeleteFunc(append(topicDefaultSpecs(), otherBrokerSpecs()...), func(u configSpec) bool {
		return u.hasNoEffect || u.isReadOnly || u.name == "log.retention.ms" || u.name == "compression.gzip.level" || u.name == "message.max.bytes"
	}) // these configs accept more values at startup than dynamically
	u := scenario.Pick(r, specs...)
	value, want := randomValue(r, u), "[hidden]"
	if u.kind != typePassword {
		want = value
	}
	if s := parse(r, u.accepts(value), u.name, scenario.Pick(r, "", " ")+value+scenario.Pick(r, "", " \t")); s != nil {
		scenario.Same(r, "displayed value", displayedValue(s, u.name), want)
	}
}

// boundaryCase is a list of configs that is consistent if the last config has the value valid, and
// inconsistent if it has the value invalid.
type boundaryCase struct{ configs, valid, invalid string }

func boundaryCases() []boundaryCase {
	return []boundaryCase{
		{"journal.max.bytes 268435456 journal.segment.bytes", "33554432", "33558528"},
		{"journal.max.bytes 268435456 journal.checkpoint.bytes", "67108864", "67108865"},
		{"journal.segment.bytes 4194304 journal.commit.max.bytes", "2097152", "2101248"},
		{"journal.segment.bytes", "4198400", "4198401"},
		{"journal.max.bytes 134217728 message.max.bytes", "15663104", "15663105"},
		{"journal.max.bytes 134217728 message.max.bytes 2147483647 socket.request.max.bytes", "15663104", "15663105"},
		{"arena.max.bytes 8388608 arena.chunk.bytes", "4194304", "4198400"},
		{"log.retention.hours", "-1", "0"},
		{"log.retention.hours 0 log.retention.minutes", "1", "0"},
		{"log.retention.minutes 5 log.retention.ms", "1", "0"},
		{"queued.max.request.bytes", "65536", "65535"},
		{"queued.max.request.bytes", "0", "1"},
		{"group.consumer.session.timeout.ms", "60000", "60001"},
		{"group.share.heartbeat.interval.ms", "5000", "4999"},
		{"group.streams.num.standby.replicas", "2", "3"},
		{"group.streams.max.heartbeat.interval.ms 50000 group.streams.heartbeat.interval.ms", "44999", "45000"},
		{"group.consumer.assignors", "range", ""},
		{"log.dirs", "one", "one,two"},
		{"metrics.listen", ":65535", ":65536"},
		{"listeners", "PLAINTEXT://[::1]:0", "PLAINTEXT://::1:0"},
		{"listeners", "PLAINTEXT://a:1", "OTHER://a:1"},
		{"advertised.listeners", "PLAINTEXT://a:1", "PLAINTEXT://0.0.0.0:1"},
		{"advertised.listeners", "plaintext://a:1", "SSL://a:1"},
		{"inter.broker.listener.name", "PLAINTEXT", "SSL"},
		{"security.inter.broker.protocol PLAINTEXT inter.broker.listener.name", "", "PLAINTEXT"},
		{"controller.quorum.voters", "1@a:1,2@b:1", "1@a:1,1@b:1"},
		{"controller.quorum.voters", "0@a:1", "-1@a:1"},
		{"controller.quorum.bootstrap.servers", "a:1", "a"},
		{"authorizer.class.name", config.StandardAuthorizer, "kafka.security.authorizer.AclAuthorizer"},
		{"super.users", "User:a;User:b", "User:a;b"},
		{"listeners SSL://a:1 principal.builder.class", "", "my.Builder"},
		{"listeners SASL_PLAINTEXT://a:1 sasl.enabled.mechanisms", "PLAIN", "GSSAPI"},
		{"listeners SASL_PLAINTEXT://a:1 listener.name.sasl_plaintext.sasl.enabled.mechanisms", "PLAIN", "OAUTHBEARER"},
		{"listeners SASL_PLAINTEXT://a:1 controller.quorum.voters 1@a:2,2@b:2 admin.password", "secret", ""},
		{"listener.name.outside.ssl.client.auth", "required", "always"},
	}
}

func checkBoundaryCases(r *scenario.Run) {
	for _, b := range boundaryCases() {
		parse(r, true, append(strings.Fields(b.configs), b.valid)...)
		parse(r, false, append(strings.Fields(b.configs), b.invalid)...)
	}
}

// checkPrecedence sets configs twice, under their aliases, and under unknown names.
func checkPrecedence(r *scenario.Run) {
	var texts []string
	last := configValues{"broker.id": "1"}
	for i := range r.Below(5) {
		name := scenario.Pick(r, "node.id", "broker.id", "num.io.threads", "zookeeper.connect", "vendor.setting")
		texts, last[name] = append(texts, name, fmt.Sprint(i+2)), fmt.Sprint(i+2)
	}
	want, has := last["node.id"]
	if !has {
		want = last["broker.id"]
	}
	scenario.Same(r, "node.id", displayedValue(parse(r, true, texts...), "node.id"), want)
	parse(r, false, "port", "9092") // ignoring it would make the broker listen on a different port
	if _, _, err := config.Parse([]config.Pair{{Name: "log.segment.byte", Origin: config.Origin{Source: config.FromFlag}}}); err == nil {
		r.Wrong("an unknown config in a flag was accepted")
	}
	brokers := r.Between(1, 5)
	factor := func(texts ...string) int {
		return parse(r, true, texts...).WithReplicationDefaults(min(3, brokers), 1).Int("default.replication.factor")
	}
	scenario.Same(r, "default replication factor", []int{factor(), factor("default.replication.factor", "1")}, []int{min(3, brokers), 1})
}

func checkListeners(r *scenario.Run) {
	var want []config.Listener
	listeners, advertised, protocols := []string{"CONTROLLER://:9"}, []string{}, []string{"CONTROLLER:SSL"}
	for i, name := range scenario.Some(r, []string{"PLAINTEXT", "INSIDE", "OUTSIDE"}) {
		l := config.Listener{Name: name, Address: fmt.Sprintf("%s:%d", scenario.Pick(r, "", "host", "[::1]"), i)}
		l.Protocol = scenario.Pick(r, config.Plaintext, config.TLS, config.SASLPlaintext, config.SASLTLS)
		written := func() string { return scenario.Pick(r, name, strings.ToLower(name)) }
		listeners, protocols = append(listeners, written()+"://"+l.Address), append(protocols, written()+":"+string(l.Protocol))
		if r.OneIn(2) {
			l.Advertised = fmt.Sprintf("name:%d", 100+i)
			advertised = append(advertised, written()+"://"+l.Advertised)
		}
		want = append(want, l)
	}
	between, named := max(0, slices.IndexFunc(want, func(l config.Listener) bool { return l.Name == "PLAINTEXT" })), ""
	if r.OneIn(2) {
		between = r.Below(len(want))
		named = want[between].Name
	}
	s := parse(r, true, "listeners", strings.Join(listeners, ","), "advertised.listeners", strings.Join(advertised, ", "),
		"listener.security.protocol.map", strings.Join(protocols, ","), "controller.listener.names", "CONTROLLER", "inter.broker.listener.name", named,
		"ssl.client.auth", "requested", "listener.name.inside.ssl.client.auth", "none", "listener.name.inside.ssl.client.auth", "required")
	none := func(string) (string, bool) { return "", false }
	for _, s := range []*config.Settings{s, s.With(none, none)} { // dynamic configs do not change listeners
		scenario.Same(r, "listeners", s.Listeners(), want)
		scenario.Same(r, "inter-broker listener", s.InterBroker(), between)
		scenario.Same(r, "controller listeners", s.ControllerListeners(), []config.Listener{{Name: "CONTROLLER", Address: ":9", Protocol: config.TLS}})
		scenario.Same(r, "controller security protocol", s.ControllerListener().Protocol, config.TLS)
		scenario.Same(r, "ssl.client.auth of two listeners", []string{s.ListenerValue("INSIDE", "ssl.client.auth"), s.ListenerValue("OUTSIDE", "ssl.client.auth")}, []string{"required", "requested"})
	}
}

// checkLogins round-trips user names and passwords through JAAS configs. Each listener has its own
// users.
func checkLogins(r *scenario.Run) {
	const letters, name = `ab "'\=;`, "listener.name.inside.scram-sha-256.sasl.jaas.config"
	login := &config.Login{Mechanism: "SCRAM-SHA-256", User: randomText(r, letters, 1, 6), Password: randomText(r, letters, 1, 6)}
	s := parse(r, true, "listeners", "INSIDE://:1,OUTSIDE://:2", "listener.security.protocol.map", "INSIDE:SASL_PLAINTEXT,OUTSIDE:SASL_PLAINTEXT",
		name, (&config.Login{Mechanism: login.Mechanism, User: "replaced", Password: "replaced"}).JAAS(), name, login.JAAS(),
		"listener.name.outside.sasl.enabled.mechanisms", "PLAIN", "admin.password", "secret", "super.users", " User:a ;User:b",
		"listener.name.outside.plain.sasl.jaas.config", `org.apache.kafka.common.security.plain.PlainLoginModule required username=own password=own user_ann='its';`)
	admin := config.User{Name: "admin", Password: "secret"}
	scenario.Same(r, "users of INSIDE", s.Users("INSIDE"), []config.User{admin, {Name: login.User, Password: login.Password, Mechanism: login.Mechanism}})
	scenario.Same(r, "users of OUTSIDE", s.Users("OUTSIDE"), []config.User{admin, {Name: "ann", Password: "its", Mechanism: "PLAIN"}})
	scenario.Same(r, "inter-broker credentials", s.Login(s.Listeners()[0], config.InterBrokerMechanism), login)
	scenario.Same(r, "super users", s.SuperUsers(), []string{"User:a", "User:b", "User:admin"})
	scenario.Same(r, "secrets in a listing", []string{displayedValue(s, name), displayedValue(s, "admin.password")}, []string{"[hidden]", "[hidden]"})
	got, err := config.ClientLogin(map[string]string{"sasl.mechanism": login.Mechanism, "sasl.jaas.config": login.JAAS()})
	scenario.Same(r, "error", err, nil)
	scenario.Same(r, "client credentials", got, login)
}

// checkStorageOptions checks that each storage config reaches its own field.
func checkStorageOptions(r *scenario.Run) {
	const block = 4096
	var texts []string
	set := func(name string, lower, step int) int {
		n := lower + step*r.Below(100)
		texts = append(texts, name, fmt.Sprint(n))
		return n
	}
	journal := storage.JournalOptions{
		SegmentBytes: set("journal.segment.bytes", 8<<20, block), BytesMax: set("journal.max.bytes", 1<<29, 1),
		CommitBytesMax: set("journal.commit.max.bytes", 1<<20, block), ArenaBytesMax: set("arena.max.bytes", 1<<26, block),
		ChunkBytes: set("arena.chunk.bytes", 1<<22, block),
	}
	compaction := storage.CompactionOptions{
		Enabled: r.OneIn(2), Backoff: time.Duration(set("log.cleaner.backoff.ms", 0, 1)) * time.Millisecond,
		KeyBytes: set("log.cleaner.dedupe.buffer.size", 1<<21, 1), BytesPerSecond: int64(set("log.cleaner.io.max.bytes.per.second", 1000, 1)),
	}
	filesMax, durability := scenario.Pick(r, 60, math.MaxInt32), scenario.Pick(r, storage.Fsync, storage.Replicated)
	sizes := []int{set("journal.checkpoint.bytes", 1<<24, 1), min(set("open.files.max", 16, 1), filesMax), set("scrub.bytes.per.second", 0, 7), set("large.append.bytes", 0, 9)}
	texts = append(texts, "log.cleaner.enable", fmt.Sprint(compaction.Enabled), "durability", durability.String())
	got := core.StorageOptions(core.Options{Settings: parse(r, true, texts...), OpenFilesMax: filesMax})
	journal.BatchBytesMax = got.Journal.BatchBytesMax // the boundary cases cover this bound
	scenario.Same(r, "journal options", got.Journal, journal)
	scenario.Same(r, "compaction options", got.Compaction, compaction)
	scenario.Same(r, "durability", got.Durability, durability)
	scenario.Same(r, "other sizes", []int{got.CheckpointBytes, got.OpenFilesMax, got.ScrubBytes, got.LargeAppendBytes}, sizes)
}
