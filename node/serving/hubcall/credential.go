package hubcall

import (
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
)

// ReadAsCredential is like [Read], but accepts a call signed up to maxAge ago. Such a call must not be
// executed again. It serves only as a credential: the hub's nodes have no signing key, so they
// present an old signed call to prove that they act for the hub.
func ReadAsCredential(keys Keys, now time.Time, maxAge time.Duration, domain, subjectAndVerb string, request Request, call Call) error {
	if err := verifyAndDecode(keys, now, domain, subjectAndVerb, request, call); err != nil {
		return err
	}
	// A call with a future time would stay valid for longer than maxAge.
	if skewMillis := call.GetTimeMs() - now.UnixMilli(); skewMillis > maxSkewMillis {
		return clockError(skewMillis)
	}
	if now.Sub(time.UnixMilli(call.GetTimeMs())) > maxAge {
		return rpcerror.Errorf(problem.Invalid, "time_ms: the call was signed more than %d days ago", maxAge/(24*time.Hour))
	}
	return nil
}
