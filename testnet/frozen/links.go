package main

import (
	"encoding/json"
	"errors"
	"fmt"
)

// makeLinks has the hub, as an acquirer, take in merchants that have the credit code of a case from
// reportCases. It leaves the questions about them in each state but "ended".
func (s *fixtureBuilder) makeLinks() {
	table := "merchant,company\n"
	for i := range 5 {
		table += fmt.Sprintf("%s/%d,%s\n", hubCode, 8001+i, reportedCreditCode)
	}
	s.run(hubAppProfile, "", "inbox", "watch", s.writeFile("merchants.csv", table))
	answer := func(word string) { s.run(hubAppProfile, "", "link", word, s.awaitLink("asked", "")) }
	answer("no")
	answer("yes")
	s.run("hub", "", "link", "enter", s.awaitLink("yes", "hub"))
	s.awaitLink("entered", "")
	answer("yes")
	s.run("hub", "", "link", "refuse", s.awaitLink("yes", "hub"), "--reason", "evidence_missing")
	s.awaitLink("refused", "")
	answer("yes")
	s.awaitLink("yes", "hub")
}

// awaitLink waits for a link in a state, and returns its id. If sender is empty, the link is a
// question to the acquirer. Otherwise it is that institution's request to the hub.
func (s *fixtureBuilder) awaitLink(state, sender string) (id string) {
	s.retryFunc(func() error {
		output, err := s.tryRun("hub", "", "link", "list", "--all")
		if err != nil {
			return err
		}
		var links []struct{ ID, State, From string }
		if err := json.Unmarshal(output, &links); err != nil {
			return err
		}
		for _, link := range links {
			if link.State == state && link.From == sender {
				id = link.ID
				return nil
			}
		}
		return errors.New("no link is in the state " + state + ": " + string(output))
	})
	return id
}
