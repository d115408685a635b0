package main

import (
	"bytes"
	"errors"
	"time"
)

// exchangeHoldRequests has the hub and the second institution send each other hold requests and
// warnings about orders. A hold request asks an acquirer not to pay out an order yet. Some requests
// stay unanswered. The second institution's node must be running.
func (s *fixtureBuilder) exchangeHoldRequests() {
	s.run(hubAppProfile, "", "partner", "accept", secondInstitutionName, "--amount", "10000", "--currency", "CNY", "--hours", "24")
	for _, order := range heldOrders {
		asker, partner := hubAppProfile, secondInstitutionName
		if order == "H-asked-here" || order == "H-held-here" {
			asker, partner = secondInstitutionName, "hub"
		}
		s.run(asker, "", "hold", "ask", order, "--partner", partner, "--amount", "50000", "--currency", "CNY", "--code", "12", "--note", "fixture 示例")
	}
	placeArgs := []string{"--amount", "50000", "--paid-by", "hub", "--order-amount", "60000"}
	for _, order := range []string{"H-held", "H-returned"} {
		s.retry(secondInstitutionName, "hold", "allow", order)
		s.retry(secondInstitutionName, append([]string{"hold", "place", order}, placeArgs...)...)
	}
	s.retry(secondInstitutionName, "hold", "return", "H-returned")
	s.retry(secondInstitutionName, "hold", "refuse", "H-refused", "--reason", "already_settled")
	s.run(hubAppProfile, "", "hold", "withdraw", "H-withdrawn")
	s.retry(hubAppProfile, "hold", "allow", "H-held-here")
	s.retry(hubAppProfile, "hold", "place", "H-held-here", "--amount", "40000", "--paid-by", secondInstitutionName, "--order-amount", "50000")

	s.run(hubAppProfile, "", "warning", "send", "W-1", "W-2", "--partner", secondInstitutionName, "--code", "12", "--note", "fixture 示例")
	s.run(secondInstitutionName, "", "warning", "send", "W-3", "--partner", "hub", "--code", "21", "--note", "fixture")
	s.retry(secondInstitutionName, "warning", "seen", "W-1")
	s.retry(secondInstitutionName, "warning", "done", "W-1", "--result", "3")
	s.awaitOutput("W-3", hubAppProfile, "warning", "list")
	for order, state := range map[string]string{"H-held": "held", "H-returned": "returned", "H-refused": "refused", "H-withdrawn": "lapsed",
		"H-asked": "asked", "H-asked-here": "asked", "H-held-here": "partly_held"} {
		s.awaitOutput(`"`+state+`"`, hubAppProfile, "hold", "list", order)
	}
	s.awaitOutput(`"done"`, hubAppProfile, "warning", "list", "--sent")
}

// heldOrders lists order numbers. Each is named after the final state of its hold request. The
// suffix -here marks requests that the hub receives.
var heldOrders = []string{"H-asked", "H-held", "H-returned", "H-refused", "H-withdrawn", "H-asked-here", "H-held-here"}

// sendRequestsToHub has the second institution send a product request, a complaint and a day's
// totals. The hub leaves them unanswered.
func (s *fixtureBuilder) sendRequestsToHub() {
	s.run(secondInstitutionName, "", "permit", "ask", "--product", "palm", "--acquirer", secondInstitutionCode)
	listing := s.reportDevice("fixture-objected-elsewhere")
	s.run(secondInstitutionName, "", "complaint", "open", "--listing", listing, "--ground", "not_me", "--note", "fixture")
	s.submitDailyTotals(secondInstitutionName)
	s.awaitOutput(secondInstitutionName, "hub", "report", "month", pastDate()[:7])
}

// retry repeats a command until it succeeds. Use it for commands that depend on data that may not
// have arrived from another node yet.
func (s *fixtureBuilder) retry(profile string, args ...string) {
	s.retryFunc(func() error {
		_, err := s.tryRun(profile, "", args...)
		return err
	})
}

// awaitOutput repeats a command until its output contains want.
func (s *fixtureBuilder) awaitOutput(want, profile string, args ...string) {
	s.retryFunc(func() error {
		output, err := s.tryRun(profile, "", args...)
		if err == nil && !bytes.Contains(output, []byte(want)) {
			err = errors.New(args[0] + " " + args[1] + ": output does not contain " + want + ": " + string(output))
		}
		return err
	})
}

// retryTimeout is generous, because the machine may be busy.
const retryTimeout = 5 * time.Minute

func (s *fixtureBuilder) retryFunc(attempt func() error) {
	for deadline := time.Now().Add(retryTimeout); s.err == nil; s.pause(200 * time.Millisecond) {
		err := attempt()
		if err == nil {
			return
		}
		if s.ctx.Err() != nil || time.Now().After(deadline) {
			s.err = err
		}
	}
}
