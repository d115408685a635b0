package client

import "github.com/risknet/risknet/risk"

// A claim is what a listing says, regardless of its subject. An example is "this account is on the
// blacklist for fraud, according to this source". An import may remove only listings whose claim
// occurs in its file.
type claim struct {
	kind   risk.Kind
	list   risk.List
	code   uint16
	origin risk.Origin
}

func claimOf(kind risk.Kind, item *risk.Item) claim {
	return claim{kind: kind, list: item.List, code: item.Code, origin: item.Origin}
}

// fileSubjects is the set of subjects in an import file. A file has many subjects but few distinct
// claims. Each map entry therefore stores a claim's number instead of the claim, which keeps the
// entry at 24 bytes.
type fileSubjects struct {
	isListed map[subjectClaim]bool // false if the file only delists the subject
	claims   map[claim]uint32
	count    int
}

// subjectClaim is a subject's token (keyed hash) and its claim number.
type subjectClaim struct {
	token risk.Token
	claim uint32
}

func newFileSubjects(template *Report, kinds []risk.Kind) *fileSubjects {
	subjects := &fileSubjects{isListed: map[subjectClaim]bool{}, claims: map[claim]uint32{}}
	for _, kind := range kinds {
		subjects.registerClaim(claimOf(kind, &template.Item))
	}
	return subjects
}

// registerClaim returns the number of a claim, assigning one if it is new.
func (f *fileSubjects) registerClaim(c claim) uint32 {
	n, ok := f.claims[c]
	if !ok {
		n = uint32(len(f.claims))
		f.claims[c] = n
	}
	return n
}

// hasClaim reports whether a claim occurs in the file.
func (f *fileSubjects) hasClaim(c claim) bool {
	_, ok := f.claims[c]
	return ok
}

// find looks up a subject under claim c. If the file only delists the subject, isInFile is true and
// isListed is false.
func (f *fileSubjects) find(c claim, token risk.Token) (isListed, isInFile bool) {
	n, hasNumber := f.claims[c]
	if !hasNumber {
		return false, false
	}
	isListed, isInFile = f.isListed[subjectClaim{token, n}]
	return isListed, isInFile
}

// add records a subject under each of its tokens. The subject counts as listed if any record
// lists it.
//
// isRepeated is true if an earlier record already listed the subject. The import skips such
// duplicates, which would otherwise overwrite each other on every run.
func (f *fileSubjects) add(c claim, tokens []risk.Token, isListed bool) (isRepeated bool) {
	n := f.registerClaim(c)
	for i, token := range tokens {
		key := subjectClaim{token, n}
		wasListed, isInFile := f.isListed[key]
		if i == 0 {
			isRepeated = wasListed
			if !isInFile {
				f.count++
			}
		}
		if !isInFile || isListed && !wasListed {
			f.isListed[key] = wasListed || isListed
		}
	}
	return isRepeated
}
