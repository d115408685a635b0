package client

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"unicode"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// NamedCommitmentOpening reveals which institution is behind a reporter ID. The ledger stores only a
// commitment: a salted hash of the institution's name. The opening is the name and the salt.
type NamedCommitmentOpening struct {
	Opening // an alias of CommitmentOpening
	Name    string
}

// LoadOpenings reads the hub's file of admitted institutions, with one line "REPORTER SALT NAME"
// for each. A missing file yields an empty list.
func LoadOpenings(path string) (openings []NamedCommitmentOpening, err error) {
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
// the remaining text too. The openings are unverified; see [NamedCommitmentOpening.Matches].
func ParseCommitmentOpenings(comment string) (openings []NamedCommitmentOpening, rest string) {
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

// String returns the line that [LoadOpenings] reads.
func (o *NamedCommitmentOpening) String() string {
	return fmt.Sprintf("%s %x %s", o.Reporter, o.Salt, o.Name)
}

func parseOpening(line string) (opening NamedCommitmentOpening, ok bool) {
	reporter, rest, _ := strings.Cut(line, " ")
	salt, name, _ := strings.Cut(strings.TrimSpace(rest), " ")
	id, err := risk.ParseID(reporter)
	saltBytes, hexErr := hex.DecodeString(salt)
	if opening.Name = strings.TrimSpace(name); err != nil || hexErr != nil || len(saltBytes) != len(opening.Salt) || opening.Name == "" {
		return opening, false
	}
	opening.Reporter, opening.Salt = id, [16]byte(saltBytes)
	return opening, true
}

// Matches reports whether the opening matches the institution's commitment.
func (o *NamedCommitmentOpening) Matches(institution *apiv1.Institution) bool {
	want := risk.CommitInstitution(o.Salt, o.Reporter, o.Name)
	return institution.Reporter == o.Reporter.String() && bytes.Equal(institution.Commitment, want[:])
}

// InstitutionName returns the name of an institution, or "" if no opening matches.
func InstitutionName(openings []NamedCommitmentOpening, institution *apiv1.Institution) string {
	for _, o := range openings {
		if o.Matches(institution) {
			return o.Name
		}
	}
	return ""
}

// AddOpening appends an opening to the file, unless it is already there.
func AddOpening(path string, opening NamedCommitmentOpening) error {
	opening.Name = strings.TrimSpace(opening.Name)
	if opening.Name == "" || strings.ContainsFunc(opening.Name, unicode.IsControl) {
		return problem.Errorf("name: the institution's name is missing or is not a single line of text")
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
