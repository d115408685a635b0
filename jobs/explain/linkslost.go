package explain

import (
	"context"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// VerifyNoLinkIsLost returns an error if a watch or an escrow would miss listings after an epoch is closed. New listings
// name their subjects' tokens under that epoch, but no longer those under the one before it.
func VerifyNoLinkIsLost(ctx context.Context, node Node, network *apiv1.NetworkResponse, epoch uint32) error {
	nodes, err := node.Status(ctx)
	if err != nil {
		return err
	}
	oldestLinked := epoch
	if slices.ContainsFunc(nodes, func(n *apiv1.StatusRow) bool { return n.OldestSubjectEpoch == epoch }) {
		errUnlinked := errors.New("a listing has no former tokens") // as one from v0.10.0
		err = node.Export(ctx, false, func(l *apiv1.Listing) error {
			if l.Epoch > epoch && len(l.FormerTokens) == 0 && l.Origin != risk.OriginLink.String() { // a link follows a new watch
				return errUnlinked
			}
			return nil
		})
		if errors.Is(err, errUnlinked) || network.Protocol < risk.FirstProtocolWithFormerTokens {
			oldestLinked++
		} else if err != nil {
			return err
		}
	}
	var affected i18n.List
	for _, n := range nodes {
		if n.HasOldMerchantPairs || n.OldestSubjectEpoch != 0 && n.OldestSubjectEpoch < oldestLinked {
			affected = append(affected, i18n.Textf("%s (%s)", n.Name, n.Institution))
		}
	}
	if len(affected) == 0 {
		return nil
	}
	harm := i18n.Textf("watches or escrows would miss listings at %s; ask these institutions to run risknet inbox watch with their whole lists, and risknet escrow rekey where risknet escrow list asks for it", affected)
	return &harmError{problem.Errorf("number: %s; or use --anyway", harm), harm}
}
