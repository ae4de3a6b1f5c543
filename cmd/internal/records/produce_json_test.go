package records

import (
	"slices"
	"strings"
	"testing"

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
