package serving

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
	"google.golang.org/grpc/tap"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [AnswerUsage].
type Stage = AnswerUsage

// Deprecated: Use [ListedTokenCacheSize].
const CachedMembers = ListedTokenCacheSize

// Deprecated: Use [ContainsPersonalIdentifier].
func NamesPerson(text string) bool { return ContainsPersonalIdentifier(text) }

// Deprecated: Use [Keys.ExactTokens].
func (k *Keys) Itself(kind risk.Kind, value string) ([]risk.TokenLookup, error) {
	return k.ExactTokens(kind, value)
}

// Deprecated: Use [Keys.Err].
func (k *Keys) Missing() error { return k.Err() }

// Deprecated: Use [Keys.NonIdentifyingNote].
func (k *Keys) Nobody(q *check.Query, subject int, asked *risk.TokenLookup) (check.Note, bool) {
	return k.NonIdentifyingNote(q, subject, asked)
}

// Deprecated: Use [Metrics.CountBadField].
func (m *Metrics) Noted(field string) { m.CountBadField(field) }

// Deprecated: Use [Service.AdmitCall].
func (s *Service) Arrive(ctx context.Context, call *tap.Info) (context.Context, error) {
	return s.AdmitCall(ctx, call)
}

// Deprecated: Use [Service.StrictestListingAdvice].
func (s *Service) Bears(ctx context.Context, req *apiv1.CheckRequest, caller identity.Identity) (advice risk.Advice, size uint64, err error) {
	return s.StrictestListingAdvice(ctx, req, caller)
}

// Deprecated: Use [AnswerUsage.IsAdvisoryOnly].
func (s *AnswerUsage) Unenforced() bool { return s.IsAdvisoryOnly() }
