package controller_test

import (
	"testing"

	"barnabas/core/protocol"
)

func TestUnregisterController(t *testing.T) {
	for _, c := range []struct {
		id    int32
		level int16
		want  protocol.Error
	}{
		{7, 33, protocol.ErrNone},
		{7, 32, protocol.ErrUnsupportedVersion},
		{8, 33, protocol.ErrControllerIdNotRegistered},
		{1, 33, protocol.ErrInvalidRequest},
	} {
		controller := newHarness(t, 1).c
		image := controller.Image()
		image.Features.Set("metadata.version", c.level)
		image.Auxiliary.Controllers.Set(1, &protocol.RegisterControllerRecord{ControllerId: 1})
		image.Auxiliary.Controllers.Set(7, &protocol.RegisterControllerRecord{ControllerId: 7})
		records, response := controller.UnregisterController(&protocol.UnregisterControllerRequest{ControllerId: c.id}, 1)
		for _, r := range records {
			if err := image.Apply(r, image.End); err != nil {
				t.Fatal(err)
			}
		}
		if left := image.Auxiliary.Controllers.Keys(); response.ErrorCode != c.want || (len(left) == 1) != (c.want == protocol.ErrNone) {
			t.Errorf("controller %d at level %d: got %v and registrations %v, want %v", c.id, c.level, response.ErrorCode, left, c.want)
		}
	}
}
