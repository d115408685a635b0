package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// CheckedIdentifier records the released program's answer for one identifier.
type CheckedIdentifier struct {
	Kind          string `json:"kind"`
	Text          string `json:"typed"` // as a person or a system wrote it
	TransactionID string `json:"payment"`
	// IsRefused is set if the program refused Text as malformed.
	IsRefused bool   `json:"refused,omitempty"`
	Advice    string `json:"advice,omitempty"`
	Listed    bool   `json:"listed,omitempty"`
	// ReasonListings contains the ids of the listings that the check cited as reasons.
	ReasonListings []string `json:"named,omitempty"`
	// OwnListings contains the ids of all listings of the identifier itself, in any state.
	// RelatedListings contains the ids of the listings of enclosing IP ranges and domains.
	OwnListings     []string `json:"own,omitempty"`
	RelatedListings []string `json:"around,omitempty"`
}

func (c *CheckedIdentifier) setAnswer(answer reply) {
	c.Advice, c.Listed = answer.Advice, answer.Listed
	for _, reason := range answer.Reasons {
		if reason.Listing != "" { // otherwise the reason is a rule
			c.ReasonListings = append(c.ReasonListings, reason.Listing)
		}
	}
}

// subject is one identifier in all its spellings.
type subject struct {
	Kind      string
	Spellings []string
}

// spellings has one line per spelling: the kind, a tab and a JSON string. Empty lines separate
// subjects. All identifiers are fictitious but have valid check digits.
//
//go:embed spellings.tsv
var spellings string

func readSubjects() ([]subject, error) {
	var subjects []subject
	for i, block := range strings.Split(strings.TrimSpace(spellings), "\n\n") {
		var s subject
		for line := range strings.Lines(block) {
			kind, quoted, _ := strings.Cut(line, "\t")
			var text string
			if err := json.Unmarshal([]byte(quoted), &text); err != nil {
				return nil, fmt.Errorf("spellings.tsv: subject %d: %w", i+1, err)
			}
			s.Kind, s.Spellings = kind, append(s.Spellings, text)
		}
		subjects = append(subjects, s)
	}
	return subjects, nil
}

func distinctKinds(subjects []subject) []string {
	var kinds []string
	for _, s := range subjects {
		kinds = append(kinds, s.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// listIdentifiers returns every spelling, and the device ids of earlier steps, without their answers.
func (s *fixtureBuilder) listIdentifiers() (identifiers []CheckedIdentifier) {
	subjects, err := readSubjects()
	if err != nil && s.err == nil {
		s.err = err
	}
	subjects = append(subjects, subject{"device", slices.Concat(devicesInEachListingState, alertedDevices, []string{"fixture-excepted", "fixture-by-a-quarantined-one", "fixture-unknown"})})
	for _, subject := range subjects {
		for _, text := range subject.Spellings {
			transactionID := fmt.Sprintf("P-%d", len(identifiers)+1)
			identifiers = append(identifiers, CheckedIdentifier{Kind: subject.Kind, Text: text, TransactionID: transactionID})
		}
	}
	return identifiers
}

// concurrentChecks is how many programs checkAll runs at once. Most of their time is their start.
const concurrentChecks = 8

// checkAll queries the blacklist for each identifier, as a person would type it.
func (s *fixtureBuilder) checkAll() []CheckedIdentifier {
	identifiers := s.listIdentifiers()
	if s.err != nil {
		return nil
	}
	group, ctx := errgroup.WithContext(s.ctx)
	group.SetLimit(concurrentChecks)
	for i, identifier := range identifiers {
		group.Go(func() error {
			checker := &fixtureBuilder{ctx: ctx, program: s.program, dir: s.dir}
			identifiers[i] = checker.checkIdentifier(identifier.Kind, identifier.Text, identifier.TransactionID)
			return checker.err
		})
	}
	s.err = group.Wait()
	return identifiers
}

func (s *fixtureBuilder) checkIdentifier(kind, text, transactionID string) CheckedIdentifier {
	result := CheckedIdentifier{Kind: kind, Text: text, TransactionID: transactionID}
	output, err := s.tryRun(hubAppProfile, "", "check", "--transaction-id", transactionID, "--subject", kind+"="+text)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitUsage {
		result.IsRefused = true
		return result
	}
	if s.err = err; err != nil {
		return result
	}
	result.setAnswer(s.parseReply(output))
	lookup := s.parseReply(s.run(hubAppProfile, "", "list", "get", "--kind", kind, "--", text))
	for _, l := range lookup.Listings {
		result.OwnListings = append(result.OwnListings, l.ID)
	}
	for _, l := range lookup.Around {
		result.RelatedListings = append(result.RelatedListings, l.ID)
	}
	return result
}

// exitUsage is the program's exit status for an invalid argument.
const exitUsage = 2
