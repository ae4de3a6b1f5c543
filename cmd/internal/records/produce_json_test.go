package records

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/net/brokertest"
)

// The timestamps are far older than the delivery timeout.
const dump = `{"topic":"copy","partition":0,"offset":0,"timestamp":1700000000000,"timestamp_type":"CreateTime","key":"","value":"a\nb","headers":[]}
{"topic":"copy","partition":2,"offset":0,"timestamp":1600000000000,"timestamp_type":"CreateTime","key":null,"key_base64":"/w==","value":null,"headers":[{"key":"h","value":null},{"key":"h","value":""}]}
{"topic":"copy","partition":2,"offset":1,"timestamp":5,"timestamp_type":"CreateTime","key":null,"value":null,"value_base64":"AP8=","headers":[]}
`

func TestRealProduceReloadsDump(t *testing.T) {
	b := brokertest.Start(t)
	runCommand(t, b, 0, "", "topic create copy -p 3 -c retention.ms=-1")
	runCommand(t, b, 0, dump, "produce copy --input json --keep-partitions")
	stdout, _ := runCommand(t, b, 0, "", "consume copy -e --output json")
	if got := strings.Join(slices.Sorted(strings.Lines(stdout)), ""); got != dump {
		t.Errorf("got\n%swant\n%s", got, dump)
	}
}

func TestRealProduceReloadsLargeRecords(t *testing.T) {
	b := brokertest.Start(t)
	large := strings.Repeat("x", 3_000_000)
	input := `{"value":"a"}` + "\n" + `{"value":"` + large + `"}` + "\n" + `{"value":"b"}` + "\n"
	runCommand(t, b, 0, "", "topic create large -c max.message.bytes=5000000")
	for _, c := range []struct {
		topic, flags string
		code         int
		want         string
	}{
		{"large", "", 0, "1,3000000,1,"},
		{"compressed", "-z zstd", 0, "1,3000000,1,"},
		{"small", "", 1, "1,1,"},
	} {
		runCommand(t, b, c.code, input, "produce --input json "+c.topic+" "+c.flags)
		if got, _ := runCommand(t, b, 0, "", "consume -e -f %S, "+c.topic); got != c.want {
			t.Errorf("sizes in %s: got %s, want %s", c.topic, got, c.want)
		}
	}
}

func TestRealProduceReportsBadJSONLine(t *testing.T) {
	b := brokertest.Start(t)
	_, stderr := runCommand(t, b, 1, "{\"value\":\"a\",\"partition\":7}\n\nteapot\n{\"value\":\"b\"}\n", "produce t --input json")
	if !strings.Contains(stderr, "line 3: want a JSON object") || !strings.Contains(stderr, "1 of 3 records") {
		t.Errorf("stderr: %s", stderr)
	}
	if got, _ := runCommand(t, b, 0, "", "consume t -e"); got != "a\nb\n" {
		t.Errorf("got %q, want the two valid records", got)
	}
	runCommand(t, b, 1, `{"value":"a"}`, "produce t --input json --keep-partitions")
	for _, flags := range []string{"--input xml", "--input json -K:", "--keep-partitions", "--input json --keep-partitions -p 0"} {
		runCommand(t, b, 2, "", "produce t "+flags)
	}
}

func TestRealProduceRejectsExpiredRecords(t *testing.T) {
	b := brokertest.Start(t, "log.retention.hours=24")
	lineAt := func(age time.Duration) string {
		return fmt.Sprintf(`{"key":"k","value":"%v","timestamp":%d}`+"\n", age, time.Now().Add(-age).UnixMilli())
	}
	input := lineAt(2*time.Hour) + lineAt(48*time.Hour) + lineAt(time.Minute)
	for i, c := range []struct{ create, flags, remedy string }{
		{"", "", "topic create t0 -c retention.ms=-1"},
		{"-p 1", "", "topic alter t1 --set retention.ms=-1"},
		{"-c cleanup.policy=compact,delete", "", "--new-timestamps"},
		{"-c cleanup.policy=compact", "", ""},
		{"-c retention.ms=-1", "", ""},
		{"-c retention.ms=259200000", "", ""},
		{"-c message.timestamp.type=LogAppendTime", "", ""},
		{"", "--allow-expiry", ""},
		{"-c message.timestamp.before.max.ms=600000", "--new-timestamps", ""},
	} {
		topic, code, want := fmt.Sprint("t", i), 0, "2h0m0s\n48h0m0s\n1m0s\n"
		if c.create != "" {
			runCommand(t, b, 0, "", "topic create "+topic+" "+c.create)
		}
		if c.remedy != "" {
			code, want = 1, "2h0m0s\n"
		}
		_, stderr := runCommand(t, b, code, input, "produce --input json "+topic+" "+c.flags)
		if got, _ := runCommand(t, b, 0, "", "consume -e "+topic); got != want || !strings.Contains(stderr, c.remedy) {
			t.Errorf("%+v: got %q and the message %q, want %q", c, got, stderr, want)
		}
	}
}

func TestUnknownRetentionPassesOnlyNewRecords(t *testing.T) {
	check := (&targetTopic{name: "orders", err: errors.New("denied")}).expiryCheck()
	if err := check(time.Now().Add(-time.Minute)); err != nil {
		t.Error(err)
	}
	if err := check(time.Now().Add(-2 * assumedRetention)); err == nil || !strings.Contains(err.Error(), "--allow-expiry") {
		t.Errorf("got %v, want the way out", err)
	}
}

// The timestamps alternate between those that franz-go can and cannot represent.
func TestRealDumpKeepsEveryTimestamp(t *testing.T) {
	b := brokertest.Start(t, "log.retention.ms=-1", fmt.Sprint("log.message.timestamp.after.max.ms=", math.MaxInt64))
	var input, want string
	for i, ms := range []int64{5, 1767225600e6, 1767225600e6 + 1, -1, 1767225600e9, 1767225600e3, math.MaxInt64, 0, -1 << 50, -62135596800000} {
		input += fmt.Sprintf(`{"key":"k","value":"v","timestamp":%d,"headers":[{"key":"h","value":"1"}]}`+"\n", ms)
		want += fmt.Sprintln(i, ms, "k h=1")
	}
	for _, topic := range []string{"orders", "copy"} {
		if offsets, _ := runCommand(t, b, 0, input, "produce --input json "+topic); !strings.Contains(offsets, topic+"[0]@2\n") {
			t.Errorf("got the offsets %q, want one for each record", offsets)
		}
		if got, _ := runCommand(t, b, 0, "", "consume -e "+topic, "-f", `%o %T %k %h\n`); got != want {
			t.Errorf("%s: got\n%swant\n%s", topic, got, want)
		}
		input, _ = runCommand(t, b, 0, "", "consume -e --output json "+topic)
	}
	runCommand(t, b, 0, "", "topic create strict -c message.timestamp.after.max.ms=1000")
	far := `{"value":"v","timestamp":1767225600000000}`
	for flags, want := range map[string]string{"strict": "INVALID_TIMESTAMP", "orders -p 3": "no partition 3"} {
		if _, stderr := runCommand(t, b, 1, far, "produce --input json "+flags); !strings.Contains(stderr, want) {
			t.Errorf("%s: got %q, want %q", flags, stderr, want)
		}
	}
	runCommand(t, b, 0, far, "produce --input json orders --acks 0")
}
