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
	s.run(hubTellerProfile, "", "partner", "accept", neighbourName, "--amount", "10000", "--currency", "CNY", "--hours", "24")
	for _, order := range heldOrders {
		asker, partner := hubTellerProfile, neighbourName
		if order == "H-asked-here" || order == "H-held-here" {
			asker, partner = neighbourName, "hub"
		}
		s.run(asker, "", "hold", "ask", order, "--partner", partner, "--amount", "50000", "--currency", "CNY", "--code", "12", "--note", "fixture 示例")
	}
	placeArgs := []string{"--amount", "50000", "--paid-by", "hub", "--order-amount", "60000"}
	for _, order := range []string{"H-held", "H-returned"} {
		s.retry(neighbourName, "hold", "allow", order)
		s.retry(neighbourName, append([]string{"hold", "place", order}, placeArgs...)...)
	}
	s.retry(neighbourName, "hold", "return", "H-returned")
	s.retry(neighbourName, "hold", "refuse", "H-refused", "--reason", "already_settled")
	s.run(hubTellerProfile, "", "hold", "withdraw", "H-withdrawn")
	s.retry(hubTellerProfile, "hold", "allow", "H-held-here")
	s.retry(hubTellerProfile, "hold", "place", "H-held-here", "--amount", "40000", "--paid-by", neighbourName, "--order-amount", "50000")

	s.run(hubTellerProfile, "", "warning", "send", "W-1", "W-2", "--partner", neighbourName, "--code", "12", "--note", "fixture 示例")
	s.run(neighbourName, "", "warning", "send", "W-3", "--partner", "hub", "--code", "21", "--note", "fixture")
	s.retry(neighbourName, "warning", "seen", "W-1")
	s.retry(neighbourName, "warning", "done", "W-1", "--result", "3")
	s.awaitOutput("W-3", hubTellerProfile, "warning", "list")
	for order, state := range map[string]string{"H-held": "held", "H-returned": "returned", "H-refused": "refused", "H-withdrawn": "lapsed",
		"H-asked": "asked", "H-asked-here": "asked", "H-held-here": "partly_held"} {
		s.awaitOutput(`"`+state+`"`, hubTellerProfile, "hold", "list", order)
	}
	s.awaitOutput(`"done"`, hubTellerProfile, "warning", "list", "--sent")
}

// heldOrders lists order numbers. Each is named after the final state of its hold request. The
// suffix -here marks requests that the hub receives.
var heldOrders = []string{"H-asked", "H-held", "H-returned", "H-refused", "H-withdrawn", "H-asked-here", "H-held-here"}

// sendRequestsToHub has the second institution send a product request, a complaint and a day's
// totals. The hub leaves them unanswered.
func (s *fixtureBuilder) sendRequestsToHub() {
	s.run(neighbourName, "", "permit", "ask", "--product", "palm", "--acquirer", neighbourCode)
	listing := s.reportDevice("fixture-objected-elsewhere")
	s.run(neighbourName, "", "complaint", "open", "--listing", listing, "--ground", "not_me", "--note", "fixture")
	s.closeDay(neighbourName)
	s.awaitOutput(neighbourName, "hub", "report", "month", closedDay()[:7])
}

// retry repeats a command until it succeeds. Use it for commands that depend on data that may not
// have arrived from another node yet.
func (s *fixtureBuilder) retry(profile string, args ...string) {
	s.repeat(func() error {
		_, err := s.tryRun(profile, "", args...)
		return err
	})
}

// awaitOutput repeats a command until its output contains want.
func (s *fixtureBuilder) awaitOutput(want, profile string, args ...string) {
	s.repeat(func() error {
		output, err := s.tryRun(profile, "", args...)
		if err == nil && !bytes.Contains(output, []byte(want)) {
			err = errors.New(args[0] + " " + args[1] + ": output does not contain " + want + ": " + string(output))
		}
		return err
	})
}

func (s *fixtureBuilder) repeat(attempt func() error) {
	for deadline := time.Now().Add(time.Minute); s.err == nil; s.pause(200 * time.Millisecond) {
		err := attempt()
		if err == nil {
			return
		}
		if s.ctx.Err() != nil || time.Now().After(deadline) {
			s.err = err
		}
	}
}
