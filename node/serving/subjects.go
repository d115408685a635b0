package serving

import (
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/rpcerror"
)

// Payer selects the subjects that identify the payer or the payer's device, and computes their tokens
// (keyed hashes). If no subject identifies the device, it also selects any terminals and shops,
// because they indicate the payer's location. A placeholder such as "null" gets no tokens, and an
// unreadable identifier is an error.
func (s *Service) Payer(caller identity.Identity, subjects []*apiv1.Subject) ([]check.Subject, error) {
	request, err := (&apiv1.CheckRequest{Subjects: subjects}).MarshalVT()
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	scratch := &checkScratch{caller: caller}
	if err := scratch.decoded.decode(request); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if err := s.keys.Err(); err != nil {
		return nil, rpcerror.From(err, problem.NotNow)
	}
	keys, payerSubjects := s.keys.Current(), []check.Subject{}
	scratch.decoded.scopesVersion = keys.ScopesVersion // so that subjectTokens accepts the tokens
	hasDevice := false
	for i := range scratch.decoded.subjects {
		subject := check.Subject{Kind: scratch.decoded.subjects[i].kind, Role: scratch.decoded.subjects[i].role}
		hasDevice = hasDevice || subject.IsPayersDevice()
	}
	for i := range scratch.decoded.subjects {
		requested := &scratch.decoded.subjects[i]
		subject := check.Subject{Kind: requested.kind, Role: requested.role}
		if !subject.IsPayer() && !subject.IsPayersDevice() && (hasDevice || !subject.IsPlace()) {
			continue
		}
		subject.Asked, err = s.subjectTokens(scratch, requested, keys) // Asked holds the tokens
		if err != nil {
			if _, hasStatus := status.FromError(err); hasStatus {
				return nil, err
			}
			return nil, rpcerror.From(unreadableError(i, requested.kind, err), problem.Invalid)
		}
		if keys.isValueMissing(requested, subject.Asked) {
			subject.Asked = nil
		}
		payerSubjects = append(payerSubjects, subject)
	}
	return payerSubjects, nil
}
