package mutant

// Mutants that give correct results, but slowly or with wrong accounting.
const (
	AnswersWaitForCompany ID = iota + 1050
	AnswersWaitLonger
	ImageLookedAtLate
	SessionsNotCounted
	ForgottenStays
	OffsetsExpireEarly
	OffsetsNeverExpire
)

func latencyMutants() []Entry {
	return []Entry{
		{ID: AnswersWaitForCompany, Name: "answers-wait-for-company", Origin: "a coordinator delays responses in order to batch them (Nagle's algorithm, with no more data to come)", Claim: "C6", Invariant: "TookTooLong", Package: "core/coordinator"},
		{ID: AnswersWaitLonger, Name: "answers-wait-longer", Origin: "each coordinator response is delayed longer than the previous one (a backoff that is never reset)", Claim: "C6", Invariant: "TookTooLong", Package: "core/coordinator", Profile: "groups"},
		{ID: ImageLookedAtLate, Name: "image-looked-at-late", Origin: "a broker is slow to notice that its metadata includes an admin change, which delays the response", Claim: "C6", Invariant: "TookTooLong", Package: "core", Profile: "cluster"},
		{ID: SessionsNotCounted, Name: "sessions-not-counted", Origin: "bytes fetched through fetch sessions are missing from the metrics", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: ForgottenStays, Name: "forgotten-stays", Origin: "a fetch session keeps partitions that its consumer has removed", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: OffsetsExpireEarly, Name: "offsets-expire-early", Origin: "an empty group's offsets expire after half of offsets.retention.minutes", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group"},
		{ID: OffsetsNeverExpire, Name: "offsets-never-expire", Origin: "offsets of a group that never had members never expire", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group"},
	}
}
