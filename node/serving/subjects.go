package serving

import (
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/verification"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// Payer selects the subjects that identify the payer or the payer's device, and computes their tokens
// (keyed hashes). If no subject identifies the device, it also selects any terminals and shops,
// because they indicate the payer's location. A placeholder such as "null" gets no tokens, and an
// unreadable identifier is an error.
func (s *Service) Payer(caller identity.Identity, subjects []*apiv1.Subject) ([]check.Subject, error) {
	scratch, keys, err := s.decodeSubjects(caller, subjects)
	if err != nil {
		return nil, err
	}
	payerSubjects := []check.Subject{}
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

// Payees selects the subjects that say where the money goes. They get the same tokens as in a check, even if they are
// placeholders or unreadable.
func (s *Service) Payees(caller identity.Identity, subjects []*apiv1.Subject) ([]check.Subject, error) {
	scratch, keys, err := s.decodeSubjects(caller, subjects)
	if err != nil {
		return nil, err
	}
	var payees []check.Subject
	for i := range scratch.decoded.subjects {
		requested := &scratch.decoded.subjects[i]
		if !verification.MayBePayee(requested.kind, requested.role) {
			continue
		}
		tokens, err := s.subjectTokens(scratch, requested, keys)
		if _, hasStatus := status.FromError(err); err != nil && hasStatus {
			return nil, err
		}
		if err != nil {
			s.acceptListedCard(&scratch.query, requested, &tokens)
		}
		payees = append(payees, check.Subject{Kind: requested.kind, Role: requested.role, Asked: tokens})
	}
	return payees, nil
}

func (s *Service) decodeSubjects(caller identity.Identity, subjects []*apiv1.Subject) (*checkScratch, *KeyState, error) {
	request, err := (&apiv1.CheckRequest{Subjects: subjects}).MarshalVT()
	if err != nil {
		return nil, nil, rpcerror.From(err, problem.Invalid)
	}
	scratch := &checkScratch{caller: caller}
	if err := scratch.decoded.decode(request); err != nil {
		return nil, nil, rpcerror.From(err, problem.Invalid)
	}
	if err := s.keys.Err(); err != nil {
		return nil, nil, rpcerror.From(err, problem.NotNow)
	}
	keys := s.keys.Current()
	scratch.decoded.scopesVersion = keys.ScopesVersion // so that subjectTokens accepts the tokens
	return scratch, keys, nil
}
