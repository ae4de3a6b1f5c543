package security

import (
	"strings"
	"testing"
)

func TestSASLMessagesAreBounded(t *testing.T) {
	padded := func(prefix string, n int) []byte { return []byte(prefix + strings.Repeat("x", n-len(prefix))) }
	server, err := BeginScram(ScramSHA256, padded("n,,n=ann,r=", firstBytesMax))
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := ReadPlain(padded("\x00ann\x00", proofBytesMax)); err != nil {
		t.Error(err)
	}
	_, first := BeginScram(ScramSHA256, padded("n,,n=ann,r=", firstBytesMax+1))
	_, last := server.Finish(padded("c=biws,r=", proofBytesMax+1))
	_, _, plain := ReadPlain(padded("\x00ann\x00", proofBytesMax+1))
	for i, err := range []error{first, last, plain} {
		if err == nil || !strings.Contains(err.Error(), "the limit is") {
			t.Errorf("message %d: got %v", i, err)
		}
	}
}
