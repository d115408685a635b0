package audit

import (
	"context"
	"crypto/tls"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
)

// This file keeps the names of earlier releases working.

// Deprecated: Use [VerificationResult].
type Account = VerificationResult

// Deprecated: Use [MessageReader].
type Ask = MessageReader

// Deprecated: Use [SavedStateError].
type KeptError = SavedStateError

// Deprecated: Use [NodeMessages].
type Reading = NodeMessages

// Deprecated: Use [PastState].
type Then = PastState

// Deprecated: Use [AuditedMessage].
type ProvenMessage = AuditedMessage

// Deprecated: Use [SignedCheckpoint].
type Signed = SignedCheckpoint

// Deprecated: Use [NodeDirectory].
type Signers = NodeDirectory

// Deprecated: Use [NewMessageReader].
func AskAs(profile *client.Profile) MessageReader { return NewMessageReader(profile) }

// Deprecated: Use [LoadNodeDirectory].
func KeptSigners(dir string) *NodeDirectory { return LoadNodeDirectory(dir) }

// Deprecated: Use [ReadNodeDirectory].
func ReadSigners(ctx context.Context, log *Log, o Options) (*NodeDirectory, error) {
	return ReadNodeDirectory(ctx, log, o)
}

// Deprecated: Use [Correspondence.HasOpeningMessage].
func (c *Correspondence) Whole() bool { return c.HasOpeningMessage() }

// Deprecated: Use [Exchange.RetainCorrespondences].
func (e *Exchange) Only(threads []*Correspondence) { e.RetainCorrespondences(threads) }

// Deprecated: Use [Exchange.DescribeReadErrors].
func (e *Exchange) WhyNot(institution string) string { return e.DescribeReadErrors(institution) }

// Deprecated: Use [Log.ReadBackwards].
func (l *Log) Back(ctx context.Context, signed *SignedCheckpoint, span Span, filter Filter, limit, maxLeaves int) (lines []*Line, rest Span, err error) {
	return l.ReadBackwards(ctx, signed, span, filter, limit, maxLeaves)
}

// Deprecated: Use [Log.SetTLSConfig].
func (l *Log) Renew(config *tls.Config) { l.SetTLSConfig(config) }

// Deprecated: Use [Replica.StateAt].
func (r *Replica) Then(ctx context.Context, keys []node.TokenKey, at time.Time) (*PastState, error) {
	return r.StateAt(ctx, keys, at)
}

// Deprecated: Use [Session.StateAt].
func (s *Session) Then(ctx context.Context, signed *SignedCheckpoint, size uint64, at time.Time, keys []node.TokenKey, o Options) (*PastState, *Report, error) {
	return s.StateAt(ctx, signed, size, at, keys, o)
}

// Deprecated: Use [NodeDirectory.GroupMessages].
func (d *NodeDirectory) Correspond(e *Exchange) (result []*Correspondence) { return d.GroupMessages(e) }

// Deprecated: Use [NodeDirectory.CoversExchange].
func (d *NodeDirectory) Know(e *Exchange) bool { return d.CoversExchange(e) }

// Deprecated: Use [NodeDirectory.VerifyMessage].
func (d *NodeDirectory) Message(stored *apiv1.KeptMessage) AuditedMessage {
	return d.VerifyMessage(stored)
}

// Deprecated: Use [NodeDirectory.ReadBothSides].
func (d *NodeDirectory) ReadBoth(ctx context.Context, address, threadID string, read MessageReader) (*Exchange, error) {
	return d.ReadBothSides(ctx, address, threadID, read)
}

// Deprecated: Use [PastState.CheckQuestion].
func (s *PastState) Ask(ctx context.Context, q *client.Question) (*apiv1.CheckResponse, error) {
	return s.CheckQuestion(ctx, q)
}
