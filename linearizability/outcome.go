package linearizability

// definite holds the produce errors that guarantee that the batch was not appended, by this request
// or, for a client that does not retry, by an earlier one. Every other error is ambiguous. A broker
// may have appended before it detected the problem (NOT_LEADER_OR_FOLLOWER for a parked request,
// REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS_AFTER_APPEND), and the retry of a stored batch may be
// rejected for another reason.
var definite = map[int16]bool{
	2:  true, // CORRUPT_MESSAGE
	10: true, // MESSAGE_TOO_LARGE
	17: true, // INVALID_TOPIC_EXCEPTION
	18: true, // RECORD_LIST_TOO_LARGE
	19: true, // NOT_ENOUGH_REPLICAS, which is returned only before the append
	21: true, // INVALID_REQUIRED_ACKS
	29: true, // TOPIC_AUTHORIZATION_FAILED
	35: true, // UNSUPPORTED_VERSION
	42: true, // INVALID_REQUEST
	43: true, // UNSUPPORTED_FOR_MESSAGE_FORMAT
	76: true, // UNSUPPORTED_COMPRESSION_TYPE
	87: true, // INVALID_RECORD
}

// OutcomeOf returns the outcome of a produce request with this error code. A send has Failed only
// if every request that carried it has.
func OutcomeOf(code int16) Outcome {
	switch {
	case code == 0:
		return OK
	case definite[code]:
		return Failed
	default:
		return Unknown
	}
}
