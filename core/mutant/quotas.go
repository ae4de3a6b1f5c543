package mutant

// ThrottledServed is the mutant of client quotas.
const ThrottledServed ID = 850

func quotaMutants() []Entry {
	return []Entry{
		{ID: ThrottledServed, Name: "throttled-served", Origin: "a throttled client that does not wait, like an old client, is served immediately", Claim: "C22", Invariant: "QuotaExceeded", Package: "core/wire"},
	}
}
