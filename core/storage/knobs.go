package storage

import "barnabas/core/env"

// knobs caches the limits that hot paths read. Each is documented at its env.Limit.
type knobs struct {
	read, sequentialRead                   int
	directWrite, directRows, directPending int
	manyLogs, ageingScan                   int
	walkLogs, walkRows                     int
}

func newKnobs(l env.Limits) knobs {
	return knobs{
		read: l.Of(env.LimitRead), sequentialRead: l.Of(env.LimitSequentialRead),
		directWrite: l.Of(env.LimitDirectWrite), directRows: l.Of(env.LimitDirectRows),
		directPending: l.Of(env.LimitDirectPending),
		manyLogs:      l.Of(env.LimitManyLogs), ageingScan: l.Of(env.LimitAgeingScan),
		walkLogs: l.Of(env.LimitWalkLogs), walkRows: l.Of(env.LimitWalkRows),
	}
}
