package nemesis

import (
	"slices"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// frameRecorder is both ends of a slowConn. It closes the connection at the frame "close".
type frameRecorder struct {
	env.Conn
	env.ConnHandler
	conn             *slowConn
	delivered, freed []string
}

func (r *frameRecorder) Close()        {}
func (r *frameRecorder) OnClose(error) {}

func (r *frameRecorder) OnFrame(f *env.Frame) {
	r.delivered = append(r.delivered, string(f.Bytes))
	if f.Release(); string(f.Bytes) == "close" {
		r.conn.Close()
	}
}

func TestHeldResponsesKeepTheContractOfAConnection(t *testing.T) {
	for name, test := range map[string]struct {
		frames, want []string
		isLost       bool
	}{
		"in order":              {frames: []string{"a", "b"}, want: []string{"a", "b"}},
		"none after a close":    {frames: []string{"close", "b"}, want: []string{"close"}},
		"none after it is lost": {frames: []string{"a", "b"}, isLost: true},
	} {
		t.Run(name, func(t *testing.T) {
			loop, r := task.NewLoop(0, nil), new(frameRecorder)
			r.conn = &slowConn{Conn: r, ConnHandler: r}
			loop.Arm(&r.conn.release, 10, r.conn.deliver)
			for _, text := range test.frames {
				r.conn.OnFrame(&env.Frame{Bytes: []byte(text), Free: func(*env.Frame) { r.freed = append(r.freed, text) }})
			}
			if loop.Step(9, nil, nil); len(r.delivered) > 0 {
				t.Errorf("delivered during the hold: %q", r.delivered)
			}
			if test.isLost {
				r.conn.OnClose(env.ErrClosed)
			}
			loop.Step(10, nil, nil)
			if !slices.Equal(r.delivered, test.want) || !slices.Equal(r.freed, test.frames) {
				t.Errorf("delivered %q and freed %q, want %q and %q", r.delivered, r.freed, test.want, test.frames)
			}
		})
	}
}
