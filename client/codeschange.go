package client

import (
	"context"
	"fmt"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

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
