package protocol

// Message is a request, a response, a header, a metadata record or a control record.
type Message interface {
	// APIKey returns the API key, metadata record ID or control record type, or -1 for a header.
	APIKey() int16
	// Default sets every field to Kafka's default.
	Default()
	// Encode appends the message to w. A value that the version cannot carry sets the writer's
	// error, unless the field is ignorable.
	Encode(w *Writer, version int16)
	// Decode sets every field, using Kafka's default for those that the version lacks. If the
	// reader has an error afterwards, the message must not be used.
	Decode(r *Reader, version int16)
}

// Throttled is a response with a throttle time, which most responses have.
type Throttled interface {
	Message
	// Throttle sets the throttle time.
	Throttle(ms int32)
}
