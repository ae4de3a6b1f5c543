package scenario

import (
	"bytes"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
)

// Brokers and simulated clients share one wire codec, so a bug that is symmetric in encoding and
// decoding would affect only real clients. franz-go therefore decodes each completed request and
// its response, and must re-encode them to the same bytes.

// checkAgainstFranz reports a message that does not round-trip through franz-go.
func (r *Run) checkAgainstFranz(request, response protocol.Message, version int16) {
	theirs := kmsg.RequestForKey(request.APIKey())
	if theirs == nil || version > theirs.MaxVersion() {
		return // franz-go does not support it yet
	}
	theirs.SetVersion(version)
	theirResponse := theirs.ResponseKind()
	theirResponse.SetVersion(version)
	for _, reason := range []string{roundTripMismatch(request, theirs, version), roundTripMismatch(response, theirResponse, version)} {
		if reason != "" {
			r.Violate("UnlikeModel", r.withLastStep(reason))
		}
	}
}

// franzMessage is a request or response of franz-go.
type franzMessage interface {
	ReadFrom(p []byte) error
	AppendTo(p []byte) []byte
}

func roundTripMismatch(ours protocol.Message, theirs franzMessage, version int16) string {
	w := protocol.NewWriter(nil)
	ours.Encode(w, version)
	written := w.Bytes()
	if err := theirs.ReadFrom(written); err != nil {
		return fmt.Sprintf("franz-go cannot decode %T v%d: %v", ours, version, err)
	}
	if again := theirs.AppendTo(nil); !bytes.Equal(again, written) {
		return fmt.Sprintf("%T v%d is encoded as %.200x, but franz-go encodes it as %.200x", ours, version, written, again)
	}
	return ""
}
