package records

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
)

func TestRealContexts(t *testing.T) {
	f := newRegistryFixture(t)
	// Both contexts have the ids 1 and 2, and all four schemas have the same encoding.
	for _, pair := range [][2]string{{"a-value", "a"}, {"b-value", "b"}, {":.dev:t-value", "v"}, {":.dev:t-key", "k"}} {
		const record = `{"type":"record","name":"R","fields":[{"name":%q,"type":"string"}]}`
		f.register(pair[0], sr.Schema{Schema: fmt.Sprintf(record, pair[1])})
	}
	const line = `{"k":"ab"}={"v":"x"}` + "\n" // the key has the size of a long
	f.run("produce t -q REGISTRY -K = --key-schema topic", line, cli.ExitOK, "")
	f.run("consume t REGISTRY -e -K =", "", cli.ExitOK, line, `has another reading in ["."]`)
	f.run("produce t -q REGISTRY -K = --key-schema 2 --value-schema 1", line, cli.ExitOK, "")
	f.run("produce t -q REGISTRY --value-schema :.dev:t-value", "", cli.ExitOK, "")

	const badKey = "\x00\x00\x00\x00\x02\x7e=NULL\n"
	f.run("produce t -q -K = -Z NULL", badKey, cli.ExitOK, "")
	f.run("consume t REGISTRY -e -K = -Z NULL", "", cli.ExitFailure, line+line+badKey, "cannot decode the key")

	f.run("produce t -q REGISTRY --value-schema a-value", "", cli.ExitOK, "", `schema 1 is in the context "."`)
	f.run("produce u -q REGISTRY --value-schema t-value", `{"v":"x"}`, cli.ExitOK, "", `schema 1 is in the context ".dev"`)
	f.run("consume u REGISTRY/contexts/.dev -e", "", cli.ExitOK, `{"v":"x"}`+"\n")
}

func TestRealNewContextChangesNoRecord(t *testing.T) {
	f := newRegistryFixture(t)
	register := func(subject, first, second string) {
		const record = `{"type":"record","name":"R","fields":[{"name":%q,"type":"long"},{"name":%q,"type":"long"}]}`
		f.register(subject, sr.Schema{Schema: fmt.Sprintf(record, first, second)})
	}
	const line, swapped = `{"amount":1000,"fee":3}` + "\n", `{"fee":1000,"amount":3}` + "\n"
	register(":.prod:t-value", "amount", "fee")
	f.run("produce t -q REGISTRY", line, cli.ExitOK, "")
	register(":.copy:t-value", "amount", "fee")
	register(":.other:u-value", "fee", "amount")
	f.run("consume t REGISTRY -e", "", cli.ExitOK, line)

	register(":.dev:t-value", "fee", "amount")
	f.run("produce t -q REGISTRY", line, cli.ExitOK, "")
	f.run("consume t REGISTRY -e", "", cli.ExitOK, line+line, `another reading in [".dev"]; choose with --schema-context`)
	f.run("consume t REGISTRY -n 1 --schema-context .dev", "", cli.ExitOK, swapped)
	register("t-value", "fee", "amount")
	f.run("consume t REGISTRY -n 1 --schema-context prod", "", cli.ExitOK, line)
	f.run("consume t REGISTRY -n 1 --schema-context .", "", cli.ExitOK, swapped)
	f.run("consume t REGISTRY -n 1 --schema-context .typo -f %o", "", cli.ExitFailure, "0", "not found")
}

func TestRealAmbiguousMessageType(t *testing.T) {
	f := newRegistryFixture(t)
	f.register("t-value", sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message M { map<bool, bool> m = 1;
		message Created { string id = 1; } message Canceled { string why = 1; int32 n = 2; } }`})
	const fitsOne, fitsBoth = `{"n":1}` + "\n", `{"why":"x"}` + "\n"
	f.run("produce t -q REGISTRY --value-message M.Canceled", fitsOne+fitsBoth+fitsBoth, cli.ExitOK, "")

	h := clitest.New(ConsumeCommand())
	h.Dial = cli.DialTCP
	code := h.Run([]string{"consume", "t", "-e", "--schema-registry", f.url, "-b", f.broker.Address()})
	if code != cli.ExitOK || h.Out.String() != fitsOne+fitsBoth+fitsBoth {
		t.Errorf("got exit code %d and %q", code, h.Out.String())
	}
	const want = "warning: t[0]@1: the value was decoded as M.Canceled, but also fits M.Created"
	if got := h.Err.String(); !strings.Contains(got, want) || strings.Count(got, "\n") != 1 {
		t.Errorf("stderr: got %q, want one line with %q", got, want)
	}
}
