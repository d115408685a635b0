package client

import (
	"hash/maphash"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// A preview is a dry run that prepares its commands as the import does, and has a node compare them instead of
// sending them. The outcomes count only in [Importer.Effects], so the [ImportResult] is that of any dry run.
// importRun.mu guards its fields.
type preview struct {
	uncompared     int                      // records for which the node has predicted nothing
	repeatedLines  map[int]bool             // records whose subjects an earlier record has listed
	shrinkingCases map[string]bool          // one listing of each case in which a report ends the omitted identifiers
	updates        map[string]listingUpdate // by listing id; see compareFields
	extensions     int                      // those that are not in updates
}

// predictOutcomes is like countOutcomes, for a command that is not sent. If the comparison fails, the dry run
// continues without figures.
func (run *importRun) predictOutcomes(command *pendingCommand) error {
	result, _ := run.Comparer.CompareReports(run.ctx, &risk.Comparison{Reporter: run.Reporter, Items: command.items, Bodies: command.bodies})
	run.mu.Lock()
	defer run.mu.Unlock()
	run.preview.uncompared += command.countRecords() - len(result.Matches) - len(result.Differences)
	for _, match := range result.Matches {
		d := risk.Difference{Index: match.Index, Status: risk.Unchanged, Listing: match.Listing}
		if match.Extends {
			d.Status = risk.Extended
		}
		result.Differences = append(result.Differences, d)
	}
	for _, d := range result.Differences {
		row := command.sourceRows[d.Index]
		switch {
		case d.Status == risk.Refused:
			run.changes.Rejected++
			if err := run.notifyReject(row, refusal(d.Refusal.String())); err != nil {
				return err
			}
		case d.Status == risk.Revised || !run.preview.repeatedLines[row.Line]:
			run.countChange(command, d.Index, d.Status.String())
			run.preview.noteUpdate(command, &d)
		}
		if d.EndsOmitted {
			run.preview.shrinkingCases[d.Listing.String()] = true
		}
	}
	return nil
}

// isInShrinkingCase reports whether a report would end the listing, if the file lacks it, before a sync could.
func (p *preview) isInShrinkingCase(l *apiv1.Listing) bool {
	return p != nil && slices.ContainsFunc(l.Identifiers, func(m *apiv1.CaseListing) bool { return p.shrinkingCases[m.Listing] })
}

var contentSeed = maphash.MakeSeed()

// hashContent returns a hash of what a listing says, apart from its token.
func hashContent(level risk.Level, body risk.ListingBody) uint64 {
	body.Token, body.PlainToken, body.Epoch = risk.Token{1}, risk.Token{}, 1
	body.FormerTokens = nil
	data, _ := body.Encode() // it was decoded from a valid body
	return maphash.Bytes(contentSeed, append(data, byte(level)))
}

// differsFrom reports whether a record has other identifiers or content than the report.
func (r earlierReport) differsFrom(parts []casePart) bool {
	return int(r[0].size) != len(parts) || slices.ContainsFunc(r, func(m earlierMatch) bool {
		body, err := risk.DecodeListingBody(parts[m.part].body.Data)
		return err != nil || m.content != hashContent(parts[m.part].item.Level, *body)
	})
}

// countChange counts the outcome of the record that starts at this index. A listing that moves to a new token is
// new only to the network. The caller holds run.mu.
func (run *importRun) countChange(command *pendingCommand, start int, status string) {
	expiry, source := command.items[start].Expiry, command.expirySources[start]
	switch {
	case status == risk.Unchanged.String() || status == risk.Refused.String():
	case status == risk.Extended.String():
		run.changes.Extended++
	case expiry < source.ListingExpiry:
		run.changes.EndingEarlier++
	case status != risk.Created.String() || source.IsRevision:
		run.changes.Changed++
	case source.ListingExpiry == 0:
		run.changes.New++
	case expiry > source.ListingExpiry:
		run.changes.Extended++
	}
}

// finishChanges adds the counts that follow from the result, and publishes them if every record has an outcome.
func (run *importRun) finishChanges() {
	if run.To == nil && (run.preview == nil || run.preview.uncompared > 0) {
		return
	}
	c, r := &run.changes, &run.result
	c.Rejected += r.Rejected
	c.Lifted = r.Lifted
	c.Unchanged = r.Read - r.Ended - c.New - c.Extended - c.Changed - c.EndingEarlier - c.Rejected
	run.Effects.Changes = c
}
