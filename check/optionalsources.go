package check

import (
	"context"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/listinghint"
)

// HintSource is a [Source] that supports hints.
type HintSource interface {
	SoleStanding(version uint64, kind risk.Kind, token risk.Token, id risk.ListingID) (listings []risk.ListingDetail, checksum uint16, err error)
	SoleListings(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error
	ListingHints(ctx context.Context, version uint64, yield func(risk.Kind, risk.Token, listinghint.Hint) error) error
}

// TruncatingSource is a [Source] that may omit some listings of a token that has many. The listings that
// are in force at time now come first.
type TruncatingSource interface {
	StandingAt(version uint64, kind risk.Kind, token risk.Token, now int64) (listings []risk.ListingDetail, checksum uint16, err error)
}
