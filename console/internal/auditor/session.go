package auditor

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// Ledger reads the ledger for an auditor. It trusts no node and verifies every response. Each
// page or task opens its own Ledger and closes it when done.
type Ledger interface {
	// Checkpoint returns the ledger's current size and root hash, signed by a node.
	Checkpoint(ctx context.Context) (*audit.SignedCheckpoint, error)
	// Nodes returns the network's nodes as reported by one node.
	Nodes(ctx context.Context) ([]*apiv1.Node, error)
	Verify(ctx context.Context, v audit.Verification) (*audit.VerificationResult, error)
	// ReadBackwards reads a span of the ledger backwards and returns the entries that match the
	// filter. It stops once it has found maxMatches matches or scanned maxScanned entries. It also
	// returns the part of the span that it did not read.
	ReadBackwards(
		ctx context.Context,
		checkpoint *audit.SignedCheckpoint,
		span audit.Span,
		filter audit.Filter,
		maxMatches, maxScanned int,
	) ([]*audit.Line, audit.Span, error)
	SizeAt(ctx context.Context, checkpoint *audit.SignedCheckpoint, at time.Time) (uint64, error)
	Entry(ctx context.Context, checkpoint *audit.SignedCheckpoint, index uint64) (*audit.Line, error)
	Prove(ctx context.Context, index uint64) ([]byte, error)
	// Then returns the network "as it was then": it rebuilds the state at the given ledger size and
	// time. keyFile is needed only if the token key in use at that time has since been
	// retired.
	Then(
		ctx context.Context,
		checkpoint *audit.SignedCheckpoint,
		size uint64,
		at time.Time,
		keyFile string,
		progress func(done, total uint64),
	) (RestoredNetwork, error)
	Close()
}

// RestoredNetwork runs payment checks against a past state of the network.
type RestoredNetwork interface {
	// AnswerAs selects the rules for the following checks; see [audit.PastState.AnswerAs].
	AnswerAs(institution string) error
	// CheckQuestion runs the payment check that q describes.
	//
	// It may return both an answer and a [*audit.UnknownAnswerError]. In that case the
	// original answer cannot be reconstructed, and the returned answer is based on the data that
	// still exists.
	CheckQuestion(ctx context.Context, q *client.Question) (*apiv1.CheckResponse, error)
	Close() error
}

// OpenLedger is a variable so that tests can replace it.
var OpenLedger = func(profile *client.Profile) (Ledger, error) {
	session, err := audit.Open(profile)
	if err != nil {
		return nil, err
	}
	return &profileLedger{session, session.Log}, nil
}

type profileLedger struct {
	*audit.Session
	*audit.Log
}

func (l *profileLedger) Prove(ctx context.Context, index uint64) ([]byte, error) {
	return audit.Prove(ctx, l.Log, &index, nil)
}

func (l *profileLedger) Then(
	ctx context.Context,
	checkpoint *audit.SignedCheckpoint,
	size uint64,
	at time.Time,
	keyFile string,
	progress func(done, total uint64),
) (RestoredNetwork, error) {
	keys, err := l.TokenKeys(ctx, keyFile)
	if err != nil {
		return nil, err
	}
	audit.LimitMemory()
	restored, _, err := l.StateAt(ctx, checkpoint, size, at, keys, audit.Options{Progress: progress})
	if err != nil {
		return nil, err
	}
	return restored, nil
}

// parseListingID parses a listing id. An empty string yields the zero id.
func parseListingID(text string) (risk.ListingID, error) {
	if text == "" {
		return risk.ListingID{}, nil
	}
	return risk.ParseItemID(text)
}

func (h *Handlers) openLedger() (Ledger, error) { return OpenLedger(h.Node.Profile()) }
