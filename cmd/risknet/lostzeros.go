package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// One listing id in ten ends in 0. If a file has at least minIDsToDetectLostZeros ids and none ends in 0,
// we assume that a spreadsheet has stripped the trailing zeros.
const minIDsToDetectLostZeros = 50

// verifyTrailingZeros returns an error if a spreadsheet may have altered the ids. A spreadsheet
// treats the id 41.10 as a number and writes 41.1, which is a different listing. For a table with
// fewer than minIDsToDetectLostZeros ids, verifyTrailingZeros asks the node whether any id also
// exists with zeros appended.
func (f *idFile) verifyTrailingZeros(cmd *cobra.Command) error {
	locations := map[risk.ListingID]i18n.Text{}
	var ids []risk.ListingID
	for _, rawID := range f.ids {
		id, err := risk.ParseItemID(rawID.text)
		if err != nil || strings.HasSuffix(rawID.text, "0") {
			return nil // not a listing id, or the zeros are intact
		}
		if _, isSeen := locations[id]; rawID.isUnquoted && !isSeen {
			locations[id], ids = rawID.location, append(ids, id)
		}
	}
	if len(ids) >= minIDsToDetectLostZeros {
		return problem.Errorf("file: none of the %s ids in %s ends in 0, which suggests that a spreadsheet has changed ids such as 41.10 to 41.1; %s", formatCount(len(ids)), f.name, lostZerosHint)
	}
	if !f.isTable {
		return nil
	}
	unpaddedIDs := map[risk.ListingID]risk.ListingID{} // such as 41.10 to 41.1
	var paddedIDs []risk.ListingID
	for _, id := range ids {
		for item := int(id.Item) * 10; item > 0 && item < risk.MaxItems; item *= 10 {
			paddedID := risk.ListingID{Leaf: id.Leaf, Item: uint16(item)}
			unpaddedIDs[paddedID], paddedIDs = id, append(paddedIDs, paddedID)
		}
	}
	if len(paddedIDs) == 0 {
		return nil
	}
	return withNode(cmd, func(c *client.Client) error {
		// SealingKeys is called only to learn which listings exist. The reporter is empty for a
		// listing that does not exist.
		_, reporters, err := c.SealingKeys(cmd.Context(), paddedIDs...)
		if err != nil {
			return err
		}
		for i, reporter := range reporters {
			if id := unpaddedIDs[paddedIDs[i]]; reporter != "" {
				return problem.Errorf("file: %s: %s may stand for %s, because no id in the file ends in 0 and a spreadsheet removes such zeros; %s", locations[id], id, paddedIDs[i], lostZerosHint)
			}
		}
		return nil
	})
}

var lostZerosHint = i18n.Textf("use the original file, or put an apostrophe before each id, as in '41.1; nothing was sent")
