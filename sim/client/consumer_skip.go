package client

// storageErrorsBeforeSkip is how often a consumer asks for a record that is refused before it believes that it is gone.
const storageErrorsBeforeSkip = 5

// skipCorruptRecord takes note that the record at the position was refused, and goes on behind it when it is gone for good, which it
// can only be where disks were damaged. It says whether to ask again at once.
func (c *Consumer) skipCorruptRecord() bool {
	c.storageErrors++
	if !c.client.Hooks().Corrupted() || c.storageErrors < storageErrorsBeforeSkip {
		return false
	}
	c.client.Hooks().Probe("consumer-passed-over")
	c.position++
	c.client.Hooks().Witness.Seek(c.reader, c.position)
	c.storageErrors = storageErrorsBeforeSkip - 1 // damage mostly takes more than one record
	return true
}
