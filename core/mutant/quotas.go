package mutant

// ThrottledServed is the mutant of client quotas.
const ThrottledServed ID = 850

func quotaMutants() []Entry {
	return []Entry{
		{ID: ThrottledServed, Name: "throttled-served", Origin: "a client is told to wait, and served at once if it does not, as old clients do not", Claim: "C22", Invariant: "QuotaExceeded", Package: "core/wire"},
	}
}
