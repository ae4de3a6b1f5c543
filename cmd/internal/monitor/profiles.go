package monitor

import (
	"net/http"
	"net/http/pprof"
)

// profileHandler serves Go's profiles. It omits the command line, which may contain passwords.
func profileHandler(isEnabled bool) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name := r.PathValue("name"); {
		case !isEnabled:
			http.Error(w, "profiles are disabled; start the broker with metrics.profiles.enable=true", http.StatusNotFound)
		case name == "profile":
			pprof.Profile(w, r)
		case name == "trace":
			pprof.Trace(w, r)
		case name == "heap" || name == "allocs" || name == "goroutine":
			pprof.Handler(name).ServeHTTP(w, r)
		default:
			http.Error(w, "the profiles are profile (CPU), heap, allocs, goroutine and trace", http.StatusNotFound)
		}
	})
}
