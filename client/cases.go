package client

import (
	"context"
	"errors"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// If a record has several identifiers, its report makes one case: a listing for each identifier.
// The listings of a case end together; see package risk.

// CasesProtocol is the first protocol with cases.
const CasesProtocol = 3

// SourcesProtocol is the first protocol in which an own listing records the list from which it was
// imported.
const SourcesProtocol = 3

var errTwoIdentifiers = bilingual.Errorf("该行有两个标识；请只保留一个，或请清算机构将网络协议升级到 3，此后按一个案件处理",
	"the record names two identifiers; give only one, or ask the hub to raise the network's protocol to 3 (risknet cluster protocol), "+
		"from which on they are one case")

var errNoIdentifier = bilingual.Errorf("该行没有任何标识，请至少填写一个", "the record names no identifier: the columns that are mapped to kinds are all empty; give one a value")

// identifier is one of the identifiers of a record.
type identifier struct {
	kind  risk.Kind
	value string
}

// subjects returns the identifiers of a record in normal form, without repetitions.
func (r *Report) subjects() ([]token.Subject, error) {
	identifiers := append([]identifier{{kind: r.Kind, value: r.Value}}, r.others...)
	hasWallet := slices.ContainsFunc(identifiers, func(n identifier) bool { return n.kind == risk.KindWallet })
	var subjects []token.Subject
	for _, n := range identifiers {
		single := *r
		if single.Kind, single.Value = n.kind, n.value; hasWallet && n.kind != risk.KindWallet {
			single.chain = "" // the chain belongs to the wallet
		}
		s, err := single.subject()
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(subjects, func(o token.Subject) bool { return o.Kind == s.Kind && o.Value == s.Value }) {
			continue
		}
		if slices.ContainsFunc(subjects, func(o token.Subject) bool { return o.Kind == s.Kind }) {
			return nil, bilingual.Errorf("%s：该行有两个，每个案件每种标识只能有一个，请将另一个单独报送",
				"%s: the record names two; a case has one identifier of each kind, so put the other into a record of its own", s.Kind)
		}
		subjects = append(subjects, s)
	}
	return subjects, nil
}

// casePart is the part of a case that belongs to one identifier.
type casePart struct {
	subject token.Subject
	token   risk.Asked
	key     listingKey
	item    risk.Item
	body    risk.Body
}

// addCase adds a record with several identifiers to the next command, or rejects it.
func (run *importRun) addCase(rows *RowReader, row Row, report *Report) error {
	subjects, err := report.subjects()
	if err != nil {
		if first, subjectErr := report.subject(); subjectErr == nil { // see addRow
			run.recordSubject(report, first, run.tokenOf(first))
		}
		run.recordUnread(rows, row)
		return run.reject(row, err)
	}
	parts := make([]casePart, len(subjects))
	for i, s := range subjects {
		parts[i].subject, parts[i].token = s, run.tokenOf(s)
		parts[i].key = listingKey{parts[i].token.Kind, parts[i].token.Token, report.Item.List, report.Item.Code, report.Item.Origin}
	}
	isRepeated := run.recordCase(report, parts)
	if report.isTakenBack() {
		run.count(&run.result.Ended)
		return nil
	}
	run.countUnnamedCode(report.Item.Code)
	if err := run.validateType(report); err != nil {
		return run.reject(row, err)
	}
	for _, s := range subjects {
		if err := run.refuseRounded(s); err != nil {
			run.recordUnread(rows, row)
			return run.reject(row, err)
		}
		if err := run.countInstitutionCode(s); err != nil {
			return run.reject(row, err)
		}
	}
	if err := run.makeCase(report, parts); err != nil {
		if subjectErr, ok := errors.AsType[*exportError](err); ok {
			return subjectErr.error
		}
		return run.reject(row, err)
	}
	switch {
	case isRepeated && (rows.Once() || run.To == nil):
		run.count(&run.result.Unchanged)
	case run.To == nil:
		return run.countDryRun(report, subjects...)
	default:
		return run.enqueueCase(row, parts)
	}
	return nil
}

// exportError is a failure to read ended listings. It ends the import.
type exportError struct{ error }

// makeCase makes the items of a case and their bodies. It returns errStale if the record comes from
// an outdated copy of the list and all its listings have ended.
func (run *importRun) makeCase(report *Report, parts []casePart) (err error) {
	for i := range parts {
		p := &parts[i]
		if p.item, p.body, err = run.makeListing(report, p.subject, p.token); err != nil {
			return err
		}
		if i > 0 {
			p.item.Op = risk.ItemAlso
		}
	}
	if !report.isStale() {
		return nil
	}
	run.count(&run.result.Stale)
	for i := range parts {
		if ended, err := run.hasEnded(report, parts[i].key); err != nil {
			return &exportError{err}
		} else if !ended {
			return nil
		}
	}
	return errStale
}

// recordCase records that the file names all subjects of a case. It reports whether earlier records
// of the file have named all of them.
func (run *importRun) recordCase(report *Report, parts []casePart) (isRepeated bool) {
	if run.subjects == nil {
		return false
	}
	isRepeated = true
	before := run.subjects.count
	for i := range parts {
		isRepeated = run.recordSubject(report, parts[i].subject, parts[i].token) && isRepeated
	}
	run.subjects.count = min(run.subjects.count, before+1) // current listings are counted by case, too
	return isRepeated
}

// enqueueCase adds a case to the next command.
func (run *importRun) enqueueCase(row Row, parts []casePart) error {
	if !run.next.hasSpaceFor(parts) {
		if err := run.submitNext(false); err != nil {
			return err
		}
	}
	for i := range parts {
		run.recordMove(parts[i].subject, parts[i].token, &parts[i].item)
		run.next.add(row, parts[i].key, parts[i].item, parts[i].body)
	}
	if len(run.next.items) == risk.MaxItems {
		return run.submitNext(false)
	}
	return nil
}

// outcomesByRecord returns one outcome (the network's result) for each record of a command. The outcomes of a case
// are merged into one.
func (s *pendingCommand) outcomesByRecord(outcomes []*apiv1.Outcome) (lines []Row, records []*apiv1.Outcome) {
	if !slices.ContainsFunc(s.items, isFurtherItem) {
		return s.lines, outcomes
	}
	for from := 0; from < len(s.items); {
		to := reportEnd(s.items, from)
		merged := outcomes[from]
		suspended := slices.ContainsFunc(outcomes[from:to], (*apiv1.Outcome).GetSuspended)
		for _, o := range outcomes[from+1 : to] {
			switch {
			case o.Status == merged.Status || o.Status == risk.Unchanged.String():
			case merged.Status == risk.Unchanged.String():
				merged = o
			default: // the record was added to another case
				merged = &apiv1.Outcome{Status: risk.Revised.String(), Listing: merged.Listing}
			}
		}
		if suspended && !merged.Suspended {
			merged = &apiv1.Outcome{Status: merged.Status, Refusal: merged.Refusal, Listing: merged.Listing, Suspended: true}
		}
		lines, records = append(lines, s.lines[from]), append(records, merged)
		from = to
	}
	return lines, records
}

func isFurtherItem(it risk.Item) bool { return it.Op == risk.ItemAlso }

// reportEnd returns the index after the last item of the report that begins at the index from.
func reportEnd(items []risk.Item, from int) int {
	to := from + 1
	for to < len(items) && isFurtherItem(items[to]) {
		to++
	}
	return to
}

// fewItems is the number of items that always fit into one command, even if each item changes a
// whole case.
const fewItems = risk.MaxFollowers / (risk.MaxCase - 1)

// sendItems sends items about listings. An item about one listing of a case changes all listings of
// the case, so the network may refuse some items of a large command. sendItems sends these items
// again in small commands.
func sendItems(ctx context.Context, to Sender, items []risk.Item, bodies []risk.Body) (*apiv1.Receipt, error) {
	receipt, err := to.Do(ctx, &risk.Listings{}, items, bodies)
	if err != nil || len(items) <= fewItems || len(receipt.Outcomes) != len(items) {
		return receipt, err
	}
	var retries []int
	for i, out := range receipt.Outcomes {
		if out.Refusal == risk.TooMany.String() {
			retries = append(retries, i)
		}
	}
	for len(retries) > 0 {
		n := min(len(retries), fewItems)
		for n < len(retries) && isFurtherItem(items[retries[n]]) {
			n++
		}
		var someItems []risk.Item
		var someBodies []risk.Body
		for _, i := range retries[:n] {
			someItems, someBodies = append(someItems, items[i]), append(someBodies, bodies[i])
		}
		retryReceipt, err := to.Do(ctx, &risk.Listings{}, someItems, someBodies)
		if err != nil || len(retryReceipt.Outcomes) != n {
			return receipt, err
		}
		for j, i := range retries[:n] {
			receipt.Outcomes[i] = retryReceipt.Outcomes[j]
		}
		receipt.Leaf, receipt.Visible, retries = retryReceipt.Leaf, retryReceipt.Visible, retries[n:]
	}
	return receipt, nil
}

// currentCase is a current case of the reporter, compared with the file of an import. The file may
// name all identifiers of the case, some or none.
type currentCase struct {
	size       int            // number of its identifiers
	listing    risk.ListingID // a listing of the case; if it is lifted, the whole case ends
	namedKeys  []listingKey
	endedCount int              // number of identifiers that have ended according to the file
	dropped    []risk.ListingID // listings of the identifiers that the file does not name
	date       int64
}

// currentCases maps the ids of cases to the cases.
type currentCases map[string]*currentCase

// add adds a listing to its case, and reports whether it is the first listing of this case.
func (c currentCases) add(l *apiv1.Listing, key listingKey, isNamed, hasEnded bool) (isFirst bool, err error) {
	entry := c[l.CaseId]
	if entry == nil {
		isFirst, entry = true, &currentCase{size: len(l.Identifiers), date: l.SourceDateMs}
		if entry.listing, err = risk.ParseItemID(l.Id); err != nil {
			return true, err
		}
		c[l.CaseId] = entry
	}
	switch {
	case isNamed:
		entry.namedKeys = append(entry.namedKeys, key)
	case hasEnded:
		entry.endedCount++
	default:
		id, err := risk.ParseItemID(l.Id)
		entry.dropped = append(entry.dropped, id)
		return isFirst, err
	}
	return isFirst, nil
}

// addEnded adds the listings that the file ends to the result of the comparison.
//
// If the file names only a part of a case, this part must stay listed. There are two ways. If each identifier of the
// part also belongs to a case that the file names in full, the old case ends. For example, if a record has a new
// phone number, the import has made a new case of it. Otherwise, only the identifiers that the file does not name
// leave the case.
//
// If a case has an identifier of a kind that does not occur in the file, it comes from another
// source and is kept.
func (c currentCases) addEnded(run *importRun, result *comparison) {
	inFullCase := map[listingKey]bool{} // identifiers in cases that the file names in full
	for _, entry := range c {
		if len(entry.namedKeys) == entry.size {
			for _, key := range entry.namedKeys {
				inFullCase[key] = true
			}
		}
	}
	for _, entry := range c {
		isListedElsewhere := !slices.ContainsFunc(entry.namedKeys, func(key listingKey) bool { return !inFullCase[key] })
		switch {
		case len(entry.namedKeys) == entry.size || len(entry.namedKeys)+entry.endedCount+len(entry.dropped) < entry.size:
		case entry.endedCount > 0:
			result.ended = append(result.ended, entry.listing)
		case !run.Sync:
		case !run.Template.coversDate(entry.date):
			run.result.Kept++
		case isListedElsewhere:
			result.dropped = append(result.dropped, entry.listing)
		default:
			result.parts = append(result.parts, entry.dropped...)
		}
	}
}

// ownCases maps the ids of a reporter's cases to the cases.
type ownCases map[string]*ownCase

// ownCase is one case. It has a key for each of its identifiers.
type ownCase struct {
	size          int
	listing       risk.ListingID // a listing of the case; if it is lifted, the whole case ends
	keys          []listingKey
	hasNewerToken bool // an identifier of the case has a newer token
}

func (c ownCases) add(l *apiv1.Listing, key listingKey, hasNewerToken bool) (err error) {
	entry := c[l.CaseId]
	if entry == nil {
		entry = &ownCase{size: len(l.Identifiers)}
		entry.listing, err = risk.ParseItemID(l.Id)
		c[l.CaseId] = entry
	}
	entry.keys, entry.hasNewerToken = append(entry.keys, key), entry.hasNewerToken || hasNewerToken
	return err
}

// replaced returns the old cases that can end, because each of their identifiers is also listed
// under its newest token. A case ends as a whole, so it has to stay until all its identifiers are
// listed under their newest tokens.
func (c ownCases) replaced(m moves, listedKeys map[listingKey]bool) (endedListings []risk.ListingID) {
	for _, entry := range c {
		for _, key := range entry.keys {
			if !entry.hasNewerToken {
				listedKeys[key] = true
			}
		}
	}
	for _, entry := range c {
		isMissing := func(key listingKey) bool { return !listedKeys[m.newest(key)] }
		if entry.hasNewerToken && len(entry.keys) == entry.size && !slices.ContainsFunc(entry.keys, isMissing) {
			endedListings = append(endedListings, entry.listing)
		}
	}
	return endedListings
}

// foldCases merges the reasons of each case into one reason, as a node of the own institution does.
func foldCases(answer *apiv1.CheckResponse) {
	cases := map[string]*apiv1.Reason{}
	answer.Reasons = slices.DeleteFunc(answer.Reasons, func(r *apiv1.Reason) bool {
		if r.CaseId == "" {
			return false
		}
		first := cases[r.CaseId]
		if first == nil {
			cases[r.CaseId] = r
			return false
		}
		first.Matched = append(first.Matched, r.Matched...)
		firstAdvice, err := risk.ParseAdvice(first.Advice)
		advice, adviceErr := risk.ParseAdvice(r.Advice)
		if err == nil && adviceErr == nil {
			first.Advice = max(firstAdvice, advice).String()
		}
		return true
	})
}
