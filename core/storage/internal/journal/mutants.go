package journal

// ackEarly is a deliberate bug: it reports a commit as durable before its write completes.
func (j *Journal) ackEarly(sequence uint64) {
	j.env.Loop.Later(func() { j.advanceMarks(Marks{sequence, sequence}) })
}
