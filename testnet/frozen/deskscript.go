package main

import (
	"errors"
	"net/url"
	"time"

	"github.com/oauth2-proxy/mockoidc"
)

// The requests of the desk's program: a report, a case, and a report that is lifted.
var programRequests = []DeskCall{
	{Method: "Report", Request: `{"key":"single","subjects":[{"kind":"merchant","value":"0102/DESK-1"}],"code":12,"level":1,"note":"fixture","note_zh":"示例"}`},
	{Method: "Report", Request: `{"key":"case","subjects":[{"kind":"merchant","value":"0102/DESK-2"},{"kind":"phone","value":"+86 136 0013 6000"}],"code":12,"tier":3,"expires":"90d"}`},
	{Method: "Report", Request: `{"key":"lifted","subjects":[{"kind":"device","value":"fixture-desk-lifted"}],"code":99}`},
	{Method: "Lift", Request: `{"key":"lifted","reason":"withdrawn"}`},
}

// reportAsProgram sends programRequests twice, and returns the answers to the repetition.
func (s *fixtureBuilder) reportAsProgram(address string) (calls []DeskCall, err error) {
	program, err := connectProgram(s.ctx, s.networkPath(), address)
	if err != nil {
		return nil, err
	}
	for _, call := range programRequests {
		s.retryFunc(func() error { // the desk may still be starting
			_, err := program.call(call.Method, call.Request)
			return err
		})
	}
	if s.err != nil {
		return nil, s.err
	}
	status := DeskCall{Method: "GetReport", Request: `{"key":"single"}`}
	for _, call := range append([]DeskCall{status}, programRequests...) {
		answer, err := program.call(call.Method, call.Request)
		if err != nil {
			return nil, err
		}
		call.Answer = answer.body
		calls = append(calls, call)
	}
	return calls, nil
}

// The proposals of makeProposals.
const (
	releasedProposal = "released"      // has made the exception for exceptedMerchant
	rejectedProposal = "rejected"      // an exception that an approver has rejected
	endingProposal   = "waiting-end"   // ends the exception for exceptedMerchant
	addingProposal   = "waiting-add"   // an exception for proposedMerchant
	watchingProposal = "waiting-watch" // its identifiers were only in memory

	terminatingProposal = "waiting-termination" // from v0.8.0 on; its file was only in memory
)

const (
	exceptedMerchant = "0102/DESK-EXCEPTED"
	proposedMerchant = "0102/DESK-PROPOSED"
)

// makeProposals has an officer propose changes, and an approver decide two of them. It returns the
// path of each proposal's page.
func (s *fixtureBuilder) makeProposals(address string, provider *mockoidc.MockOIDC) (map[string]string, error) {
	officer, err := signIn(s.ctx, s.networkPath(), address, provider, "olga", "officers")
	if err != nil {
		return nil, err
	}
	approver, err := signIn(s.ctx, s.networkPath(), address, provider, "arno", "approvers")
	if err != nil {
		return nil, err
	}
	paths := map[string]string{}
	propose := func(name, path string, form url.Values) error {
		proposal, err := officer.post(path, form)
		paths[name] = proposal.path
		return err
	}
	err = errors.Join(
		propose(releasedProposal, "exceptions", exceptionForm(exceptedMerchant)),
		propose(rejectedProposal, "exceptions", exceptionForm("0102/DESK-REJECTED")),
		propose(addingProposal, "exceptions", exceptionForm(proposedMerchant)),
		propose(watchingProposal, "inbox-watch", url.Values{"kind": {"merchant"}, "values": {"0102/DESK-WATCHED"}}),
	)
	if err != nil {
		return nil, err
	}
	if _, err := approver.post(paths[rejectedProposal]+"/reject", url.Values{"reason": {"no papers"}}); err != nil {
		return nil, err
	}
	if err := approver.release(paths[releasedProposal]); err != nil {
		return nil, err
	}
	if s.firstProtocol >= terminationsProtocol {
		s.run("member-1", "", "check", "--transaction-id", "DESK-1", "--amount", "1000", "--currency", "HKD", "--subject", "payee.merchant="+terminatedMerchant)
		preview, err := s.previewTermination(officer, terminatedMerchant)
		if err = errors.Join(err, propose(terminatingProposal, preview, nil)); err != nil {
			return nil, err
		}
	}
	endPath := s.awaitOnPage(officer, "exceptions", `(exceptions/end\?[^"]+)`) // of the only exception
	if s.err != nil {
		return nil, s.err
	}
	return paths, propose(endingProposal, endPath, nil)
}

func exceptionForm(merchant string) url.Values {
	until := time.Now().AddDate(0, 0, 90).Format(time.DateOnly)
	return url.Values{"kind": {"merchant"}, "value": {merchant}, "advice": {"deny"}, "until": {until}, "comment": {"fixture 示例"}}
}
