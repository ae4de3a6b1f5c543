package client

// storageErrorsBeforeSkip is the number of consecutive storage errors after which a consumer
// considers a record lost.
const storageErrorsBeforeSkip = 5

// skipCorruptRecord counts a storage error at the position, and skips the record if it is lost,
// which requires that a disk was corrupted. It reports whether the consumer should fetch again
// immediately.
func (c *Consumer) skipCorruptRecord() bool {
	c.storageErrors++
	if !c.client.Hooks().Corrupted() || c.storageErrors < storageErrorsBeforeSkip {
		return false
	}
	c.client.Hooks().Probe("consumer-passed-over")
	c.position++
	c.client.Hooks().Witness.Seek(c.reader, c.position)
	c.storageErrors = storageErrorsBeforeSkip - 1 // corruption usually affects several records
	return true
}
