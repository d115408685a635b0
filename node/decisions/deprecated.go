package decisions

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [NotFoundError].
type NotKeptError = NotFoundError

// Deprecated: Use [OutcomeResult].
type Noted = OutcomeResult

// Deprecated: Use [RequestState].
type Turn = RequestState

// Deprecated: Use [RecordingGap].
type Gap = RecordingGap

// Deprecated: Use [NodeIDPrefix].
type NodePart = NodeIDPrefix

// Deprecated: Use [MaxPageSize].
const MostListed = MaxPageSize

// Deprecated: Use [NodeIDPrefixOf].
func PartOf(node risk.ID) NodeIDPrefix { return NodeIDPrefixOf(node) }

// Deprecated: Use [Archive.LockWalk].
func (a *Archive) Enter(ctx context.Context) (leave func(), err error) { return a.LockWalk(ctx) }

// Deprecated: Use [Archive.CompleteSince].
func (a *Archive) KeptFrom() int64 { return a.CompleteSince() }

// Deprecated: Use [Archive.CountMissing].
func (a *Archive) LeftOut(ctx context.Context, from, to int64) (uint64, error) {
	return a.CountMissing(ctx, from, to)
}

// Deprecated: Use [Archive.RecordQuestion].
func (a *Archive) NoteQuestion(q *apiv1.AskedQuestion) bool { return a.RecordQuestion(q) }

// Deprecated: Use [Recorder.Record].
func (r *Recorder) Keep(t *RequestState, caller *identity.Identity, q *check.Query, answer *apiv1.CheckResponse, isAllowed bool) {
	r.Record(t, caller, q, answer, isAllowed)
}

// Deprecated: Use [Recorder.IsEnabled].
func (r *Recorder) Keeps() bool { return r.IsEnabled() }

// Deprecated: Use [Recorder.AssignID].
func (r *Recorder) Name(t *RequestState, answer *apiv1.CheckResponse, buffer *IDText) {
	r.AssignID(t, answer, buffer)
}

// Deprecated: Use [Recorder.RecordGaps].
func (r *Recorder) NoteGaps(ctx context.Context, now func() time.Time) error {
	return r.RecordGaps(ctx, now)
}
