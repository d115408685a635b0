package usecase

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/listing/optional"
)

// A use case may receive the released console.Node, which lacks these methods, and then falls back to doing less.
// A whole client must never take that fallback.
var (
	_ HoldGroupNode           = (*client.Client)(nil)
	_ complaintHoldWithdrawer = (*client.Client)(nil)
	_ complaintListingFinder  = (*client.Client)(nil)
	_ holdBatchAsker          = (*client.Client)(nil)
	_ holdEscrowReader        = (*client.Client)(nil)
	_ listingFinder           = (*client.Client)(nil)
	_ ownListReader           = (*client.Client)(nil)
	_ reporterFinder          = (*client.Client)(nil)
	_ silenceCounter          = (*client.Client)(nil)
)

var _ optional.StagingExporter = (*ownList)(nil)
