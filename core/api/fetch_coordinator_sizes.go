package api

// addCoordinatorSizes tells a follower the sizes that its session has not carried yet (rule A11). A
// follower that misses a response starts a new session, and so gets all of them again.
func (f *fetchOp) addCoordinatorSizes() {
	budget := f.handlers.options.Budget
	switch session := f.context.session; {
	case !f.isPeer:
	case session == nil:
		f.response.CoordinatorSizes, _ = budget.SizesSince(0)
	default:
		f.response.CoordinatorSizes, session.sizesVersion = budget.SizesSince(session.sizesVersion)
	}
}
