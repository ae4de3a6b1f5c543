package segment

import "fmt"

// EncodeCleanShutdown returns the contents of .kafka_cleanshutdown, which marks a log directory as
// cleanly shut down by a broker with this broker epoch.
func EncodeCleanShutdown(brokerEpoch int64) []byte {
	return fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d}`, brokerEpoch)
}

// DecodeCleanShutdown decodes .kafka_cleanshutdown and returns the broker epoch, or −1 for the
// empty file of older Kafka versions. Like Kafka, it accepts newer versions. Errors: ErrInvalid.
func DecodeCleanShutdown(p []byte) (brokerEpoch int64, err error) {
	if len(p) == 0 {
		return -1, nil
	}
	fields, err := parseJSONObject(string(p))
	if err != nil {
		return -1, fmt.Errorf("%s: %w", CleanShutdownFile, err)
	}
	brokerEpoch, err = fields.number("brokerEpoch", 64)
	if err != nil {
		return -1, fmt.Errorf("%s: %w", CleanShutdownFile, err)
	}
	return brokerEpoch, nil
}

// EncodeSignedShutdown is EncodeCleanShutdown with an added signature field. Kafka ignores the
// field, and drops it when it rewrites the file. The signature must not need JSON escaping.
func EncodeSignedShutdown(brokerEpoch int64, signature string) []byte {
	return fmt.Appendf(nil, `{"version":0,"brokerEpoch":%d,"journal":"%s"}`, brokerEpoch, signature)
}

// ShutdownSignature returns the signature in .kafka_cleanshutdown, or "" if there is none.
func ShutdownSignature(p []byte) string {
	fields, err := parseJSONObject(string(p))
	if err != nil {
		return ""
	}
	s := jsonScanner{text: fields["journal"]}
	signature, _ := s.plainString()
	return signature
}
