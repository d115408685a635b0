package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// There are two tables of risk types, one for merchants and one for persons, and a number such as
// 04 has a different meaning in each; see [risk.ParseRiskType]. The merchant table is the default.
// For a list that contains only persons, the default is probably wrong, so the import asks the
// user.

// AmbiguousTypeError means that a numeric risk type could refer to either table, and the user has
// not chosen one.
type AmbiguousTypeError struct{ Code uint16 }

func (e *AmbiguousTypeError) Error() string { return e.message().Error() }

func (e *AmbiguousTypeError) message() error {
	merchant, _ := risk.RiskTypeOf(e.Code)
	person, _ := risk.RiskTypeOf(risk.PersonCodeOffset + e.Code)
	return problem.Errorf("code: %02d is %s (%s) for merchants, and %s (%s) for persons; specify whether the list uses merchant or person risk types",
		e.Code, merchant.English, merchant.Chinese, person.English, person.Chinese)
}

// Chinese returns the error in Chinese.
func (e *AmbiguousTypeError) Chinese() string { return problem.Chinese(e.message()) }

// personKinds usually identify persons, and merchantKinds usually identify merchants.
const (
	personKinds = risk.KindSet(1<<risk.KindPerson | 1<<risk.KindCard | 1<<risk.KindPhone | 1<<risk.KindAccount |
		1<<risk.KindEmail | 1<<risk.KindWallet)
	merchantKinds = risk.KindSet(1<<risk.KindMerchant | 1<<risk.KindCompany | 1<<risk.KindTerminal | 1<<risk.KindStore |
		1<<risk.KindAgent | 1<<risk.KindMiniProgram | 1<<risk.KindDomain | 1<<risk.KindURL)
)

// AreKindsOfPersons reports whether a list with these identifier kinds is about persons: at least
// one kind identifies a person, and none identifies a merchant.
func AreKindsOfPersons(kinds ...risk.Kind) bool {
	return slices.ContainsFunc(kinds, personKinds.Has) && !slices.ContainsFunc(kinds, merchantKinds.Has)
}

// setRiskType parses a risk type by name or number. Numbers are looked up in r.CodeTable.
func (r *Report) setRiskType(text string) error {
	parsed, err := risk.ParseRiskType(text, r.CodeTable)
	if err != nil {
		return err
	}
	if r.Item.Code, r.ambiguousTypeText = parsed.Code, ""; parsed.IsAmbiguous {
		r.ambiguousTypeText = text
	}
	return nil
}

// setRole parses the listed person's role in the crime (suspect, victim or linked) and stores it in
// r.Body.Part.
func (r *Report) setRole(text string) error {
	err := parseInto(&r.Body.Part, listfile.NormaliseRole(text), risk.ParseCaseRole)
	r.hasRole = r.hasRole || err == nil
	return err
}

// AmbiguousType returns an error if a numeric risk type defaulted to the merchant table although
// all the identifiers belong to persons. The arguments are the identifier kinds in the list. If
// they are omitted, the report's own kinds are used.
func (r *Report) AmbiguousType(kinds ...risk.Kind) *AmbiguousTypeError {
	if len(kinds) == 0 {
		kinds = append(kinds, r.Kind)
		for _, other := range r.extraIdentifiers {
			kinds = append(kinds, other.kind)
		}
	}
	if r.ambiguousTypeText != "" && r.CodeTable == 0 && AreKindsOfPersons(kinds...) {
		return &AmbiguousTypeError{Code: r.Item.Code}
	}
	return nil
}

// protectVictim handles risk types that describe victims. It sets the role to victim and caps the
// action at [risk.StepUp], so that a victim's payments are never refused.
func (r *Report) protectVictim(body *risk.ListingBody) error {
	if !risk.IsVictimType(r.Item.Code) {
		return nil
	}
	if r.hasRole && body.Part != risk.CaseRoleVictim {
		riskType, _ := risk.RiskTypeOf(r.Item.Code)
		return problem.Errorf("role: is %s, but risk type %d describes victims: %s (%s); omit the role, or use a risk type for suspects",
			body.Part, r.Item.Code, riskType.English, riskType.Chinese)
	}
	body.Part, body.Action = risk.CaseRoleVictim, min(body.Action, risk.StepUp)
	return nil
}

// codeTableState holds the state needed to choose an import's risk type table.
type codeTableState struct {
	protocol uint32 // the network's protocol; zero if unknown
	kinds    []risk.Kind
	// askError is the error that AskCodeTable returned, if any.
	askError error
}

// askForCodeTableEarly scans the first rows, so that the user is asked for a table before anything is
// sent.
func (run *importRun) askForCodeTableEarly(rows *RowReader) error {
	if run.codeTableChoice.kinds = rows.Kinds(run.Template.Kind); run.AskCodeTable == nil {
		return nil
	}
	for _, row := range rows.Peek() {
		report := run.Template
		report.acceptsSeveralIdentifiers = true
		if row.Fault != "" {
			continue
		}
		if _, err := report.setFields(rows.Columns, row.Cells); err != nil {
			continue // the import rejects the row later
		}
		_ = run.askForTable(&report) // errors specific to this row are reported later
		if run.codeTableChoice.askError != nil {
			return run.codeTableChoice.askError
		}
	}
	return nil
}

// askForTable asks the user to choose a table if the report's risk type is ambiguous. The answer
// applies to the whole list.
func (run *importRun) askForTable(r *Report) error {
	ambiguity := r.AmbiguousType(run.codeTableChoice.kinds...)
	if ambiguity == nil || run.AskCodeTable == nil || run.codeTableChoice.askError != nil {
		return run.codeTableChoice.askError
	}
	table, err := run.AskCodeTable(ambiguity)
	if err == nil {
		err = run.Template.useTable(table)
	}
	run.codeTableChoice.askError = err
	return cmp.Or(err, r.useTable(table))
}

// useTable selects a table and reparses the report's risk type with it.
func (r *Report) useTable(table risk.CodeTable) error {
	if r.CodeTable = table; r.ambiguousTypeText == "" {
		return nil
	}
	return r.setRiskType(r.ambiguousTypeText)
}

// validateType rejects a risk type that the network does not support yet. It also counts the
// records whose risk type is ambiguous.
func (run *importRun) validateType(r *Report) error {
	if err := validateCodeProtocol(r.Item.Code, run.codeTableChoice.protocol); err != nil {
		return err
	}
	if r.AmbiguousType(run.codeTableChoice.kinds...) == nil {
		return nil
	}
	if run.result.AmbiguousCodes == nil {
		run.result.AmbiguousCodes = &RiskCodeCounts{Records: map[uint16]int{}} // counts by ambiguous code
	}
	run.result.AmbiguousCodes.Records[r.Item.Code]++
	return nil
}

// validateCodeProtocol returns an error if code is a person risk type and the protocol predates those
// types.
func validateCodeProtocol(code uint16, protocol uint32) error {
	if code <= risk.PersonCodeOffset || protocol == 0 || protocol >= risk.ProtocolOfPersonTypes {
		return nil
	}
	alternative := i18n.Textf("{alternative}code 99")
	if risk.IsVictimType(code) {
		alternative = i18n.Textf("code 99 and the role victim")
	}
	return problem.Errorf("code: %d is a risk type for persons, which needs protocol %d, but the network uses protocol %d; ask the hub to raise the protocol (risknet cluster protocol), or use %s until then",
		code, risk.ProtocolOfPersonTypes, protocol, alternative)
}

// registerMerchantTableCode adds the merchant-table equivalent of the item's risk code to the codes
// that the file covers. [Importer.Sync] only ends listings with those codes, and an earlier import
// may have used the merchant table by mistake.
func (run *importRun) registerMerchantTableCode(kind risk.Kind, item *risk.Item) {
	if run.Template.CodeTable != risk.PersonTable || item.Code <= risk.PersonCodeOffset || item.Origin.Ref.IsZero() {
		return
	}
	merchantItem := *item
	merchantItem.Code -= risk.PersonCodeOffset
	run.subjects.registerClaim(claimOf(kind, &merchantItem))
}

// isListedUnderPersonCode reports whether the file lists the subject under the person-table equivalent of
// c's risk code. If so, the existing listing came from an import that used the merchant table by
// mistake.
func (run *importRun) isListedUnderPersonCode(c claim, token risk.Token) bool {
	if run.Template.CodeTable != risk.PersonTable || c.code >= risk.PersonCodeOffset {
		return false
	}
	c.code += risk.PersonCodeOffset
	isListed, _ := run.subjects.find(c, token)
	return isListed
}

// CodesChange is a pending edit to the directory of institution codes. Such a code is the prefix of
// a merchant or account identifier, and identifies the acquirer or bank. The methods accept an
// institution's code or any of its aliases.
type CodesChange struct{ before, After *risk.InstitutionCodes }

// NewCodesChange starts an empty edit of the current directory.
func NewCodesChange(current *risk.InstitutionCodes) *CodesChange {
	after := *current
	after.List = slices.Clone(current.List)
	for i := range after.List {
		after.List[i].Names = slices.Clone(after.List[i].Names)
	}
	return &CodesChange{before: current, After: &after}
}

// Add adds names and identifier kinds to the institution called names[0]. An institution's names are
// its code and its aliases. If the institution is new, names[0] becomes its code. Adding a retired
// name reactivates it.
func (c *CodesChange) Add(kinds risk.KindSet, names ...string) (*risk.InstitutionCodeEntry, error) {
	names, err := normaliseNames(kinds, names)
	if err != nil {
		return nil, err
	}
	index, err := c.find(kinds, names[0])
	switch {
	case err != nil:
		return nil, err
	case index < 0 && kinds == 0:
		return nil, problem.Errorf("kind: is missing; %q is a new code, so specify which kinds of identifiers start with this code: merchant, terminal, store, account", names[0])
	case index < 0:
		index = len(c.After.List)
		c.After.List = append(c.After.List, risk.InstitutionCodeEntry{})
	}
	institution := &c.After.List[index]
	institution.Kinds |= kinds
	for _, name := range names {
		if i := nameIndex(institution, name); i >= 0 {
			institution.Names[i].RetiredAt = 0
		} else {
			institution.Names = append(institution.Names, risk.InstitutionName{Name: name})
		}
	}
	return institution, validateNameCount(institution)
}

// MoveToSuccessor moves all names of an institution to its successor, after a merger or a change of code.
func (c *CodesChange) MoveToSuccessor(oldName, successor string) error {
	index, err := c.findExisting(oldName)
	if err != nil {
		return err
	}
	old := c.After.List[index]
	c.After.List = slices.Delete(c.After.List, index, index+1)
	institution, err := c.Add(old.Kinds, successor)
	if err != nil {
		return err
	}
	for _, name := range old.Names {
		if nameIndex(institution, name.Name) < 0 {
			institution.Names = append(institution.Names, name)
		}
	}
	return validateNameCount(institution)
}

// Retire marks a name as retired at the given time, in Unix milliseconds. Retiring an institution's
// code retires all its names. Checks still find listings under retired names.
func (c *CodesChange) Retire(name string, retiredAt int64) (*risk.InstitutionCodeEntry, error) {
	index, err := c.findExisting(name)
	if err != nil {
		return nil, err
	}
	institution := &c.After.List[index]
	name, _ = token.NormaliseCode(0, name)
	if retired := &institution.Names[nameIndex(institution, name)].RetiredAt; *retired == 0 {
		*retired = retiredAt
	}
	return institution, nil
}

// Remove removes a name that was assigned by mistake. Checks for the institution then no longer
// find listings under that name. Removing an institution's code removes the whole institution.
func (c *CodesChange) Remove(name string) (*risk.InstitutionCodeEntry, error) {
	index, err := c.findExisting(name)
	if err != nil {
		return nil, err
	}
	institution := &c.After.List[index]
	name, _ = token.NormaliseCode(0, name)
	namePos := nameIndex(institution, name)
	if namePos == 0 {
		removed := *institution
		c.After.List = slices.Delete(c.After.List, index, index+1)
		return &removed, nil
	}
	institution.Names = slices.Delete(institution.Names, namePos, namePos+1)
	return institution, nil
}

func normaliseNames(kinds risk.KindSet, texts []string) (names []string, err error) {
	if len(texts) == 0 {
		return nil, problem.Errorf("name: is missing; specify the institution's code, followed by any other names")
	}
	for _, text := range texts {
		name, err := token.NormaliseCode(kinds, text)
		if err != nil {
			return nil, fmt.Errorf("%w: %q", asFieldError(err), text)
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

func nameIndex(institution *risk.InstitutionCodeEntry, name string) int {
	return slices.IndexFunc(institution.Names, func(n risk.InstitutionName) bool { return n.Name == name })
}

// find returns the index of the institution whose code is name. Failing that, it looks for name
// among the aliases of the institutions that use any of the given kinds. It returns -1 if there is
// no match.
func (c *CodesChange) find(kinds risk.KindSet, name string) (int, error) {
	if index := slices.IndexFunc(c.After.List, func(i risk.InstitutionCodeEntry) bool { return i.Code() == name }); index >= 0 {
		return index, nil
	}
	if kinds == 0 {
		kinds = risk.KindsWithCodes
	}
	match := -1
	for index := range c.After.List {
		if institution := &c.After.List[index]; institution.Kinds&kinds != 0 && nameIndex(institution, name) >= 0 {
			if match >= 0 {
				return -1, problem.Errorf("name: %q belongs to both %s and %s; use the institution code instead", name, c.After.List[match].Code(), institution.Code())
			}
			match = index
		}
	}
	return match, nil
}

func (c *CodesChange) findExisting(raw string) (int, error) {
	name, err := token.NormaliseCode(0, raw)
	if err != nil {
		return -1, asFieldError(err)
	}
	index, err := c.find(0, name)
	if err == nil && index < 0 {
		err = problem.Errorf("name: no institution has the code or name %q; see risknet institution code list", name)
	}
	return index, err
}

func validateNameCount(institution *risk.InstitutionCodeEntry) error {
	if len(institution.Names) > risk.MaxInstitutionNames {
		return problem.Errorf("name: %s would have %d names; at most %d are allowed, so %s", institution.Code(), len(institution.Names), risk.MaxInstitutionNames,
			problem.Remedy("remove one with risknet institution code retire --wrong", "remove one of them first"))
	}
	return nil
}

// maxCodesPerCommand is the number of entries that fit into one command, even if each has the
// maximum number of names.
const maxCodesPerCommand = 48

// Send sends the change to the network. It returns the receipt of the last command, or nil if the
// change is empty.
func (c *CodesChange) Send(ctx context.Context, sender Sender) (receipt *apiv1.Receipt, err error) {
	changes := c.differences()
	if len(changes) == 0 && c.before.Closed == c.After.Closed {
		return nil, nil
	}
	for {
		batch := changes[:min(len(changes), maxCodesPerCommand)]
		changes = changes[len(batch):]
		c.After.Version++
		change := risk.InstitutionCodes{Version: c.After.Version, Closed: c.After.Closed, List: batch}
		if receipt, err = sender.Do(ctx, &risk.SetInstitutionCodes{Change: change}, nil, nil); err != nil && !isAddedToDraft(err) || len(changes) == 0 {
			return receipt, err
		}
	}
}

// differences returns the changed entries. Removals come first, so that their names are free for
// reuse.
func (c *CodesChange) differences() (changes []risk.InstitutionCodeEntry) {
	byCode := func(codes *risk.InstitutionCodes) map[string]*risk.InstitutionCodeEntry {
		index := map[string]*risk.InstitutionCodeEntry{}
		for i := range codes.List {
			index[codes.List[i].Code()] = &codes.List[i]
		}
		return index
	}
	before, after := byCode(c.before), byCode(c.After)
	for i := range c.before.List {
		if code := c.before.List[i].Code(); after[code] == nil {
			changes = append(changes, risk.InstitutionCodeEntry{Names: []risk.InstitutionName{{Name: code}}})
		}
	}
	for _, institution := range c.After.List {
		previous := before[institution.Code()]
		if previous == nil || previous.Kinds != institution.Kinds || !slices.Equal(previous.Names, institution.Names) {
			changes = append(changes, institution)
		}
	}
	return changes
}
