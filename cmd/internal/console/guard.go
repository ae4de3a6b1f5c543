package console

import (
	"errors"
	"net/http"

	"barnabas/cmd/internal/webpage"
)

// guard decides who may call the API. The page's files hold no data and are open to everyone.
//
// On loopback, a console without credentials can do only what any local user can do on the Kafka
// listener, so it needs no token. Fault injection always does, as in its own API.
type guard struct {
	token         string
	protectsViews bool // every API request needs the token
}

var (
	errCrossOrigin = statusError{http.StatusForbidden, errors.New("requests from other web pages are not allowed")}
	errNoToken     = statusError{http.StatusUnauthorized, errors.New(
		"the console's token is missing or wrong: open the URL that it printed at startup, or enter the token from the file that it named")}
)

// check returns the reason to reject an API request, or nil.
func (g guard) check(r *http.Request, needsToken bool) error {
	if webpage.IsCrossOrigin(r) {
		return errCrossOrigin
	}
	if (needsToken || g.protectsViews) && !webpage.HasToken(r, g.token) {
		return errNoToken
	}
	return nil
}
