package wire

import "barnabas/core/env"

// releaseFrameEarly implements the mutant FrameUsedAfterRelease.
func (r *Request) releaseFrameEarly() {
	r.frame.Facts = nil // release only the frame's bytes
	r.frame.Release()
	r.frame = &env.Frame{}
}

// releaseUnsent implements the mutant ResponseReleasedEarly.
func (*Connection) releaseUnsent(out *sendBuffer) {
	runAll(out.release)
	out.release = nil
}
