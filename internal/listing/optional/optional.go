// Package optional extends the released interfaces through which listings are read. Both the package that asserts
// one of these interfaces and the package that implements it can name it here.
package optional

import (
	"context"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listinghint"
)

// HintSource is a check.Source that supports hints.
type HintSource interface {
	SoleStanding(version uint64, kind risk.Kind, token risk.Token, id risk.ListingID) (listings []risk.ListingDetail, checksum uint16, err error)
	SoleListings(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error
	ListingHints(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error
}

// TruncatingSource is a check.Source that may omit some listings of a token that has many. The listings that
// are in force at time now come first.
type TruncatingSource interface {
	StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) (listings []risk.ListingDetail, checksum uint16, err error)
}

// StagingExporter is a destination that stages the reports, and discards them if the sync is held back. It
// can export its entries only after it has seen the reports.
type StagingExporter interface {
	StagesReports()
	// ReplaceToken says that a reported subject had another token under the same key, as before a merger.
	ReplaceToken(former, current risk.Token)
	// RecordAccountCard says that an account in the file has the number of this card.
	RecordAccountCard(account, card risk.Token)
}
