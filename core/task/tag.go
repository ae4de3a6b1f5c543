package task

// Tag returns the tag of the running task or callback. Each task has its own, which starts as 0. The
// broker keeps the class of its disk I/O there, so that the class need not be passed to every function.
func (l *Loop) Tag() *uint8 {
	if l.current != nil {
		return &l.current.tag
	}
	return &l.tag
}
