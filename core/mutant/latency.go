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
		{ID: AnswersWaitForCompany, Name: "answers-wait-for-company", Origin: "a coordinator collects answers for a while before it sends them (Nagle's algorithm, where nobody sends more)", Claim: "C6", Invariant: "TookTooLong", Package: "core/coordinator"},
		{ID: AnswersWaitLonger, Name: "answers-wait-longer", Origin: "each answer of a coordinator waits a little longer than the one before (a pause between tries that is never reset)", Claim: "C6", Invariant: "TookTooLong", Package: "core/coordinator", Profile: "groups"},
		{ID: ImageLookedAtLate, Name: "image-looked-at-late", Origin: "a broker notices only after a while that it knows what an administrator has changed, and answers then", Claim: "C6", Invariant: "TookTooLong", Package: "core", Profile: "cluster"},
		{ID: SessionsNotCounted, Name: "sessions-not-counted", Origin: "what consumers read in fetch sessions is missing from the metrics", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: ForgottenStays, Name: "forgotten-stays", Origin: "a fetch session keeps the partitions that its consumer has given up", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: OffsetsExpireEarly, Name: "offsets-expire-early", Origin: "offsets of a group without members go after half of offsets.retention.minutes", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group"},
		{ID: OffsetsNeverExpire, Name: "offsets-never-expire", Origin: "offsets of a group that never had members stay for ever", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group"},
	}
}
