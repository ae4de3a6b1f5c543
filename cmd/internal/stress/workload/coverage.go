package workload

// checkCoverage rules out a pass if a workload or a request fault has tested nothing, and names
// what else the run has not reached.
func (r *Recorder) checkCoverage() {
	for _, workload := range r.Workloads {
		switch {
		case !r.progressed[workload]:
			r.addDoubt("the workload %s has not completed each of its operations", workload)
		case workload == Compaction && r.recording.Counts.Compacted == 0:
			r.addDoubt("the cluster has not compacted the topic; raise --duration, or omit compaction from --workloads")
		}
	}
	for _, kind := range r.RequestFaults {
		if r.recording.RequestFaults[kind] == 0 {
			r.addDoubt("the request fault %s was never injected; raise --duration", kind)
		}
	}
	r.noteUnreached()
}

// noteUnreached adds what the workloads have missed to what the trials have.
func (r *Recorder) noteUnreached() {
	c, faults := r.recording.Counts, r.recording.RequestFaults
	hasGroups := r.runs(ClassicGroups) || r.runs(ConsumerGroups)
	for _, workload := range Names {
		if !r.runs(workload) {
			r.recording.Unreached[workload] = errNotRunning.Error()
		}
	}
	for _, gap := range []struct {
		isMissed     bool
		name, reason string
	}{
		{c.LeaderChanges == 0, "failover", "no leader has changed"},
		{faults[Delay] == 0, "delayed-requests", "--request-faults has delayed none"},
		{c.LostResponses == 0, "deduplication", "no idempotent producer has lost a response"},
		{c.EndOffsets == 0, "end-offsets", "none was read with acks=all and a confirmed leader epoch"},
		{hasGroups && c.StartOffsets == 0, "start-offsets", "no member has committed soon after its assignment"},
	} {
		if gap.isMissed {
			r.recording.Unreached[gap.name] = gap.reason
		}
	}
}

// reach counts a trial's request whose outcome was definite.
func (r *Recorder) reach(check string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recording.Reached[check]++
	delete(r.recording.Unreached, check)
}

// explainUnreached gives the reason for the trial's checks that no round has reached.
func (r *Recorder) explainUnreached(t trial, reason error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, anomaly := range t.anomalies {
		if check := checkName(t.scope, anomaly); r.recording.Reached[check] == 0 {
			r.recording.Unreached[check] = reason.Error()
		}
	}
}

// explainMissed names the checks that no final round has made, even if an earlier round has.
func (r *Recorder) explainMissed(scope string, reasons map[string]error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for anomaly, reason := range reasons {
		check, prefix := checkName(scope, anomaly), ""
		if r.recording.Reached[check] > 0 {
			prefix = "not in the final round: "
		}
		r.recording.Unreached[check] = prefix + reason.Error()
	}
}
