package explain

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [Effect].
type Deed = Effect

// Deprecated: Use [Keyword].
type Word = Keyword

// Deprecated: Use [NodeDownWarningSuffix].
const ExceptionsUnasked = NodeDownWarningSuffix

// Deprecated: Use [ExplanationOfFew].
var FewMeans = ExplanationOfFew

// Deprecated: Use [ReenabledRuleWarnings].
func ComeBack(sets *apiv1.RuleSetsResponse, version uint32, after []*rules.Rule) (texts []Text) {
	return ReenabledRuleWarnings(sets, version, after)
}

// Deprecated: Use [FormatCount].
func Counted(n int, noun string) string { return FormatCount(n, noun) }

// Deprecated: Use [PaymentOutcomes].
func Ended(t *apiv1.Tally) Text { return PaymentOutcomes(t) }

// Deprecated: Use [VerifyNodesSupportProtocol].
func EveryNodeApplies(ctx context.Context, node Node, version uint32) error {
	return VerifyNodesSupportProtocol(ctx, node, version)
}

// Deprecated: Use [VerifyExceptionsSurvive].
func ExceptionsLost(ctx context.Context, node Node) (downNodes []string, err error) {
	return VerifyExceptionsSurvive(ctx, node)
}

// Deprecated: Use [FormatNumber].
func Many[N ~int | ~int64 | ~uint64](n N) string { return FormatNumber(n) }

// Deprecated: Use [RuleList].
func Named(ids []string) Text { return RuleList(ids) }

// Deprecated: Use [VerifyNoListingInEpoch].
func NothingLeftBehind(ctx context.Context, node Node, openings []client.NamedCommitmentOpening, epoch uint32) error {
	return VerifyNoListingInEpoch(ctx, node, openings, epoch)
}

// Deprecated: Use [TrialCoverage].
func Reach(reach *apiv1.Reach) Text { return TrialCoverage(reach) }

// Deprecated: Use [NewlyAllowed].
func Released(result *apiv1.TrialResult) Text { return NewlyAllowed(result) }

// Deprecated: Use [Textf].
func Say(english, chinese string, args ...any) Text { return Textf(english, chinese, args...) }

// Deprecated: Use [NewlyStopped].
func Stopped(result *apiv1.TrialResult) Text { return NewlyStopped(result) }

// Deprecated: Use [VerifyNodesHaveKey].
func UnlikeKeys(nodes []*apiv1.StatusRow, epoch risk.Epoch, commitment risk.Hash) error {
	return VerifyNodesHaveKey(nodes, epoch, commitment)
}

// Deprecated: Use [InstitutionText].
func WhoIs(name, reporter string) Text { return InstitutionText(name, reporter) }

// Deprecated: Use [Explainer.VerifyExpectedSubjects].
func (e *Explainer) AllMet() error { return e.VerifyExpectedSubjects() }

// Deprecated: Use [Explainer.NameInstitution].
func (e *Explainer) Who(reporter risk.ID) Text { return e.NameInstitution(reporter) }
