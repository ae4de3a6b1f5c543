package linearizability

import "cmp"

// Examine runs Check, and then Porcupine on windows of each partition and on each register. If
// Check passes, a finding from Porcupine means that the two disagree or that Porcupine timed out;
// neither is a pass.
func Examine(h *History, w Windows) (*Report, error) {
	report, err := Check(h)
	if err != nil {
		return nil, err
	}
	windows, err := JudgeWindows(h, w)
	if err != nil {
		return nil, err
	}
	report.add(windows)
	b := reporter{h: h}
	for _, v := range registerVerdicts(h, cmp.Or(w.Patience, defaultTimeout)) {
		b.open(v.key, -1)
		switch v.verdict {
		case Illegal:
			b.addFinding(NotLinearizable, -1, nil, "no order of operations explains it")
		case Undecided:
			b.addFinding(LinearizabilityUnknown, -1, nil, "Porcupine could not decide")
		}
	}
	report.add(&b.report)
	return report, nil
}

func (r *Report) add(o *Report) {
	r.Findings = append(r.Findings, o.Findings...)
	for a, n := range o.Counts {
		r.Counts[a] += n
	}
}
