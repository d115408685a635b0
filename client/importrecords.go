package client

import (
	"cmp"
	"crypto/sha256"
	"strings"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// addRow adds one record to the next command, or rejects it.
func (run *importRun) addRow(rows *RowReader, row Row) error {
	report, subject, err := run.parseRow(rows, row)
	if err != nil {
		if report.hasPastExpiry && run.coverClaims(&report) {
			return run.reject(row, err) // a sync treats the record as missing from the file
		}
		if subject.Kind != 0 && !strings.Contains(subject.Value, "*") { // rejected, but still counts as present in the file
			run.recordSubject(&report, subject, run.tokenOf(subject))
		} else {
			run.recordUnreadableRow(rows, row)
		}
		return run.reject(row, err)
	}
	if _, hasCard := cardOfAccount(subject); hasCard || len(report.extraIdentifiers) > 0 {
		return run.addCase(rows, row, &report)
	}
	lookup := run.tokenOf(subject)
	isDuplicate := run.recordSubject(&report, subject, lookup)
	if report.isDelisted() {
		run.count(&run.result.Ended)
		return nil
	}
	if err := cmp.Or(report.doubts.Listing, report.refusePossibleVictim(), run.refuseVictim(&report, subject)); err != nil {
		return run.reject(row, err)
	}
	run.countUnnamedCode(report.Item.Code)
	run.countAmbiguousType(&report)
	if err := run.countInstitutionCode(subject); err != nil {
		return run.reject(row, err)
	}
	item, body, err := run.makeListing(&report, subject, lookup)
	key := listingKey{lookup.Kind, lookup.Token, item.List, item.Code, item.Origin}
	if err == nil && report.isStale() {
		run.count(&run.result.Stale)
		ended, exportErr := run.hasEnded(&report, subject, key)
		if exportErr != nil {
			return exportErr
		}
		if ended {
			err = errStale
		}
	}
	if err != nil {
		return run.reject(row, err)
	}
	return run.acceptRecord(rows, row, &report, []casePart{{subject: subject, token: lookup, key: key, item: item, body: body}}, isDuplicate)
}

// acceptRecord enqueues a valid record. A dry run counts it, and enqueues it only for a preview.
func (run *importRun) acceptRecord(rows *RowReader, row Row, report *Report, parts []casePart, isRepeated bool) error {
	switch {
	case run.To == nil && !isRepeated:
		run.count(&run.result.Accepted)
	case run.To == nil || isRepeated && rows.IgnoresDuplicates():
		run.count(&run.result.Unchanged)
	}
	switch {
	case isRepeated && rows.IgnoresDuplicates():
		return nil
	case run.onRecord != nil:
		return run.onRecord(report, parts)
	case run.To == nil && run.preview == nil:
		return nil
	case run.To == nil && isRepeated:
		run.mu.Lock()
		run.preview.repeatedLines[row.Line] = true
		run.mu.Unlock()
	}
	return run.enqueueRecord(row, report, parts)
}

// makeListing builds a listing's item and body. In a dry run it also applies the network's rule that a broad IP
// prefix or a top-level domain requires several hub signatures.
func (run *importRun) makeListing(
	report *Report, s token.Subject, lookup risk.TokenLookup,
) (risk.Item, risk.Body, error) {
	if run.onRecord != nil {
		return report.Item, risk.Body{}, nil // the body is not needed
	}
	previouslyMasked, wasCut := report.maskedField, report.hasCutNote
	item, body, err := report.makeListing(s, lookup, run.Keys)
	if err == nil {
		err = run.countMasked(report, previouslyMasked)
	}
	if err == nil && report.hasCutNote && !wasCut {
		run.count(&run.result.CutNotes)
	}
	if err == nil && run.To == nil && item.Scope.Broad() && run.HubKeys < risk.BroadSigners {
		err = refusal(risk.NeedsCosigner.String())
	}
	return item, body, err
}

// parseRow parses a record and normalises its identifier. It may return a subject together with an error. That
// subject still counts as present in the file.
func (run *importRun) parseRow(rows *RowReader, row Row) (Report, token.Subject, error) {
	report := run.Template
	report.acceptsSeveralIdentifiers = run.Cases
	report.isImported = true
	report.hasExpiry, report.hasOrigin = false, false
	report.cardWithoutLuhnErr = run.refusalOfCardsWithoutLuhn()
	if row.Fault != "" {
		return report, token.Subject{}, row.Err()
	}
	known, err := report.setFields(rows.Columns, row.Cells)
	report.doubts = rows.Doubts(&row)
	if report.Delisted != 0 {
		report.refusal = refusedRemoval{report.Delisted, row.Line, report.doubts.Removal}
	}
	if err != nil {
		report.hasPastExpiry = report.hasPastExpiry && known
		subject, subjectErr := report.subject()
		if !known || subjectErr != nil || len(report.extraIdentifiers) > 0 {
			subject = token.Subject{}
		}
		return report, subject, err
	}
	if err := cmp.Or(run.askForTable(&report), report.validateInspection()); err != nil {
		return report, token.Subject{}, err
	}
	if report.usedTimeZone && run.result.Zone == "" {
		run.result.Zone = zoneName(report.now)
	}
	if report.Value == "" && len(rows.Kinds(0)) > 0 {
		return report, token.Subject{}, errNoIdentifier
	}
	if err := run.refuseDamagedCells(rows, &report); err != nil {
		return report, token.Subject{}, err
	}
	if len(report.extraIdentifiers) > 0 {
		return report, token.Subject{}, nil // see addCase
	}
	subject, err := report.subject()
	if err != nil {
		err = suggestNameColumn(rows, &report, err)
	} else if err = run.refuseSpreadsheetRounding(subject, &row); err != nil {
		subject = token.Subject{} // a rounded number identifies the wrong subject
	}
	if err == nil && report.inspections != nil {
		if err = report.inspections.addResult(&report, subject, row.Line); err != nil {
			subject = token.Subject{} // another result takes precedence
		} else if report.inspectedOn.first == 0 {
			run.count(&run.result.Undated)
		}
	}
	return report, subject, err
}

// enqueueRecord adds the items of a record to the next command.
func (run *importRun) enqueueRecord(row Row, report *Report, parts []casePart) error {
	parts[0].expirySource.RemovalDate = report.Delisted
	if report.refusal.err != nil {
		run.refusalByLine[row.Line] = report.refusal
	}
	parts, rejection, err := run.applyClearingsOfOlderTokens(row, parts)
	if rejection != nil {
		return run.rejectAccepted(row, rejection)
	}
	if err == nil {
		parts, err = run.omitClearedUnderAnyKey(row, report, parts)
	}
	if err != nil {
		return err
	}
	if report.hasNewlyMaskedReference() {
		if err := run.omitReferenceIfCleared(row, parts); err != nil {
			return err
		}
	}
	if err := run.chooseTokens(parts); err != nil {
		return err
	}
	if report.doubts.NewListing != nil {
		isListed, err := run.updatesListing(parts)
		if err != nil {
			return err
		}
		if !isListed {
			return run.rejectAccepted(row, report.doubts.NewListing)
		}
	}
	run.recordSoleIdentifier(report, parts)
	run.stageFormerTokens(parts)
	if !run.next.hasSpaceFor(parts) {
		if err := run.submitNext(false); err != nil {
			return err
		}
	}
	run.recordExpiry(report, parts)
	run.next.add(row, parts)
	if len(run.next.items) == risk.MaxItems {
		return run.submitNext(false)
	}
	return nil
}

// countUnnamedCode counts a risk code without a name. Only the reading goroutine may call it.
func (run *importRun) countUnnamedCode(code uint16) {
	if _, named := risk.RiskTypeOf(code); named {
		return
	}
	if run.result.Unnamed == nil {
		run.result.Unnamed = &RiskCodeCounts{Records: map[uint16]int{}}
	}
	run.result.Unnamed.Records[code]++
}

// tokenOf returns the token of a subject. Without keys, as in a dry run, it substitutes an unkeyed hash.
func (run *importRun) tokenOf(s token.Subject) risk.TokenLookup {
	if run.Keys != nil {
		return run.Keys.ring.ListSubject(s)
	}
	sum := sha256.Sum256([]byte(s.Value))
	return risk.TokenLookup{Kind: s.Kind, Scope: s.Scope, Epoch: 1, Token: risk.Token(sum[:16])}
}

// recordSubject marks a subject as present in the file, and reports whether an earlier row already listed it.
func (run *importRun) recordSubject(report *Report, s token.Subject, lookup risk.TokenLookup) bool {
	if run.subjects == nil {
		return false
	}
	run.stageAccountCard(s, lookup)
	run.registerMerchantTableCode(lookup.Kind, &report.Item)
	tokens := []risk.Token{lookup.Token}
	if run.Keys != nil {
		for _, other := range run.Keys.ring.ReplacedTokens(s) {
			tokens = append(tokens, other.Token)
		}
	}
	return run.subjects.add(claimOf(lookup.Kind, &report.Item), tokens, report)
}

// coverClaims lets a sync lift the listings with a record's claims. It reports whether the identifiers are readable.
func (run *importRun) coverClaims(report *Report) bool {
	subjects, err := report.subjects()
	for i := 0; i < len(subjects) && run.subjects != nil; i++ {
		run.subjects.registerClaim(claimOf(subjects[i].Kind, &report.Item))
	}
	return err == nil
}
