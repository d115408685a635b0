package admin

import (
	"bufio"
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"unicode"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// OtherInstitutionNames maps each name in institutions to the other codes and aliases of the same
// institution. Retired names are left out.
func OtherInstitutionNames(directory *risk.InstitutionCodes, institutions []string) map[string][]string {
	indexesByName := map[string][]int{} // directory indexes by name
	for i := range directory.List {
		for _, otherName := range directory.List[i].Names {
			indexesByName[otherName.Name] = append(indexesByName[otherName.Name], i)
		}
	}
	otherNames := map[string][]string{}
	for _, institution := range institutions {
		name, err := token.NormaliseCode(0, institution)
		if err != nil { // not a valid name, so not in the directory
			continue
		}
		for _, i := range indexesByName[name] {
			for _, otherName := range directory.List[i].Names {
				if otherName.RetiredAt == 0 && otherName.Name != name && !slices.Contains(otherNames[institution], otherName.Name) {
					otherNames[institution] = append(otherNames[institution], otherName.Name)
				}
			}
		}
	}
	return otherNames
}

// InstitutionLetters maps each reporter ID to a short label: A, B, …, Z, AA, AB, … The labels are
// shown to users who may not see institution names. They follow the order of admission, so they
// never change.
func InstitutionLetters(institutions []*apiv1.Institution) map[string]string {
	letters := map[string]string{}
	for i, institution := range client.InOrderOfAdmission(institutions) {
		for n := i + 1; n > 0; n = (n - 1) / 26 {
			letters[institution.Reporter] = string(rune('A'+(n-1)%26)) + letters[institution.Reporter]
		}
	}
	return letters
}

// LoadOpenings reads the hub's file of admitted institutions, with one line "REPORTER SALT NAME"
// for each. A missing file yields an empty list.
func LoadOpenings(path string) (openings []client.NamedCommitmentOpening, err error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, problem.Errorf("openings: %w; make sure that the file is readable", err)
	}
	scanner := bufio.NewScanner(bytes.NewReader(text))
	for lineNumber := 1; scanner.Scan(); lineNumber++ {
		line := strings.TrimSpace(scanner.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		opening, ok := parseOpening(line)
		if !ok {
			return nil, problem.Errorf("openings: %s:%d: expected REPORTER SALT NAME, as printed by `institution admit`", path, lineNumber)
		}
		openings = append(openings, opening)
	}
	return openings, scanner.Err()
}

// ParseCommitmentOpenings extracts the openings from the comment that cosigners see, and returns
// the remaining text too. The openings are unverified; see [client.NamedCommitmentOpening.Matches].
func ParseCommitmentOpenings(comment string) (openings []client.NamedCommitmentOpening, rest string) {
	var otherLines []string
	for line := range strings.SplitSeq(comment, "\n") {
		if opening, ok := parseOpening(strings.TrimSpace(line)); ok {
			openings = append(openings, opening)
		} else {
			otherLines = append(otherLines, line)
		}
	}
	return openings, strings.Join(otherLines, "\n")
}

func parseOpening(line string) (opening client.NamedCommitmentOpening, ok bool) {
	reporter, rest, _ := strings.Cut(line, " ")
	salt, name, _ := strings.Cut(strings.TrimSpace(rest), " ")
	id, err := risk.ParseID(reporter)
	saltBytes, hexErr := hex.DecodeString(salt)
	opening.Name = strings.TrimSpace(name)
	if err != nil || hexErr != nil || len(saltBytes) != len(opening.Salt) || opening.Name == "" {
		return opening, false
	}
	opening.Reporter = id
	opening.Salt = [16]byte(saltBytes)
	return opening, true
}

// InstitutionName returns the name of an institution, or "" if no opening matches.
func InstitutionName(openings []client.NamedCommitmentOpening, institution *apiv1.Institution) string {
	for _, o := range openings {
		if o.Matches(institution) {
			return o.Name
		}
	}
	return ""
}

// AddOpening appends an opening to the file, unless it is already there.
func AddOpening(path string, opening client.NamedCommitmentOpening) error {
	opening.Name = strings.TrimSpace(opening.Name)
	if opening.Name == "" || strings.ContainsFunc(opening.Name, unicode.IsControl) {
		return problem.Errorf("name: the institution's name is required, and must be a single line of text")
	}
	openings, err := LoadOpenings(path)
	if err != nil || slices.Contains(openings, opening) {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return problem.Errorf("openings: %w; make sure that the file is readable", err)
	}
	line := opening.String() + "\n"
	if len(text) > 0 && text[len(text)-1] != '\n' {
		line = "\n" + line
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return problem.Errorf("openings: %w; add this line to the file manually: %s", err, strings.TrimSpace(line))
	}
	_, err = file.WriteString(line)
	return errors.Join(err, file.Sync(), file.Close())
}

// CodesChange is a pending edit to the directory of institution codes. Such a code is the prefix of
// a merchant or account identifier, and identifies the acquirer or bank. The methods accept an
// institution's code or any of its aliases.
type CodesChange struct {
	before, After *risk.InstitutionCodes
	// OmitsMarks must be set before protocol 14, which has no [risk.InstitutionName.IsAbsorbed].
	OmitsMarks bool
}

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
		return nil, problem.Errorf("kind: required; %q is a new code, so specify which kinds of identifiers start with it: merchant, terminal, store, account", names[0])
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
	for i, name := range old.Names {
		if nameIndex(institution, name.Name) < 0 {
			name.IsAbsorbed = name.IsAbsorbed || i == 0 && !c.OmitsMarks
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
		return nil, problem.Errorf("name: required; specify the institution's code, followed by any other names")
	}
	for _, text := range texts {
		name, err := token.NormaliseCode(kinds, text)
		if err != nil {
			return nil, fmt.Errorf("%w: %q", client.AsFieldError(err), text)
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
	hasNameAsCode := func(i risk.InstitutionCodeEntry) bool { return i.Code() == name }
	if index := slices.IndexFunc(c.After.List, hasNameAsCode); index >= 0 {
		return index, nil
	}
	if kinds == 0 {
		kinds = risk.KindsWithCodes
	}
	match := -1
	for index := range c.After.List {
		if institution := &c.After.List[index]; institution.Kinds&kinds != 0 && nameIndex(institution, name) >= 0 {
			if match >= 0 {
				return -1, problem.Errorf("name: %q belongs to both %s and %s; use the institution code instead",
					name, c.After.List[match].Code(), institution.Code())
			}
			match = index
		}
	}
	return match, nil
}

func (c *CodesChange) findExisting(raw string) (int, error) {
	name, err := token.NormaliseCode(0, raw)
	if err != nil {
		return -1, client.AsFieldError(err)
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
func (c *CodesChange) Send(ctx context.Context, sender client.Sender) (receipt *apiv1.Receipt, err error) {
	changes := c.differences()
	if len(changes) == 0 && c.before.Closed == c.After.Closed {
		return nil, nil
	}
	for {
		batch := changes[:min(len(changes), maxCodesPerCommand)]
		changes = changes[len(batch):]
		c.After.Version++
		change := risk.InstitutionCodes{Version: c.After.Version, Closed: c.After.Closed, List: batch}
		receipt, err = sender.Do(ctx, &risk.SetInstitutionCodes{Change: change}, nil, nil)
		if err != nil && !client.IsAddedToDraft(err) || len(changes) == 0 {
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
	before := byCode(c.before)
	after := byCode(c.After)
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
